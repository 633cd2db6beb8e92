//! Schedules, which are orchestrations.

use media_model::{
    json,
    location::{MediaOutput, ObjectPath},
    task::{Orchestration, Trigger},
};
use media_tasks::{INPUT_FOLDER, OUTPUT_FOLDER};
use serde_json::{Value, json};

use super::{
    activities,
    requests::{NOTIFY, place},
    time,
};
use crate::{
    Failure,
    table::{
        Buckets,
        Form::{Bucket, Names, Storage, Text},
        Provider, Reader, Table, Writer, at, field, get, group, ignored, include, is_empty, remove,
        request_only, set, value,
    },
};

const FILES: Table = &[
    value("Dir", "object.path", Text).or("/"),
    request_only("Formats", |_, given, own| {
        let mut formats: Vec<String> = field(given, "Formats")?.unwrap_or_default();
        if formats.iter().any(|format| format == "*") {
            formats.clear();
        }
        let extensions =
            formats.iter().map(|format| format.trim().trim_start_matches('.').to_lowercase());
        set(own, "extensions", extensions.collect::<Value>());
        Ok(())
    }),
];

/// The bucket is listed, so its queue of new objects is not needed.
const TRIGGER: Table = &[
    value("Type", "type", Names(&[("CosFileUpload", "COS"), ("AwsS3FileUpload", "AWS-S3")]))
        .required(),
    group(
        "CosFileUploadTrigger",
        "COS",
        &[value("Bucket", "object.location", Bucket).required(), include(FILES), ignored("Region")],
    ),
    group(
        "AwsS3FileUploadTrigger",
        "AWS-S3",
        &[
            value("S3Bucket", "object.location", Bucket).required(),
            include(FILES),
            ignored("S3Region S3SecretId S3SecretKey AwsSQS"),
        ],
    ),
];

const SCHEDULE: Table = &[
    value("ScheduleName", "name", Text),
    group("Trigger", "triggers", TRIGGER),
    value("OutputStorage", "output", Storage),
    group("TaskNotifyConfig", "callback", NOTIFY),
    ignored("ScheduleId Activities OutputDir ResourceId"),
];

/// The fields of `DescribeSchedules`.
pub(crate) const QUERY: Table = &[ignored("ScheduleIds TriggerType Status Offset Limit")];

/// The orchestration of `CreateSchedule`. Its trigger is off until `EnableSchedule`.
pub(crate) fn create(reader: Reader<'_>, given: &Value) -> Result<Orchestration, Failure> {
    let required = ["ScheduleName", "Trigger", "Activities"];
    if let Some(name) = required.into_iter().find(|name| is_empty(get(given, name))) {
        return Err(Failure::missing(name));
    }
    let mut own = json!({"disabled": true});
    json::merge(&mut own, &change(reader, given, &Orchestration::default())?);
    Ok(json::read(&own)?)
}

/// The merge patch of `ModifySchedule`.
pub(crate) fn change(
    reader: Reader<'_>,
    given: &Value,
    old: &Orchestration,
) -> Result<Value, Failure> {
    let mut patch = reader.read(SCHEDULE, given)?;
    let triggers = remove(&mut patch, "triggers");
    let mut trigger = old.trigger.clone();
    if let Some(provider) = at(&triggers, "type").as_str() {
        let absent = || Failure::invalid("it lacks the object of its Type").within("Trigger");
        trigger = Some(json::read::<Option<Trigger>>(at(&triggers, provider))?.ok_or_else(absent)?);
        set(&mut patch, "trigger", at(&triggers, provider).clone());
        set(&mut patch, "trigger.category", Value::Null);
        set(&mut patch, "labels", json!({Provider::LABEL: provider}));
    }
    let inherited: Option<ObjectPath> = match &old.output {
        Some(MediaOutput::Export(folder)) => Some(folder.clone()),
        _ => trigger
            .and_then(|trigger| trigger.object)
            .map(|watched| ObjectPath { path: INPUT_FOLDER.into(), ..watched }),
    };
    let graph = get(given, "Activities");
    let mut steps = if is_empty(graph) {
        Vec::new()
    } else {
        activities::read(reader, graph).map_err(|failure| failure.within("Activities"))?
    };
    let mut output = json::read(&remove(&mut patch, "output"))?;
    place(&mut output, &mut steps, field(given, "OutputDir")?, inherited.as_ref())?;
    // Activities follow a later `OutputDir`, but the library has no path that could keep one.
    if output.as_ref().or(old.output.as_ref()) != Some(&MediaOutput::Library) {
        for step in &mut steps {
            if let Some(MediaOutput::Export(folder)) = &mut step.output {
                folder.path = OUTPUT_FOLDER.into();
            }
        }
    }
    if output.is_some() {
        set(&mut patch, "output", json!(output));
    }
    if !is_empty(graph) {
        set(&mut patch, "steps", json!(steps));
    }
    Ok(patch)
}

/// `SchedulesInfo`.
pub(crate) fn describe(buckets: &dyn Buckets, orchestration: &Orchestration) -> Value {
    let writer = Writer::new(buckets, Provider::of(&orchestration.labels));
    let notify = orchestration.callback.as_ref().map(|callback| {
        let mut notify = writer.write(NOTIFY, &json!(callback));
        set(&mut notify, "NotifyType", "URL");
        notify
    });
    let folder = match &orchestration.output {
        Some(MediaOutput::Export(folder)) if folder.path != INPUT_FOLDER => {
            Writer::folder(&folder.path)
        }
        _ => String::new(),
    };
    json!({
        "ScheduleId": orchestration.number,
        "ScheduleName": orchestration.name,
        "Type": if orchestration.preset { "Preset" } else { "Custom" },
        "Status": if orchestration.disabled { "Disabled" } else { "Enabled" },
        "Trigger": orchestration.trigger.as_ref().and_then(|trigger| write_trigger(writer, trigger)),
        "Activities": activities::write(writer, &orchestration.steps),
        "OutputStorage": orchestration.output.as_ref().map(|output| writer.storage(output)),
        "OutputDir": folder,
        "TaskNotifyConfig": notify,
        "CreateTime": time(orchestration.created_at),
        "UpdateTime": time(orchestration.updated_at),
    })
}

fn write_trigger(writer: Writer<'_>, trigger: &Trigger) -> Option<Value> {
    let (object, formats) = (trigger.object.as_ref()?, &trigger.extensions);
    let ((bucket, region), folder) =
        (writer.buckets.bucket(&object.location), Writer::folder(&object.path));
    Some(match writer.provider {
        Provider::Cos => json!({
            "Type": "CosFileUpload",
            "CosFileUploadTrigger": {"Bucket": bucket, "Region": region, "Dir": folder, "Formats": formats},
        }),
        Provider::S3 => json!({
            "Type": "AwsS3FileUpload",
            "AwsS3FileUploadTrigger": {"S3Bucket": bucket, "S3Region": region, "Dir": folder, "Formats": formats},
        }),
    })
}
