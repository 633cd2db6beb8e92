//! Tasks as `WorkflowTask`, `ScheduleTask` and `EditMediaTask`.

use media_model::{
    Fault, FaultKind,
    asset::FileRole,
    info::MediaInfo,
    json,
    task::{StepFile, Task, TaskState, TaskStep},
    unit::Position,
};
use media_tasks::REPLACED_WARNING;
use serde_json::{Value, json};

use super::{
    analysis::Analysis,
    dubbing,
    id::TaskType,
    images, inspection, recognition,
    requests::{CLIP, SESSION_LABEL},
    steps::Subtask,
    subtitles, time, whole,
};
use crate::table::{Buckets, Provider, Writer, at, remove, set};

/// The API's `ErrCode` for wrong parameters, a bad source, and any other cause.
const PARAMETER_FAULT: u32 = 40_000;
const SOURCE_FAULT: u32 = 60_000;
const INTERNAL_FAULT: u32 = 70_000;

/// The answer of `DescribeTaskDetail`.
pub(crate) fn detail(buckets: &dyn Buckets, task: &Task) -> Value {
    let kind = TaskType::of(task).name();
    let mut detail = times(task);
    let more = json!({
        "TaskType": kind,
        "Status": status(task.state),
        kind: body(buckets, task),
        "TasksPriority": task.priority,
        "SessionId": task.labels.get(SESSION_LABEL).map_or("", String::as_str),
        "SessionContext": task.context,
    });
    set(&mut detail, "", more);
    detail
}

/// `TaskSimpleInfo`.
pub(crate) fn summary(task: &Task) -> Value {
    let task = &dubbing::fold_task(task);
    let (kind, mut summary) = (TaskType::of(task), times(task));
    let subtasks: Value = subtasks(task).map(|(subtask, _)| subtask.names().activity).collect();
    let more = json!({"TaskId": kind.external(&task.id), "TaskType": kind.name(), "SubTaskTypes": subtasks});
    set(&mut summary, "", more);
    summary
}

/// The object of a task's type. Its own `ErrCode` tells only of a source that cannot be read.
pub(super) fn body(buckets: &dyn Buckets, task: &Task) -> Value {
    let task = &dubbing::fold_task(task);
    let (kind, writer) = (TaskType::of(task), Writer::new(buckets, Provider::of(&task.labels)));
    let failed = task.steps.iter().filter(|step| step.state > TaskState::Done);
    let mut outcomes = failed.map(|step| outcome(step.state, step.fault.as_ref()));
    let is_shown = |(code, _): &(u32, _)| {
        kind == TaskType::Edit || (*code == SOURCE_FAULT && task.info.is_none())
    };
    let (code, message) = outcomes.find(is_shown).unwrap_or_default();
    let mut body = json!({
        "TaskId": kind.external(&task.id),
        "Status": if task.state > TaskState::Running { "FINISH" } else { "PROCESSING" },
        "ErrCode": code,
        "Message": message,
    });
    let results = match (kind, task.steps.first()) {
        (TaskType::Edit, Some(step)) => edit(writer, step),
        (TaskType::Schedule, _) => activities(writer, task),
        _ => workflow(writer, task),
    };
    set(&mut body, "", results);
    if kind != TaskType::Edit {
        set(&mut body, "InputInfo", writer.input(&task.input));
        set(&mut body, "MetaData", task.info.as_ref().map(meta_data));
    }
    body
}

/// `MediaMetaData`.
pub(crate) fn meta_data(info: &MediaInfo) -> Value {
    let bits = |kbps: u32| u64::from(kbps) * 1_000;
    let video = info.video.iter().map(|video| {
        json!({
            "Bitrate": bits(video.bitrate_kbps), "Width": video.width, "Height": video.height,
            "Codec": video.codec, "Fps": whole(video.frame_rate),
        })
    });
    let audio = info.audio.iter().map(|audio| {
        json!({
            "Bitrate": bits(audio.bitrate_kbps), "SamplingRate": audio.sample_rate,
            "Codec": audio.codec, "Channel": audio.channels,
        })
    });
    let first = info.video.first().cloned().unwrap_or_default();
    let duration = |is_absent| if is_absent { 0.0 } else { info.duration.0 };
    json!({
        "Size": info.bytes,
        "Container": if info.container == "mov" { "mov,mp4,m4a,3gp,3g2,mj2" } else { &info.container },
        "Bitrate": bits(info.bitrate_kbps),
        "Width": first.width,
        "Height": first.height,
        "Rotate": first.rotation,
        "Duration": info.duration,
        "VideoDuration": duration(info.video.is_empty()),
        "AudioDuration": duration(info.audio.is_empty()),
        "VideoStreamSet": video.collect::<Value>(),
        "AudioStreamSet": audio.collect::<Value>(),
    })
}

/// Of a whole task.
pub(crate) const fn status(state: TaskState) -> &'static str {
    match state {
        TaskState::Waiting => "WAITING",
        TaskState::Running => "PROCESSING",
        TaskState::Done | TaskState::Failed | TaskState::Cancelled => "FINISH",
    }
}

/// `ErrCode` and `Message`.
pub(crate) fn outcome(state: TaskState, fault: Option<&Fault>) -> (u32, String) {
    use FaultKind as Kind;
    let fault = match state {
        TaskState::Waiting | TaskState::Running => return (0, String::new()),
        TaskState::Done => return (0, "SUCCESS".into()),
        TaskState::Failed | TaskState::Cancelled => fault.cloned().unwrap_or_else(Fault::cancelled),
    };
    let code = match fault.kind {
        Kind::InvalidParameter | Kind::OutputRefused => PARAMETER_FAULT,
        Kind::NotMedia
        | Kind::Truncated
        | Kind::Unsupported
        | Kind::TooLarge
        | Kind::TooLong
        | Kind::NoVideo
        | Kind::NoAudio
        | Kind::Endless
        | Kind::SourceGone
        | Kind::SourceRefused => SOURCE_FAULT,
        _ => INTERNAL_FAULT,
    };
    (code, fault.message)
}

/// `Status`, `ErrCode`, `ErrCodeExt` and `Message` of a subtask.
pub(crate) fn subtask_status(state: TaskState, fault: Option<&Fault>) -> Value {
    let (code, message) = outcome(state, fault);
    let (status, kind) = match state {
        TaskState::Waiting | TaskState::Running => ("PROCESSING", None),
        TaskState::Done => ("SUCCESS", None),
        TaskState::Failed | TaskState::Cancelled => {
            ("FAIL", Some(fault.map_or(FaultKind::Cancelled, |fault| fault.kind)))
        }
    };
    let kind = kind.map_or_else(|| "".into(), |kind| json!(kind));
    json!({"Status": status, "ErrCode": code, "ErrCodeExt": kind, "Message": message})
}

/// A file's path in its bucket, or in the library the ids of its asset and itself.
pub(super) fn path(file: &StepFile) -> String {
    match &file.object {
        Some(object) => Writer::path(&object.path),
        None => {
            [&file.asset, &file.file].into_iter().flatten().map(|id| format!("/{id}")).collect()
        }
    }
}

/// When a task was created, began and ended.
pub(crate) fn times(task: &Task) -> Value {
    json!({
        "CreateTime": time(task.created_at),
        "BeginProcessTime": time(task.started_at),
        "FinishTime": time(task.finished_at),
    })
}

fn subtasks(task: &Task) -> impl Iterator<Item = (Subtask, &TaskStep)> {
    task.steps.iter().filter_map(|step| Some((Subtask::of(&json!(step))?, step)))
}

fn edit(writer: Writer<'_>, step: &TaskStep) -> Value {
    let clips = step.parameters.get("clips").and_then(Value::as_array).into_iter().flatten();
    let clips: Value = clips.map(|clip| writer.write(CLIP, clip)).collect();
    let output = step.files.first().map(|file| {
        let (storage, info) = (writer.storage(&step.output), file.info.as_ref().map(meta_data));
        json!({"OutputStorage": storage, "Path": path(file), "MetaData": info})
    });
    json!({"Input": {"FileInfoSet": clips}, "Output": output})
}

/// The results of a task's subtasks, by their kinds.
pub(crate) fn workflow(writer: Writer<'_>, task: &Task) -> Value {
    let (mut processed, mut analysed, mut subtitled, mut inspected) =
        (vec![], vec![], vec![], None);
    let mut recognised = Vec::new();
    for (subtask, step) in subtasks(task) {
        let (names, result) = (subtask.names(), result(writer, subtask, step, task));
        match subtask {
            Subtask::Analysis => analysed.push(result),
            Subtask::Subtitles => subtitled.push(result),
            Subtask::Recognition => recognised.push(result),
            Subtask::Inspection => inspected = Some(result),
            _ => processed.push(json!({"Type": names.result, names.field: result})),
        }
    }
    json!({
        "MediaProcessResultSet": processed,
        "AiAnalysisResultSet": analysed,
        "AiContentReviewResultSet": [],
        "AiRecognitionResultSet": recognised,
        "AiQualityControlTaskResult": inspected,
        "SmartSubtitlesTaskResult": subtitled,
    })
}

fn activities(writer: Writer<'_>, task: &Task) -> Value {
    let activity = |(subtask, step): (Subtask, &TaskStep)| {
        let (names, mut result) = (subtask.names(), result(writer, subtask, step, task));
        if matches!(subtask, Subtask::Analysis | Subtask::Subtitles | Subtask::Recognition) {
            let mut outer = subtask_status(step.state, step.fault.as_ref());
            set(&mut outer, "", step_times(step));
            set(&mut outer, "", json!({"Input": subtask.echo(writer, step), "Output": [result]}));
            result = outer;
        }
        let field = match subtask {
            Subtask::Analysis => "AnalysisTask",
            Subtask::Recognition => "RecognitionTask",
            _ => names.field,
        };
        json!({"ActivityType": names.result, "ActivityResItem": {field: result}})
    };
    json!({"ActivityResultSet": subtasks(task).map(activity).collect::<Value>()})
}

fn step_times(step: &TaskStep) -> Value {
    json!({"BeginProcessTime": time(step.started_at), "FinishTime": time(step.finished_at)})
}

/// The result of a subtask. Each kind has its own selection of fields, and clients warn of others.
fn result(writer: Writer<'_>, subtask: Subtask, step: &TaskStep, task: &Task) -> Value {
    let (mut result, mut input) =
        (subtask_status(step.state, step.fault.as_ref()), subtask.echo(writer, step));
    let output = (step.state == TaskState::Done).then(|| output(writer, subtask, step, task));
    set(&mut result, "Output", output);
    // Tencent's results have no field for warnings.
    if let Some(warning) = step.warnings.iter().find(|it| it.starts_with(REPLACED_WARNING)) {
        set(&mut result, "Message", format!("SUCCESS: {warning}"));
    }
    match subtask {
        Subtask::Analysis => drop(remove(&mut result, "ErrCodeExt")),
        Subtask::Transcode | Subtask::Inspection | Subtask::Subtitles | Subtask::Recognition => {
            set(&mut result, "Progress", whole(step.progress * 100.0));
        }
        _ => set(&mut result, "", step_times(step)),
    }
    let wrapper = match subtask {
        Subtask::Analysis => Analysis::of(&json!(step)).map(Analysis::result_names),
        Subtask::Recognition => Some(recognition::result_names(step)),
        Subtask::Subtitles => {
            input = json!({"Definition": at(&input, "Definition"), "RawParameter": at(&input, "RawParameter")});
            Some(subtitles::result_names(step))
        }
        _ => None,
    };
    set(&mut result, "Input", input);
    match wrapper {
        Some((kind, field)) => json!({"Type": kind, field: result}),
        None => result,
    }
}

fn output(writer: Writer<'_>, subtask: Subtask, step: &TaskStep, task: &Task) -> Value {
    let (storage, definition) = (writer.storage(&step.output), step.template.unwrap_or_default());
    let (parameters, first) =
        (Value::from(step.parameters.clone()), step.files.first().cloned().unwrap_or_default());
    let paths =
        |role| step.files.iter().filter(|file| file.role == role).map(path).collect::<Vec<_>>();
    let mut output = match subtask {
        Subtask::Inspection => return step.report.as_ref().map(inspection::data).into(),
        Subtask::Analysis => {
            return Analysis::of(&json!(step)).map(|it| it.output(step, &storage)).into();
        }
        Subtask::Recognition => return recognition::output(step),
        Subtask::Subtitles => return subtitles::output(step, &storage),
        Subtask::Transcode => described(
            &first,
            "Bitrate Width Height Duration Container AudioStreamSet VideoStreamSet",
        ),
        Subtask::Animation => {
            let mut animation = described(&first, "Bitrate Width Height Container");
            set(
                &mut animation,
                "",
                json!({"StartTimeOffset": at(&parameters, "start"), "EndTimeOffset": at(&parameters, "end")}),
            );
            animation
        }
        Subtask::Snapshot => {
            let picture = |file: &StepFile| json!({"TimeOffset": file.at, "Path": path(file)});
            json!({"PicInfoSet": step.files.iter().map(picture).collect::<Value>()})
        }
        Subtask::Samples => {
            let interval = images::write_interval(writer, &parameters);
            let (kind, amount) = (at(&interval, "SampleType"), at(&interval, "SampleInterval"));
            json!({"SampleType": kind, "Interval": amount, "ImagePathSet": paths(FileRole::Snapshot)})
        }
        Subtask::Sprites => json!({
            "Width": at(&parameters, "width"),
            "Height": at(&parameters, "height"),
            "TotalCount": thumbnails(&parameters, task),
            "ImagePathSet": paths(FileRole::Sprite),
            "WebVttPath": paths(FileRole::SpriteIndex).first(),
        }),
        Subtask::Adaptive => {
            let is_dash = at(&parameters, "format")
                .as_str()
                .is_some_and(|format| format.eq_ignore_ascii_case("dash"));
            json!({"Package": if is_dash { "MPEG-DASH" } else { "HLS" }, "Path": path(&first)})
        }
    };
    set(&mut output, "Definition", definition);
    set(
        &mut output,
        if subtask == Subtask::Transcode { "OutputStorage" } else { "Storage" },
        storage,
    );
    output
}

/// A file, with these fields of its `MediaMetaData`.
fn described(file: &StepFile, fields: &str) -> Value {
    let mut described = json!({"Path": path(file), "Size": file.bytes, "Md5": file.md5});
    let all = file.info.as_ref().map(meta_data).unwrap_or_default();
    for name in fields.split(' ') {
        set(&mut described, name, at(&all, name).clone());
    }
    described
}

/// How many thumbnails a given interval makes.
fn thumbnails(parameters: &Value, task: &Task) -> Option<u64> {
    let duration = task.info.as_ref()?.duration;
    let interval = json::read::<Position>(at(parameters, "interval")).ok()?.of(duration);
    (interval.0 > 0.0).then(|| whole((duration.0 / interval.0 - 1e-6).ceil()))
}
