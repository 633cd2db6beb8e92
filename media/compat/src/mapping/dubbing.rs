//! `AiAnalysisTask` 24 and 25 with the scenes that translate and dub a video.
//!
//! The API has one subtask where the library has a chain: `subtitles`, perhaps `translate`, `dub`,
//! and `transcode`. The tables read and write the *folded* form, which is that transcode with the
//! parameters of the first step under [`TRANSCRIPT`].

use std::ops::Range;

use media_model::{
    json::is_same_name,
    language::shortest_tag,
    step::StepKind,
    task::{NewStep, Task, TaskState, TaskStep},
};
use serde_json::{Value, json};

use super::{erasing, results::path};
use crate::{
    Failure,
    table::{at, set},
};

/// The values of `CustomerAppId` that translate the speech, and burnt-in subtitles.
pub(super) const SCENES: [&str; 2] = [BY_SPEECH, BY_PICTURE];
const BY_SPEECH: &str = "audio_clone_asr";
const BY_PICTURE: &str = "audio_clone_ocr";
const TRANSCRIPT: &str = "transcript";
const DEFAULT_TARGET: &str = "en";

/// The folded step for what `erasing::DELOGO` has read. `area` is that of burnt-in subtitles.
pub(super) fn step(scene: &str, delogo: &Value, area: Value) -> Result<Value, Failure> {
    let wishes = at(delogo, "extraction");
    let target = at(wishes, "target").as_str().unwrap_or(DEFAULT_TARGET);
    let transcript = json!({"language": at(wishes, "source"), "format": at(wishes, "format")});
    let mut parameters = json!({"audio": {"track": target}, TRANSCRIPT: transcript});

    if is_same_name(scene, BY_PICTURE) {
        let mut erased = area.clone();
        set(&mut erased, "", json!({"subtitles": true, "method": "fill"}));
        set(&mut parameters, "picture.erase", vec![erased]);
        set(&mut parameters, TRANSCRIPT, json!({"source": "picture", "area": area}));
    } else if !area.is_null() {
        let cause = format!("only {BY_PICTURE} looks at the picture");
        return Err(Failure::invalid(cause).within("als_filter"));
    }
    if at(wishes, "draws") != false {
        set(&mut parameters, "picture.subtitles.track", target);
    }
    Ok(json!({"parameters": parameters}))
}

/// Whether a step is folded.
pub(super) fn is_dubbing(step: &Value) -> bool {
    at(step, "parameters").get(TRANSCRIPT).is_some()
}

/// The group `delogo` of a folded step with these parameters.
pub(super) fn delogo(parameters: &Value, pattern: Option<&str>) -> Value {
    let transcript = at(parameters, TRANSCRIPT);
    let is_seen = at(transcript, "source") == "picture";

    let mut delogo = erasing::of_extraction(transcript, pattern);
    let wishes = json!({
        "translate_src_language": at(transcript, "language"),
        "translate_dst_language": at(parameters, "audio.track"),
        "use_draw": !at(parameters, "picture.subtitles").is_null(),
    });
    set(&mut delogo, "CustomerAppId", if is_seen { BY_PICTURE } else { BY_SPEECH });
    set(&mut delogo, "subtitle_param", wishes);
    delogo
}

/// The `Output` of a folded step, whose files are the video and then the subtitles.
pub(super) fn output(step: &TaskStep, storage: &Value) -> Value {
    let video = step.files.first().map(path);
    let subtitles = step.files.get(1..).unwrap_or_default();
    let is_heard_in_english =
        step.parameters.get(TRANSCRIPT).is_some_and(|it| at(it, "translate") == true);

    json!({
        "Path": video,
        "VoiceClonedVideo": video,
        "OriginSubtitlePath": subtitles.first().filter(|_| !is_heard_in_english).map(path),
        "TranslateSubtitlePath": subtitles.last().map(path),
        "OutputStorage": storage,
    })
}

/// Appends a subtask's step to `steps`, behind its chain if it is folded.
pub(super) fn unfold(mut step: NewStep, steps: &mut Vec<NewStep>) {
    let Some(mut transcript) = step.parameters.remove(TRANSCRIPT) else { return steps.push(step) };
    let target =
        step.parameters.get("audio").map(|audio| at(audio, "track").clone()).unwrap_or_default();
    let format = at(&transcript, "format").clone();

    let tag = |language: &Value| language.as_str().map(|tag| shortest_tag(tag).to_lowercase());
    let is_in_target = tag(at(&transcript, "language")) == tag(&target);
    // As in `SmartSubtitlesTask`, the speech engine itself translates into English.
    let is_heard_in_english =
        !is_in_target && at(&transcript, "source").is_null() && target == DEFAULT_TARGET;
    set(&mut transcript, "translate", is_heard_in_english);

    let translation = (StepKind::Translate, json!({"targetLanguage": target, "format": format}));
    let chain = [
        Some((StepKind::Subtitles, transcript)),
        (!is_in_target && !is_heard_in_english).then_some(translation),
        Some((StepKind::Dub, json!({"language": target, "original": "removed"}))),
    ];
    for (kind, parameters) in chain.into_iter().flatten() {
        let parameters = parameters.as_object().cloned().unwrap_or_default();
        steps.push(NewStep { kind, parameters, ..step.clone() });
        step.input_step = u32::try_from(steps.len() - 1).ok();
    }
    steps.push(step);
}

/// An orchestration's steps, with each chain folded.
pub(super) fn fold_steps(steps: &[NewStep]) -> Vec<NewStep> {
    let mut steps = steps.to_vec();
    for chain in chains(&steps) {
        let Some(first) = steps.drain(chain.clone()).next() else { continue };
        for step in steps.iter_mut().skip(chain.start) {
            let later = step.input_step.as_mut().filter(|index| **index as usize >= chain.end);
            later.into_iter().for_each(|index| *index -= u32::try_from(chain.len()).unwrap_or(0));
        }

        if let Some(last) = steps.get_mut(chain.start) {
            last.input_step = first.input_step;
            last.parameters.insert(TRANSCRIPT.into(), first.parameters.into());
        }
    }
    steps
}

/// A task with each chain folded into one step, which fails with the first fault of the chain.
pub(super) fn fold_task(task: &Task) -> Task {
    let mut task = task.clone();
    let request = |step: &TaskStep| NewStep {
        parameters: step.parameters.clone(),
        input_step: step.input_step,
        ..NewStep::new(step.kind, step.template)
    };
    for chain in chains(&task.steps.iter().map(request).collect::<Vec<_>>()) {
        let earlier: Vec<_> = task.steps.drain(chain.clone()).collect();
        let (Some(first), Some(last)) = (earlier.first(), task.steps.get_mut(chain.start)) else {
            continue;
        };

        last.parameters.insert(TRANSCRIPT.into(), first.parameters.clone().into());
        last.started_at = first.started_at;
        let written = earlier.iter().filter(|step| step.kind != StepKind::Dub);
        last.files.extend(written.filter_map(|step| step.files.first().cloned()));
        if let Some(failed) = earlier.iter().find(|step| step.state == TaskState::Failed) {
            last.state = TaskState::Failed;
            last.fault.clone_from(&failed.fault);
        }
    }
    task
}

/// The places of the steps that [`unfold`] has put before a transcode, the last chain first.
fn chains(steps: &[NewStep]) -> Vec<Range<usize>> {
    // The kind of the step before one, if that one alone reads it.
    let kind_before = |index: usize| {
        let before = index.checked_sub(1)?;
        let reads = |step: &NewStep| step.input_step.is_some_and(|read| read as usize == before);
        let is_alone = steps.iter().filter(|step| reads(step)).count() == 1;
        (reads(steps.get(index)?) && is_alone).then_some(steps.get(before)?.kind)
    };
    let chain = |(end, last): (usize, &NewStep)| {
        let is_dubbed = at(last.parameters.get("audio")?, "track").is_string();
        if !is_dubbed || last.template.is_some() || kind_before(end)? != StepKind::Dub {
            return None;
        }
        let reader = if kind_before(end - 1)? == StepKind::Translate { end - 2 } else { end - 1 };
        (kind_before(reader)? == StepKind::Subtitles).then(|| reader - 1..end)
    };
    steps.iter().enumerate().rev().filter_map(chain).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{NewStep, StepKind, fold_steps};
    use crate::{
        mapping::{
            analysis,
            tests::{OneBucket, analysis_request, refusal, request, task},
        },
        table::{Provider, Writer},
    };

    fn dubbing(scene: &str, wishes: &Value) -> Value {
        let delogo =
            json!({"cluster_id": "gpu_pre", "CustomerAppId": scene, "subtitle_param": wishes});
        analysis_request(25, &json!({"delogo": delogo}))
    }

    /// The chain of a request, which must be the same after it was folded, written and read again.
    fn chain(request_body: &Value) -> Vec<NewStep> {
        let steps = task(request_body).steps;
        let [folded] = &fold_steps(&steps)[..] else { unreachable!("{steps:?}") };
        let written = analysis::write(Writer::new(&OneBucket, Provider::Cos), &json!(folded));
        assert_eq!(task(&request(json!({"AiAnalysisTask": written}))).steps, steps);
        steps
    }

    #[test]
    fn burnt_in_subtitles_are_erased_translated_drawn_and_spoken() {
        let wishes = json!({"translate_src_language": "zh", "font_type": "auto"});
        let steps = chain(&dubbing("audio_clone_ocr", &wishes));

        let links: Vec<_> = steps.iter().map(|step| (step.kind, step.input_step)).collect();
        let kinds = [StepKind::Subtitles, StepKind::Translate, StepKind::Dub, StepKind::Transcode];
        assert_eq!(
            links,
            kinds.into_iter().zip([None, Some(0), Some(1), Some(2)]).collect::<Vec<_>>()
        );
        assert_eq!(steps[0].parameters["source"], "picture");
        let picture =
            json!({"erase": [{"subtitles": true, "method": "fill"}], "subtitles": {"track": "en"}});
        assert_eq!(
            json!(steps[3].parameters),
            json!({"audio": {"track": "en"}, "picture": picture})
        );
    }

    #[test]
    fn speech_needs_no_step_of_its_own_to_become_english() {
        let steps = chain(&dubbing("audio_clone_asr", &json!({"use_draw": false})));
        assert_eq!((steps.len(), &steps[0].parameters["translate"]), (3, &json!(true)));
        assert_eq!(json!(steps[2].parameters), json!({"audio": {"track": "en"}}));

        let steps = chain(&dubbing("audio_clone_asr", &json!({"translate_dst_language": "zh"})));
        assert_eq!(steps[1].parameters["targetLanguage"], "zh");
    }

    #[test]
    fn the_wishes_for_a_dub_are_refused_by_other_scenes() {
        let extraction = dubbing("subtitle_extract_v1", &json!({"use_draw": true}));
        assert!(refusal("ProcessMedia", &extraction).contains("delogo.subtitle_param"));
    }

    #[test]
    fn a_step_behind_a_chain_still_reads_its_transcode() {
        let mut steps = chain(&dubbing("audio_clone_ocr", &json!({})));
        steps.push(NewStep { input_step: Some(3), ..NewStep::new(StepKind::Preview, None) });

        let links: Vec<_> = fold_steps(&steps).iter().map(|step| step.input_step).collect();
        assert_eq!(links, [None, Some(0)]);
    }
}
