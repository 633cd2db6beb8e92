//! The requests of `ProcessMedia` and `ProcessMediaByProcedure`.
//!
//! Their subtasks are those of the MPS API with a few other fields, so a request is put into that
//! API's form and read there.

use media_model::{
    step::{Adaptive, Container, StepKind, Transcode},
    task::{NewStep, NewTask, Template},
};
use serde_json::{Value, json};

use super::{
    action::{choose, required},
    subtasks,
};
use crate::{
    Failure,
    mapping::{
        marks::{adaptive_step, transcode_of},
        requests,
    },
    table::{Reader, Table, field, get, group, ignored, include, list, set, unsupported},
};

/// The label that keeps `TasksNotifyMode`, unless that is `Finish`.
pub(super) const NOTIFY_LABEL: &str = "TasksNotifyMode";
/// The label with the numbers of the HLS templates that became renditions, between spaces.
pub(super) const RENDITIONS_LABEL: &str = "HlsDefinitions";

const NOTIFY_MODES: [(&str, Option<&str>); 3] =
    [("Finish", None), ("Change", Some("Change")), ("None", Some("None"))];

const SHARED: &str = "TasksPriority SessionContext SessionId";
const COMMON: Table = &[
    ignored(SHARED),
    ignored("FileId SubAppId TasksNotifyMode"),
    unsupported("MediaStoragePath ExtInfo"),
];
const BY_PROCEDURE: Table = &[include(COMMON), ignored("ProcedureName")];
const PROCESS_MEDIA: Table = &[
    include(COMMON),
    group("MediaProcessTask", "", SUBTASKS),
    group("AiRecognitionTask", "", &[ignored("Definition")]),
    unsupported("AiContentReviewTask AiAnalysisTask Url OutputAsIndependentMedia"),
];

/// The fields of subtasks that the MPS API has too.
const OF_MPS: &str = "Definition WatermarkSet MosaicSet StartTimeOffset EndTimeOffset \
    OverrideParameter ExtTimeOffsetSet";
/// Every playlist has the subtitles that viewers get, so `SubtitleSet` asks for nothing more.
const SUBTASK: Table = &[
    ignored(OF_MPS),
    ignored("TimeOffsetSet SubtitleSet"),
    unsupported(
        "TraceWatermark CopyRightWatermark BlindWatermark HeadTailSet SubtitleInfoSet DrmInfo",
    ),
];
const SETS: &str = "TranscodeTaskSet AnimatedGraphicTaskSet SnapshotByTimeOffsetTaskSet \
    SampleSnapshotTaskSet ImageSpriteTaskSet AdaptiveDynamicStreamingTaskSet";
const SUBTASKS: Table = &[list(SETS, "", SUBTASK), ignored(subtasks::COVERS)];

/// The task of `ProcessMedia`.
pub(super) fn process_media(reader: Reader<'_>, given: &Value) -> Result<NewTask, Failure> {
    reader.read(PROCESS_MEDIA, given)?;
    let mut request = json!({"AiRecognitionTask": get(given, "AiRecognitionTask")});
    for name in SETS.split_whitespace() {
        let subtasks = Reader::each(get(get(given, "MediaProcessTask"), name), subtask_of_mps);
        let subtasks = subtasks.map_err(|it| it.within(name).within("MediaProcessTask"))?;
        set(&mut request, &format!("MediaProcessTask.{name}"), subtasks);
    }
    let covers = subtasks::add_covers(reader, get(given, "MediaProcessTask"), &mut request)?;
    let mut task = task(reader, given, request)?;
    subtasks::complete(&mut task.steps, covers);
    Ok(task)
}

/// The task of `ProcessMediaByProcedure` without its orchestration, and the name of that.
pub(super) fn by_procedure(
    reader: Reader<'_>,
    given: &Value,
) -> Result<(NewTask, String), Failure> {
    reader.read(BY_PROCEDURE, given)?;
    // The MPS API demands subtasks or a schedule, whose number is not known yet.
    let task = task(reader, given, json!({"ScheduleId": 1}))?;
    Ok((NewTask { orchestration: None, ..task }, required(given, "ProcedureName")?))
}

/// Makes the transcodes into HLS the renditions of one step, because an asset has one playlist.
/// `templates` are those of transcodes.
pub(super) fn join_playlists(task: &mut NewTask, templates: &[Template]) -> Result<(), Failure> {
    let mut playlists = Vec::new();
    task.steps.retain(|step| {
        let playlist = playlist_of(step, templates);
        let is_kept = playlist.is_none();
        playlists.extend(step.template.zip(playlist));
        is_kept
    });
    let Some((_, first)) = playlists.iter().max_by_key(|(_, it)| it.audio.bitrate_kbps) else {
        return Ok(());
    };

    let whole = |it: &Transcode| Transcode {
        container: it.container,
        video: it.video.clone(),
        audio: it.audio.clone(),
        picture: first.picture.clone(),
        remove_audio: first.remove_audio,
        segment_duration: it.segment_duration,
        ..Transcode::default()
    };
    if playlists.iter().any(|(_, it)| *it != whole(it))
        || task.steps.iter().any(|step| step.kind == StepKind::Adaptive)
    {
        let cause = "a file has one playlist, so transcodes into HLS need the same watermarks, no \
            offsets, and no AdaptiveDynamicStreamingTaskSet beside them";
        return Err(Failure::unsupported(cause).within("MediaProcessTask.TranscodeTaskSet"));
    }

    let adaptive = Adaptive {
        renditions: playlists.iter().map(|(_, it)| it.video.clone()).collect(),
        audio: first.audio.clone(),
        remove_audio: first.remove_audio,
        picture: first.picture.clone(),
        ..Adaptive::default()
    };
    task.steps.push(adaptive_step(&adaptive));

    let numbers: Vec<_> = playlists.iter().map(|(number, _)| number.to_string()).collect();
    task.labels.insert(RENDITIONS_LABEL.into(), numbers.join(" "));
    Ok(())
}

/// A template is shown without its key, so one that encrypts is left to be refused.
fn playlist_of(step: &NewStep, templates: &[Template]) -> Option<Transcode> {
    let transcode = transcode_of(step, templates)?;
    (transcode.container == Container::Hls && transcode.encryption.is_none()).then_some(transcode)
}

fn task(reader: Reader<'_>, given: &Value, mut request: Value) -> Result<NewTask, Failure> {
    let file: String = required(given, "FileId")?;
    set(&mut request, "InputInfo", json!({"Type": "VOD", "VODInputInfo": {"FileId": file}}));
    copy(SHARED, given, &mut request);
    let mut task = requests::process_media(reader, &request)?;

    if let Some(mode) = field::<Value>(given, NOTIFY_LABEL)? {
        let label = choose(&NOTIFY_MODES, &mode).map_err(|it| it.within(NOTIFY_LABEL))?;
        task.labels.extend(label.map(|mode| (NOTIFY_LABEL.into(), mode.into())));
    }
    Ok(task)
}

fn subtask_of_mps(given: &Value) -> Result<Value, Failure> {
    let mut subtask = json!({});
    copy(OF_MPS, given, &mut subtask);

    // This API has them in milliseconds.
    if let Some(times) = field::<Vec<f64>>(given, "TimeOffsetSet")? {
        set(&mut subtask, "TimeOffsetSet", times.iter().map(|ms| ms / 1_000.0).collect::<Value>());
    }
    Ok(subtask)
}

fn copy(names: &str, from: &Value, to: &mut Value) {
    for name in names.split_whitespace() {
        set(to, name, get(from, name).clone());
    }
}
