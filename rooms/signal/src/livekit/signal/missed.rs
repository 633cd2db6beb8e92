//! Responses that are kept for a client without a socket.

use std::collections::{BTreeMap, VecDeque};

use livekit_protocol as pb;
use pb::signal_response::Message as Response;
use proto::id::ParticipantSid;

use super::MISSED_MAX;
use crate::node_api::RosterEntry;

/// Events during a disconnection that a full update does not cover.
#[derive(Debug, Default)]
pub(super) struct MissedEvents {
    pub(super) responses: VecDeque<Response>,
    pub(super) departed: BTreeMap<ParticipantSid, RosterEntry>,
}

impl MissedEvents {
    /// Keeps what a client would wait for in vain; the rest is in the full update.
    pub(super) fn keep(&mut self, response: Response) {
        let awaited = matches!(
            response,
            Response::TrackPublished(_)
                | Response::TrackUnpublished(_)
                | Response::Mute(_)
                | Response::PublishDataTrackResponse(_)
                | Response::UnpublishDataTrackResponse(_)
                | Response::RequestResponse(_)
                | Response::StoreDataBlobResponse(_)
                | Response::GetDataBlobResponse(_)
                | Response::SubscriptionPermissionUpdate(_)
                | Response::SubscriptionResponse(_)
                | Response::SubscribedQualityUpdate(_)
                | Response::TrackSubscribed(_)
        );
        if !awaited {
            return;
        }
        if self.responses.len() >= MISSED_MAX {
            metrics::counter!("stoa_gateway_missed_dropped_total").increment(1);
            self.responses.pop_front();
        }
        self.responses.push_back(response);
    }
}
