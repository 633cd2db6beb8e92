//! `ProcessMedia` and `EditMedia` as tasks.

use std::collections::BTreeMap;

use media_model::{
    json::{self, is_same_name},
    location::{MediaInput, MediaOutput, ObjectPath},
    step::StepKind,
    task::{NewStep, NewTask},
    unit::Timestamp,
};
use media_tasks::TIMESTAMP_LABEL;
use serde_json::{Value, json};

use super::{
    activities, dubbing,
    id::{TYPE_LABEL, TaskType},
    steps::Subtask,
};
use crate::{
    Failure,
    table::{
        Form::{Count, Input, Names, Offset, Storage, Text},
        Provider, Reader, Table, at, field, fixed, get, group, ignored, include, is_empty, list,
        remove, request_only, set, unsupported, value,
    },
};

/// The label that keeps a request's `SessionId`.
pub(crate) const SESSION_LABEL: &str = "SessionId";
const SESSION_ID_CHARACTERS_MAX: usize = 50;
const SESSION_CONTEXT_CHARACTERS_MAX: usize = 1_000;
const PRIORITY_MAX: i32 = 10;

/// `TaskNotifyConfig`.
pub(super) const NOTIFY: Table = &[
    fixed("NotifyType", "URL"),
    unsupported("CmqModel CmqRegion TopicName QueueName AwsSQS"),
    value("NotifyUrl", "url", Text).required(),
    value("NotifyMode", "notify", Names(&[("Finish", "finish"), ("Change", "change")]))
        .or("Finish"),
    value("NotifyKey", "key", Text).hidden(),
    request_only("", |_, _, own| {
        set(own, "format", "mps");
        Ok(())
    }),
];

/// What all requests for tasks have. `ResourceId` is a tag for bills.
pub(super) const SESSION: Table = &[
    request_only("SessionId SessionContext", read_session),
    group("TaskNotifyConfig", "callback", NOTIFY),
    ignored("ResourceId"),
];

/// When a task has its turn.
const PRIORITY: Table = &[request_only("TasksPriority", |_, given, own| {
    let is_off_peak =
        get(given, "TaskType").as_str().is_some_and(|kind| is_same_name(kind, "Offline"));
    match field::<i32>(given, "TasksPriority")?.unwrap_or_default() {
        priority if priority.unsigned_abs() > PRIORITY_MAX.unsigned_abs() => {
            return Err(Failure::invalid("it is not from -10 to 10").within("TasksPriority"));
        }
        priority => set(own, "priority", priority),
    }
    if is_off_peak {
        set(own, "offPeak", true);
    }
    Ok(())
})];

const PROCESS_MEDIA: Table = &[
    unsupported("AiContentReviewTask SmartEraseTask AIDubbingTask"),
    value("InputInfo", "input", Input).required(),
    value("OutputStorage", "output", Storage),
    value("ScheduleId", "orchestration", Count),
    include(SESSION),
    include(PRIORITY),
    fixed("TaskType", "Online Offline"),
    ignored("OutputDir MediaProcessTask AiAnalysisTask AiQualityControlTask SmartSubtitlesTask"),
    ignored("AiRecognitionTask Activities SkipMateData"),
];

const MEDIA_PROCESS_TASK: Table = &[
    ignored("TranscodeTaskSet AnimatedGraphicTaskSet SnapshotByTimeOffsetTaskSet"),
    ignored("SampleSnapshotTaskSet ImageSpriteTaskSet AdaptiveDynamicStreamingTaskSet"),
];

/// `EditMediaFileInfo`. `Id` names a file for a composition.
pub(super) const CLIP: Table = &[
    value("InputInfo", "input", Input).required(),
    value("StartTimeOffset", "start", Offset),
    value("EndTimeOffset", "end", Offset),
    ignored("Id"),
];

const EDIT_MEDIA: Table = &[
    unsupported("ComposeConfig"),
    list("FileInfos", "step.parameters.clips", CLIP).required(),
    value("OutputStorage", "output", Storage).required(),
    value("OutputObjectPath", "step.names.main", Text),
    group(
        "OutputConfig",
        "step.parameters",
        &[
            value(
                "Container",
                "container",
                Names(&[("mp4", "mp4"), ("hls", "hls"), ("mov", "mov"), ("flv", "flv")]),
            ),
            value("Type", "atKeyFrames", Names(&[("normal", "false"), ("fast", "true")])),
        ],
    ),
    include(SESSION),
    include(PRIORITY),
];

const META_DATA: Table = &[value("InputInfo", "input", Input).required(), ignored("Mode")];

/// The task of `ProcessMedia`.
pub(crate) fn process_media(reader: Reader<'_>, given: &Value) -> Result<NewTask, Failure> {
    let mut task: NewTask = json::read(&reader.read(PROCESS_MEDIA, given)?)?;
    task.steps = read_subtasks(reader, given)?;
    let graph = get(given, "Activities");
    if !task.steps.is_empty() && (task.orchestration.is_some() || !is_empty(graph)) {
        return Err(Failure::invalid("subtasks cannot be combined with ScheduleId or Activities"));
    }
    if !is_empty(graph) {
        task.steps =
            activities::read(reader, graph).map_err(|failure| failure.within("Activities"))?;
        task.orchestration = None;
        task.labels.insert(TYPE_LABEL.into(), TaskType::Schedule.name().into());
    }
    if task.steps.is_empty() && task.orchestration.is_none() {
        return Err(Failure::missing("MediaProcessTask"));
    }
    let beside = match &task.input {
        // The bucket is left to `inherit_storage`.
        _ if task.orchestration.is_some() && task.output.is_none() => {
            Some(ObjectPath { location: String::new(), path: String::new() })
        }
        MediaInput::Object(ObjectPath { location, path }) => {
            let path = path.rsplit_once('/').map_or("", |(folder, _)| folder);
            Some(ObjectPath { location: location.clone(), path: format!("{path}/") })
        }
        _ => None,
    };
    place(&mut task.output, &mut task.steps, field(given, "OutputDir")?, beside.as_ref())?;
    let needs_storage = |step: &NewStep| step.output.is_none() && step.kind != StepKind::Inspect;
    if matches!(task.input, MediaInput::Url(_))
        && task.output.is_none()
        && task.steps.iter().any(needs_storage)
    {
        return Err(Failure::missing("OutputStorage"));
    }
    note_provider(&mut task.labels, given);
    Ok(task)
}

/// Gives an `OutputDir` without `OutputStorage` the bucket of its input, or else of its schedule.
pub(crate) fn inherit_storage(
    task: &mut NewTask,
    of_schedule: Option<&MediaOutput>,
) -> Result<(), Failure> {
    if let Some(MediaOutput::Export(folder)) = &mut task.output
        && folder.location.is_empty()
    {
        let ((_, MediaInput::Object(inherited)) | (Some(MediaOutput::Export(inherited)), _)) =
            (of_schedule, &task.input)
        else {
            return Err(Failure::missing("OutputStorage"));
        };
        folder.location.clone_from(&inherited.location);
    }
    Ok(())
}

/// The task of `EditMedia`.
pub(crate) fn edit_media(reader: Reader<'_>, given: &Value) -> Result<NewTask, Failure> {
    let mut own = reader.read(EDIT_MEDIA, given)?;
    let mut step = remove(&mut own, "step");
    let first =
        at(&step, "parameters.clips").get(0).ok_or_else(|| Failure::missing("FileInfos"))?;
    set(&mut own, "input", at(first, "input").clone());
    if at(&own, "output").is_null() {
        return Err(Failure::invalid("it names no bucket").within("OutputStorage"));
    }
    set(&mut step, "kind", json!(StepKind::Edit));
    set(&mut own, "steps", vec![step]);
    let mut task: NewTask = json::read(&own)?;
    note_provider(&mut task.labels, given);
    Ok(task)
}

/// The task behind `DescribeMediaMetaData`. Its caller waits.
pub(crate) fn meta_data(reader: Reader<'_>, given: &Value) -> Result<NewTask, Failure> {
    let mut own = reader.read(META_DATA, given)?;
    set(&mut own, "", json!({"steps": [{"kind": StepKind::Probe}], "priority": PRIORITY_MAX}));
    Ok(json::read(&own)?)
}

/// Puts the API's id of a task, and the minute of its creation in UTC, into the names of its files.
pub(crate) fn name_files(task: &mut NewTask, external_id: &str, now: Timestamp) {
    let digits = now.to_string().replace(|letter: char| !letter.is_ascii_digit(), "");
    let minute: String = digits.chars().take("YYYYMMDDhhmm".len()).collect();
    for names in task.steps.iter_mut().map(|step| &mut step.names) {
        for name in
            [&mut names.main, &mut names.secondary, &mut names.segment].into_iter().flatten()
        {
            if name.contains("{timestamp}") {
                task.labels.insert(TIMESTAMP_LABEL.into(), minute.clone());
            }
            *name = name.replace("{taskId}", external_id).replace("{timestamp}", &minute);
        }
    }
}

/// Gives `OutputDir` to every output. Without it, and for its bucket, `inherited` holds.
pub(super) fn place(
    output: &mut Option<MediaOutput>,
    steps: &mut [NewStep],
    folder: Option<String>,
    inherited: Option<&ObjectPath>,
) -> Result<(), Failure> {
    if output.is_none() && folder.is_some() {
        let inherited = inherited.ok_or_else(|| Failure::missing("OutputStorage"))?;
        *output = Some(MediaOutput::Export(inherited.clone()));
    }
    let folder = folder.or_else(|| inherited.map(|object| object.path.clone())).unwrap_or_default();
    for output in steps.iter_mut().map(|step| &mut step.output).chain([output]) {
        if let Some(MediaOutput::Export(object)) = output {
            object.path.clone_from(&folder);
        }
    }
    Ok(())
}

/// Notes whether the request calls its buckets `AWS-S3`.
pub(super) fn note_provider(labels: &mut BTreeMap<String, String>, given: &Value) {
    let is_s3 = |name| {
        get(get(given, name), "Type")
            .as_str()
            .is_some_and(|kind| is_same_name(kind, Provider::S3.name()))
    };
    if is_s3("InputInfo") || is_s3("OutputStorage") {
        labels.insert(Provider::LABEL.into(), Provider::S3.name().into());
    }
}

fn read_subtasks(reader: Reader<'_>, given: &Value) -> Result<Vec<NewStep>, Failure> {
    let (mut steps, sets) = (Vec::new(), get(given, "MediaProcessTask"));
    let within = |failure: Failure| failure.within("MediaProcessTask");
    if !sets.is_null() {
        reader.read(MEDIA_PROCESS_TASK, sets).map_err(within)?;
    }
    for subtask in Subtask::PROCESSING {
        let name = format!("{}Set", subtask.names().field);
        let read = Reader::each(get(sets, &name), |given| subtask.read(reader, given));
        steps.extend(read.map_err(|failure| within(failure.within(&name)))?);
    }
    for (subtask, name) in
        Subtask::SINGLE.into_iter().filter(|(_, name)| !is_empty(get(given, name)))
    {
        let step =
            subtask.read(reader, get(given, name)).map_err(|failure| failure.within(name))?;
        dubbing::unfold(step, &mut steps);
    }
    Ok(steps)
}

fn read_session(_: Reader<'_>, given: &Value, own: &mut Value) -> Result<(), Failure> {
    let limits = [
        (
            "SessionId",
            "labels.SessionId",
            SESSION_ID_CHARACTERS_MAX,
            "InvalidParameterValue.SessionIdTooLong",
        ),
        (
            "SessionContext",
            "context",
            SESSION_CONTEXT_CHARACTERS_MAX,
            "InvalidParameterValue.SessionContextTooLong",
        ),
    ];
    for (name, target, most, code) in limits {
        let Some(text) = field::<String>(given, name)? else { continue };
        if text.chars().count() > most {
            return Err(
                Failure::new(code, format_args!("it has more than {most} characters")).within(name)
            );
        }
        set(own, target, text);
    }
    Ok(())
}
