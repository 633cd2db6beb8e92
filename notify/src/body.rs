//! Webhook payloads for recording files.

use livekit_protocol as pb;
use proto::{
    egress::File,
    id::{EgressId, RoomName, StreamName},
    time::LogTime,
};
use serde::Serialize;
use serde_json::Value;

use super::WebhookKind;
use crate::livekit::egress;

/// A file that was made of a live stream, or could not be.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RecordingInfo {
    /// The stream; `None` if unknown.
    pub stream: Option<StreamName>,
    /// The egress that was recorded.
    #[serde(rename = "bypass")]
    pub mix: Option<EgressId>,
    /// The room that was mixed.
    pub room: Option<RoomName>,
    /// What the file is called; empty if there is none.
    pub name: String,
    /// Its length in bytes.
    pub bytes: u64,
    /// When it began, in milliseconds since 1970.
    pub began_at: LogTime,
    /// Its length in milliseconds.
    pub lasts_ms: u32,
    /// Where it is: a path of the node's API, or a URL in the object store.
    pub location: String,
    /// Why nothing can be written.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
}

impl RecordingInfo {
    /// The queue key, which keeps the events of one stream in order.
    pub(super) fn queue(&self) -> RoomName {
        let stream = || self.stream.as_ref().map(|stream| stream.as_str().into());
        self.room.clone().or_else(stream).unwrap_or_else(|| "".into())
    }

    /// The event, with LiveKit's egress info if it belongs to an egress.
    pub(super) fn event(&self, kind: WebhookKind) -> pb::WebhookEvent {
        let file = || {
            egress::file_info(&File {
                name: self.name.clone(),
                bytes: self.bytes,
                began_at: self.began_at,
                duration_ms: self.lasts_ms,
                location: self.location.clone(),
                is_uploading: false,
            })
        };
        let egress = |mix: &EgressId| pb::EgressInfo {
            egress_id: mix.to_string(),
            room_name: self.room.as_ref().map(ToString::to_string).unwrap_or_default(),
            status: pb::EgressStatus::EgressActive.into(),
            file_results: (!self.name.is_empty()).then(file).into_iter().collect(),
            error: self.fault.clone().unwrap_or_default(),
            ..pb::EgressInfo::default()
        };
        pb::WebhookEvent { egress_info: self.mix.as_ref().map(egress), ..kind.new_event() }
    }

    pub(super) fn extension(&self) -> Option<(&'static str, Value)> {
        Some(("recording", serde_json::to_value(self).ok()?))
    }
}
