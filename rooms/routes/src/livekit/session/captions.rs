//! Review of an agent's final captions. They cannot wait: each is forwarded at once, and a
//! correction follows if the back end rewrites or refuses it.

use std::sync::Arc;

use proto::{
    id::{Identity, ParticipantSid},
    media::Delivery,
};
use rooms_signal::{
    livekit::captions::{CaptionReviewer, FinalCaption},
    node_api::{ControlLoopRequest, Requests, SessionMessage},
};

use super::Session;

/// A caption to review, and who got it.
pub(super) struct CaptionReview {
    original: FinalCaption,
    reviewer: Arc<dyn CaptionReviewer>,
    requests: Requests,
    session: ParticipantSid,
    to: Vec<Identity>,
    to_sids: Vec<ParticipantSid>,
}

impl Session {
    /// The reviews that a message to the node calls for.
    pub(super) fn final_captions(&mut self, message: &SessionMessage) -> Vec<CaptionReview> {
        let Some(reader) = &mut self.captions else { return Vec::new() };
        let SessionMessage::Data { to, to_sids, payload, .. } = message else { return Vec::new() };
        let reviewer = &self.shared.links.captions;
        if !reviewer.reviews_captions() {
            return Vec::new();
        }
        let review = |original| CaptionReview {
            original,
            reviewer: Arc::clone(reviewer),
            requests: self.shared.requests.clone(),
            session: self.registered.sid.clone(),
            to: to.clone(),
            to_sids: to_sids.clone(),
        };
        let (room, _) = self.signal.room_and_identity();
        reader.read(room, payload).into_iter().map(review).collect()
    }
}

impl CaptionReview {
    /// Asks, and sends the correction. A refused caption becomes empty.
    pub(super) async fn run(self) {
        let Self { original, reviewer, requests, session, to, to_sids } = self;
        let mut caption = original.caption.clone();
        let verdict = reviewer.review(&mut caption).await;
        let text = verdict.map(|()| caption.text).unwrap_or_default();
        if text == original.caption.text {
            return;
        }
        for payload in original.correction(text) {
            let (delivery, to, to_sids) = (Delivery::Reliable, to.clone(), to_sids.clone());
            let message = SessionMessage::Data { delivery, to, to_sids, payload };
            // The node may be stopping.
            let _ = requests
                .send(ControlLoopRequest::Session { session: session.clone(), message })
                .await;
        }
    }
}
