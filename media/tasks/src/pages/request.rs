//! The rules for a request, and its defaults. Pure.

use std::{ops::RangeInclusive, time::Duration};

use axum::http::{HeaderName, HeaderValue};
use live_core::rtmp::Target;
use media_model::{FieldError, unit::Seconds};
use url::Url;

use crate::pages::{NewPageRecording, PageExport, PageExportFormat};

const URL_BYTES_MAX: usize = 8_192;
const CONTEXT_CHARS_MAX: usize = 1_000;
/// Of all cookies, and of all headers.
const FIELD_BYTES_MAX: usize = 16_384;
const PUSHES_MAX: usize = 10;
const SIDES: RangeInclusive<u32> = 64..=2_560;

/// How a page is captured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Format {
    pub(crate) width: u32,
    pub(crate) height: u32,
    pub(crate) frame_rate: u32,
    pub(crate) video_kbps: u32,
    pub(crate) audio_kbps: u32,
    /// Frames from one key frame to the next.
    pub(crate) key_frames_every: u32,
}

/// What a valid request means.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) url: Url,
    pub(crate) format: Format,
    pub(crate) max_duration: Duration,
}

impl Plan {
    /// Checks a request.
    pub(crate) fn of(request: &NewPageRecording) -> Result<Self, FieldError> {
        let url = Url::parse(request.url.trim()).ok();
        let url = url.filter(|url| matches!(url.scheme(), "http" | "https"));
        let url = url.filter(|url| url.as_str().len() <= URL_BYTES_MAX).ok_or_else(|| {
            FieldError::new("url", "a URL that begins with http:// or https:// is expected")
        })?;
        if request.context.chars().count() > CONTEXT_CHARS_MAX {
            return Err(FieldError::new("context", "has more than 1000 characters"));
        }
        check_credentials(request)?;
        check_pushes(&request.push)?;
        if let Some(export) = &request.export {
            check_export(export).map_err(|error| error.within("export"))?;
            if request.live_only {
                return Err(FieldError::new("export", "there is nothing to export with liveOnly"));
            }
        }
        let max_duration = seconds("maxDuration", request.max_duration, 21_600, 36_000)?;
        Ok(Self { url, format: format(request)?, max_duration })
    }

    /// The URL without what may be secret.
    pub(crate) fn shown_url(&self) -> String {
        format!("{}{}", self.url.origin().ascii_serialization(), self.url.path())
    }
}

fn format(request: &NewPageRecording) -> Result<Format, FieldError> {
    // H.264 in 4:2:0 has even sides.
    let width = number("width", request.width, 1_280, SIDES)? & !1;
    let height = number("height", request.height, 720, SIDES)? & !1;
    let frame_rate = number("frameRate", request.frame_rate, 30, 1..=60)?;
    let usual_kbps = (width * height * frame_rate / 9_216).clamp(300, 12_000);
    let every = seconds("keyFrameInterval", request.key_frame_interval, 2, 10)?;
    let every_ms = u32::try_from(every.as_millis()).unwrap_or(u32::MAX);
    let video_kbps = request.video_bitrate_kbps;
    Ok(Format {
        width,
        height,
        frame_rate,
        video_kbps: number("videoBitrateKbps", video_kbps, usual_kbps, 100..=20_000)?,
        audio_kbps: number("audioBitrateKbps", request.audio_bitrate_kbps, 128, 32..=320)?,
        key_frames_every: every_ms * frame_rate / 1_000,
    })
}

/// Absent and 0 select the usual value.
fn number(
    field: &str,
    given: Option<u32>,
    usual: u32,
    range: RangeInclusive<u32>,
) -> Result<u32, FieldError> {
    let value = given.filter(|value| *value > 0).unwrap_or(usual);
    let cause = || format!("must be from {} to {}", range.start(), range.end());
    range.contains(&value).then_some(value).ok_or_else(|| FieldError::new(field, cause()))
}

fn seconds(
    field: &str,
    given: Option<Seconds>,
    usual_s: u64,
    most_s: u64,
) -> Result<Duration, FieldError> {
    let given = given.map(Seconds::duration).filter(|value| !value.is_zero());
    let value = given.unwrap_or_else(|| Duration::from_secs(usual_s));
    let is_valid = (Duration::from_secs(1)..=Duration::from_secs(most_s)).contains(&value);
    let cause = || format!("must be from 1 to {most_s} seconds");
    is_valid.then_some(value).ok_or_else(|| FieldError::new(field, cause()))
}

fn check_credentials(request: &NewPageRecording) -> Result<(), FieldError> {
    for (field, pairs) in [("cookies", &request.cookies), ("headers", &request.headers)] {
        if pairs.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>()
            > FIELD_BYTES_MAX
        {
            return Err(FieldError::new(field, "has more than 16 KiB"));
        }
        for (name, value) in pairs {
            let is_valid = HeaderName::try_from(name).is_ok()
                && HeaderValue::try_from(value).is_ok()
                && (field == "headers" || !value.contains(';'));
            if !is_valid {
                let error = FieldError::new(name, "has a character that HTTP does not allow here");
                return Err(error.within(field));
            }
        }
    }
    let is_browsers = |name: &&String| {
        let own = ["cookie", "host", "connection", "content-length", "transfer-encoding"];
        own.iter().any(|own| name.eq_ignore_ascii_case(own))
    };
    request.headers.keys().find(is_browsers).map_or(Ok(()), |name| {
        Err(FieldError::new(name, "the browser sets it; cookies go into cookies").within("headers"))
    })
}

/// Reads the URLs of pushes.
pub(crate) fn check_pushes(urls: &[String]) -> Result<Vec<Target>, FieldError> {
    if urls.len() > PUSHES_MAX {
        return Err(FieldError::new("push", format_args!("has more than {PUSHES_MAX} URLs")));
    }
    let read = |(index, url): (usize, &String)| {
        url.parse::<Target>().map_err(|error| FieldError::new(format!("push[{index}]"), error))
    };
    urls.iter().enumerate().map(read).collect()
}

fn check_export(export: &PageExport) -> Result<(), FieldError> {
    let is_name = |name: &String| {
        (1..=200).contains(&name.len())
            && !name.starts_with('.')
            && !name.contains(|letter: char| letter.is_control() || "/\\{}".contains(letter))
    };
    if !export.name.iter().all(is_name) {
        return Err(FieldError::new("name", "a file name of up to 200 bytes is expected"));
    }
    match (&export.key, &export.key_url) {
        (None, None) => Ok(()),
        _ if export.format != PageExportFormat::Hls => {
            Err(FieldError::new("key", "only the format hls is encrypted"))
        }
        (Some(key), _) if key.len() != 32 || !key.bytes().all(|it| it.is_ascii_hexdigit()) => {
            Err(FieldError::new("key", "32 hexadecimal digits are expected"))
        }
        (None, Some(_)) => Err(FieldError::new("key", "is needed with keyUrl")),
        (Some(_), Some(url)) if Url::parse(url).is_ok() && !url.contains('"') => Ok(()),
        (Some(_), _) => Err(FieldError::new("keyUrl", "the URL of the key is expected")),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{FieldError, Plan};

    fn plan(mut request: Value) -> Result<Plan, FieldError> {
        let url = json!(" HTTPS://ada:secret@Example.org/talk?token=1#top");
        request.as_object_mut().unwrap().entry("url").or_insert(url);
        Plan::of(&media_model::json::read(&request)?)
    }

    #[test]
    fn zero_selects_the_default_and_the_shown_url_has_no_secrets() {
        let plan = plan(json!({"width": 0, "height": 721, "maxDuration": 0})).unwrap();
        let format = plan.format;
        assert_eq!((format.width, format.height, format.video_kbps), (1_280, 720, 3_000));
        assert_eq!((format.key_frames_every, plan.max_duration.as_secs()), (60, 21_600));
        assert_eq!(plan.shown_url(), "https://example.org/talk");
    }

    #[test]
    fn a_wrong_field_is_named() {
        let to = json!({"location": "out"});
        for (request, field) in [
            (json!({"url": "file:///page.html"}), "url"),
            (json!({"url": "chrome://version"}), "url"),
            (json!({"width": 2_562}), "width"),
            (json!({"maxDuration": 60_000}), "maxDuration"),
            (json!({"cookies": {"a": "b; Domain=c"}}), "cookies.a"),
            (json!({"headers": {"a": "b\r\nc: d"}}), "headers.a"),
            (json!({"headers": {"Cookie": "a=b"}}), "headers.Cookie"),
            (json!({"push": ["https://example.org/live"]}), "push[0]"),
            (json!({"export": {"to": to, "name": "../a"}}), "export.name"),
            (json!({"export": {"to": to, "key": "0".repeat(32)}}), "export.key"),
            (
                json!({"export": {"to": to, "format": "hls", "key": "0".repeat(32)}}),
                "export.keyUrl",
            ),
        ] {
            assert_eq!(plan(request).err().unwrap().field, field);
        }
    }
}
