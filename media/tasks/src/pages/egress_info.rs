//! What a recording reports as an egress of LiveKit's API, and its webhooks.

use livekit_protocol as pb;
use media_model::{FaultKind, unit::Timestamp};
use proto::{egress::Container, time::LogTime};
use rooms_signal::livekit::egress_report::{self, EgressReport, FileReport, StreamReport};
use serde_json::Value;

use crate::pages::{PagePush, PageRecording, PageState, job::Row};

/// As the server API and webhooks report it.
pub(crate) fn info(row: &Row) -> pb::EgressInfo {
    let page = &row.page;
    let created_at = log_time(page.created_at);
    let started_at = page.started_at.map(log_time);
    let ended_at = page.ended_at.map(log_time);

    let file = row.asset.as_ref().map(|_| FileReport {
        name: row.egress.clone().unwrap_or_default(),
        location: page.asset.iter().map(|asset| format!("/v1/assets/{asset}")).collect(),
        bytes: page.bytes,
        duration: page.duration.duration(),
        started_at,
        ended_at,
    });
    let stream = |push: &PagePush| StreamReport {
        url: push.url.clone(),
        started_at,
        error: push.error.clone(),
    };

    pb::EgressInfo::from(EgressReport {
        id: page.id.clone(),
        room_name: None,
        room_sid: None,
        source_type: pb::EgressSourceType::Web,
        request: request(page, file.as_ref()),
        status: status(page, page.state),
        created_at,
        updated_at: ended_at.or(started_at).unwrap_or(created_at),
        ended_at,
        files: file.into_iter().collect(),
        streams: page.push.iter().map(stream).collect(),
        segments: None,
        images: None,
        error: page.fault.iter().map(|fault| fault.message.as_str()).collect(),
        details: String::new(),
    })
}

/// The webhook for an egress whose status differs from the one that was announced.
pub(crate) fn event(row: &Row) -> Option<(&'static str, Value)> {
    row.egress.as_ref()?;
    let now = status(&row.page, row.page.state);
    let name = match (row.announced, row.page.state) {
        (_, PageState::Done | PageState::Failed) => "egress_ended",
        (None, _) => "egress_started",
        (Some(before), PageState::Recording) if before != PageState::Paused => "egress_updated",
        (Some(before), _) if status(&row.page, before) != now => "egress_updated",
        (Some(_), _) => return None,
    };
    Some((name, egress_report::json(&info(row))?))
}

fn status(page: &PageRecording, state: PageState) -> pb::EgressStatus {
    let fault = page.fault.as_ref().map(|fault| fault.kind);
    match state {
        PageState::Ending => pb::EgressStatus::EgressEnding,
        PageState::Done => pb::EgressStatus::EgressComplete,
        PageState::Failed if fault == Some(FaultKind::Cancelled) => pb::EgressStatus::EgressAborted,
        PageState::Failed => pb::EgressStatus::EgressFailed,
        _ if page.started_at.is_some() => pb::EgressStatus::EgressActive,
        _ => pb::EgressStatus::EgressStarting,
    }
}

fn request(page: &PageRecording, file: Option<&FileReport>) -> pb::egress_info::Request {
    let file_output =
        file.map(|file| egress_report::file_output(file.name.clone(), Container::Mp4));
    let urls = page.push.iter().map(|push| push.url.clone()).collect();
    pb::egress_info::Request::Web(pb::WebEgressRequest {
        url: page.url.clone(),
        file_outputs: file_output.into_iter().collect(),
        stream_outputs: egress_report::stream_outputs(urls),
        ..pb::WebEgressRequest::default()
    })
}

const fn log_time(at: Timestamp) -> LogTime {
    LogTime(at.0)
}
