//! Callbacks, in the form that `ParseNotification` and its sibling for live streams return.

use std::collections::BTreeMap;

use md5::{Digest as _, Md5};
use media_live::{LiveCaptioned, LiveFinding, LivePassages, LiveRecorded, LiveTask};
use media_model::{task::Task, unit::Timestamp};
use media_tasks::CallbackEvent;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{id::TaskType, live, pages, requests::SESSION_LABEL, results};
use crate::{
    Failure,
    table::{Buckets, Form::Text, Reader, Table, at, set, value},
};

/// How long a signature holds.
const VALID_S: u64 = 600;

const PARSE: Table = &[value("Content", "content", Text).required()];

/// Reads the body as text, because the readers of that are compiled already.
fn read_body<T: DeserializeOwned>(event: &CallbackEvent) -> Option<T> {
    serde_json::from_str(&event.body.to_string()).ok()
}

/// The signed body of one attempt; `None`: the API has no such event.
pub(crate) fn write(
    buckets: &dyn Buckets,
    event: &CallbackEvent,
    key: Option<&str>,
    now: Timestamp,
) -> Option<Value> {
    let mut body = match event.field.as_str() {
        "task" => of_task(buckets, &read_body::<Task>(event)?),
        "inspection" => {
            let found = read_body::<LiveFinding>(event)?;
            let info = json!({"AiQualityControlResultInfo": live::finding(&found)});
            of_live("AiQualityControlResult", info, &found.task, &found.context, &found.labels)
        }
        "recording" => {
            let LiveRecorded { task, context, labels, file, .. } = read_body(event)?;
            let info = json!({"LiveRecordResultInfo": {"RecordOver": 0, "FileResults": [live::file(&file)]}});
            of_live("LiveRecordResult", info, &task, &context, &labels)
        }
        "transcript" => {
            let said = read_body::<LiveCaptioned>(event)?;
            let (kind, info) = live::captions(&said);
            of_live(kind, info, &said.task, &said.context, &said.labels)
        }
        "passages" => {
            let found = read_body::<LivePassages>(event)?;
            let info = json!({"AiAnalysisResultInfo": live::passages(&found)?});
            of_live("AiAnalysisResult", info, &found.task, &found.context, &found.labels)
        }
        "liveTask" => of_ended_live(&read_body::<LiveTask>(event)?),
        media_tasks::pages::EVENT_FIELD => {
            return Some(pages::describe(&read_body(event)?));
        }
        _ => return None,
    };
    let expiry = now.0 / 1_000 + VALID_S;
    set(&mut body, "Timestamp", expiry);
    set(
        &mut body,
        "Sign",
        key.map_or_else(String::new, |key| hex::encode(Md5::digest(format!("{expiry}{key}")))),
    );
    Some(body)
}

/// The answer of a `Parse…Notification`, whose `Content` must have the field `marker`.
pub(crate) fn parse(reader: Reader<'_>, given: &Value, marker: &str) -> Result<Value, Failure> {
    let own = reader.read(PARSE, given)?;
    let content = at(&own, "content").as_str().unwrap_or_default();
    let body = serde_json::from_str(content.trim_start_matches('\u{feff}')).ok();
    let is_event = |body: &Value| at(body, marker).is_string() && at(body, "Error").is_null();
    body.filter(is_event).ok_or_else(|| {
        let cause = format!("the JSON of a callback with {marker} is expected");
        Failure::new("InvalidParameterValue.InvalidContent", cause).within("Content")
    })
}

fn of_task(buckets: &dyn Buckets, task: &Task) -> Value {
    let (kind, mut body) = (TaskType::of(task).name(), session(&task.context, &task.labels));
    set(&mut body, "EventType", kind);
    set(&mut body, &format!("{kind}Event"), results::body(buckets, task));
    body
}

/// The end of a task also ends its recording, so one callback tells of both.
fn of_ended_live(task: &LiveTask) -> Value {
    let (code, message) = results::outcome(task.state, task.fault.as_ref());
    let files: Value = task.files.iter().map(live::file).collect();
    let info = json!({
        "ProcessEofInfo": {"ErrCode": code, "Message": message},
        "LiveRecordResultInfo": task.record.as_ref().map(|_| json!({"RecordOver": 1, "FileResults": files})),
    });
    of_live("ProcessEof", info, &task.id, &task.context, &task.labels)
}

fn of_live(
    kind: &str,
    mut body: Value,
    id: &str,
    context: &str,
    labels: &BTreeMap<String, String>,
) -> Value {
    set(&mut body, "", json!({"NotificationType": kind, "TaskId": TaskType::Live.external(id)}));
    set(&mut body, "", session(context, labels));
    body
}

fn session(context: &str, labels: &BTreeMap<String, String>) -> Value {
    json!({"SessionContext": context, "SessionId": labels.get(SESSION_LABEL).map_or("", String::as_str)})
}
