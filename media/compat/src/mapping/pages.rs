//! The bodies of Tencent Cloud's web page recording: `Action` and `Data`.

use media_model::{json, task::StepFile, unit::Timestamp};
use media_tasks::pages::{NewPageRecording, PageAction, PageRecording};
use serde_json::{Value, json};

use super::{results, whole};
use crate::{
    Failure,
    table::{
        Form::{Bucket, Count, Deadline, Flag, Names, Text},
        Reader, Table, at, field, get, group, ignored, is_empty, remove, request_only, set, value,
    },
};

/// What a recording's context begins with where it holds the `Domain` of its files' URLs.
const DOMAIN_MARK: &str = "Domain=";
/// An `EncryptKey` of this length is the key itself, and not its hexadecimal digits.
const KEY_BYTES: usize = 16;

const COS: Table = &[
    value("Bucket", "export.to.location", Bucket),
    value("TargetDir", "export.to.path", Text),
    value("TargetName", "export.name", Text),
    request_only("Domain", |_, given, own| {
        set(
            own,
            "context",
            field::<String>(given, "Domain")?.map(|domain| format!("{DOMAIN_MARK}{domain}")),
        );
        Ok(())
    }),
    ignored("Region"),
];

/// The API key chooses the library, and a cluster is one region.
const VOD: Table = &[
    group(
        "MediaInfo",
        "asset",
        &[
            value("MediaName", "name", Text),
            value("ExpireTime", "expiresAt", Deadline),
            value("SourceContext", "context", Text),
            request_only("ClassId", |_, given, own| {
                set(own, "category", field::<String>(given, "ClassId")?.filter(|id| id != "0"));
                Ok(())
            }),
            ignored("StorageRegion"),
        ],
    ),
    group(
        "ProcedureInfo",
        "",
        &[
            value("Procedure", "procedure", Text),
            value("SessionContext", "asset.taskContext", Text),
        ],
    ),
    ignored("SubAppId"),
];

const VIDEO: Table = &[
    value("Muxer", "format", Names(&[("mp4", "mp4"), ("hls", "hls")])),
    request_only("EncryptKey", |_, given, own| {
        let digits = |key: String| if key.len() == KEY_BYTES { hex::encode(key) } else { key };
        set(own, "key", field(given, "EncryptKey")?.map(digits));
        Ok(())
    }),
    value("AuthUrl", "keyUrl", Text),
];

/// `StorageType` is about intermediate files, and there are none.
const START: Table = &[
    value("RecordURL", "url", Text).required(),
    value("ManualStart", "manualStart", Flag),
    value("Width", "width", Count),
    value("Height", "height", Count),
    value("MaxDurationLimit", "maxDuration", Count),
    value("CallbackURL", "callback.url", Text),
    group(
        "Output",
        "",
        &[group("Cos", "", COS), group("Vod", "", VOD), group("Video", "video", VIDEO)],
    ),
    ignored("StorageType"),
];

const OTHER: Table = &[value("TaskID", "id", Text).required()];
const BODY: Table = &[ignored("Action Data")];

/// What a body asks for.
pub(crate) enum PageRequest {
    /// With the name or number of the orchestration that follows.
    Start(Box<NewPageRecording>, Option<String>),
    Describe(String),
    Control(String, PageAction),
}

/// Reads a body. `default_bucket` is the location of a copy for which it names no bucket.
pub(crate) fn request(
    reader: Reader<'_>,
    body: &Value,
    default_bucket: Option<&str>,
) -> Result<PageRequest, Failure> {
    reader.read(BODY, body)?;
    let action: String = field(body, "Action")?.ok_or_else(|| Failure::missing("Action"))?;
    let (data, within) = (get(body, "Data"), |failure: Failure| failure.within("Data"));
    let id =
        || Ok::<String, Failure>(json::read(at(&reader.read(OTHER, data).map_err(within)?, "id"))?);
    match action.trim().to_lowercase().as_str() {
        "start" => start(reader, data, default_bucket).map_err(within),
        "describe" => Ok(PageRequest::Describe(id()?)),
        _ => match json::read(&action.into()) {
            Ok(control) => Ok(PageRequest::Control(id()?, control)),
            Err(_) => {
                Err(Failure::invalid("Start, Pause, Resume, Refresh, Stop or Describe is expected")
                    .within("Action"))
            }
        },
    }
}

fn start(
    reader: Reader<'_>,
    data: &Value,
    default_bucket: Option<&str>,
) -> Result<PageRequest, Failure> {
    let mut own = reader.read(START, data)?;
    let (video, procedure) = (remove(&mut own, "video"), remove(&mut own, "procedure"));

    // The library plays MP4 and HLS and encrypts with keys of its own, so a given key needs a copy.
    let is_encrypted = !is_empty(at(&video, "key")) || !is_empty(at(&video, "keyUrl"));
    let cos = get(get(data, "Output"), "Cos").as_object();
    if is_encrypted || cos.is_some_and(|fields| !fields.is_empty()) {
        if at(&own, "export.to.location").is_null() {
            let cause = "it is needed unless the API key may write to exactly one bucket";
            let missing = || Failure::new("MissingParameter", cause).within("Output.Cos.Bucket");
            set(&mut own, "export.to.location", default_bucket.ok_or_else(missing)?);
        }
        if !video.is_null() {
            set(&mut own, "export", video);
        }
    }

    if !at(&own, "callback").is_null() {
        set(&mut own, "callback.format", "mps");
    }
    Ok(PageRequest::Start(json::read(&own)?, json::read(&procedure)?))
}

/// The answer of `Describe`, and the body of the callback. Times are Unix seconds.
pub(crate) fn describe(page: &PageRecording) -> Value {
    let domain = page.context.strip_prefix(DOMAIN_MARK).map(|domain| domain.trim_end_matches('/'));
    let video = |file: &StepFile| {
        let path = results::path(file);
        let scheme =
            if domain.is_some_and(|domain| domain.contains("://")) { "" } else { "https://" };
        json!({
            "Filename": path.rsplit('/').next(),
            "FileSize": file.bytes,
            "FileDuration": whole(page.duration.0),
            "FileURL": domain.map_or_else(|| path.clone(), |domain| format!("{scheme}{domain}{path}")),
        })
    };
    let seconds = |time: Option<Timestamp>| time.map_or(0, |time| time.0 / 1_000);
    json!({
        "TaskID": page.id,
        "Status": page.state,
        "CreateTime": seconds(Some(page.created_at)),
        "StartTime": seconds(page.started_at),
        "StopTime": seconds(page.ended_at),
        "Duration": page.duration,
        "FileId": page.asset,
        "Videos": page.files.iter().map(video).collect::<Value>(),
        "ErrorCode": page.fault.as_ref().map(|fault| fault.kind),
        "ErrorMessage": page.fault.as_ref().map(|fault| &fault.message),
    })
}
