//! Tells the sockets of a conversation's members about its call.

use cluster_log::Update;
use im_core::wire::pb;
use state_chat::chat_invitations::{
    ChatInvitations,
    calls::{Call, Outcome},
};

use crate::Chat;

impl Chat {
    pub(crate) fn push_calls(&self, update: Update<ChatInvitations>) {
        // After a gap all sockets are closed, and their clients ask what rings.
        let Update::Events { events, .. } = update else { return };
        for event in events {
            let call = event.call;
            self.hub(|hub| hub.notify_call(&call.conversation, to_wire(&call), &call.ringing));
        }
    }
}

/// A call as a user sees it for whom it does not ring.
pub(crate) fn to_wire(call: &Call) -> pb::ChatCall {
    let state = match (call.outcome, call.answered_at) {
        (None, None) => pb::ChatCallState::Calling,
        (None, Some(_)) => pb::ChatCallState::Answered,
        (Some(Outcome::Missed), _) => pb::ChatCallState::Missed,
        (Some(Outcome::Declined), _) => pb::ChatCallState::Declined,
        (Some(Outcome::Ended), _) => pb::ChatCallState::Ended,
    };
    pb::ChatCall {
        conversation: call.conversation.to_string(),
        seq: call.seq.0,
        caller: call.caller.to_string(),
        video: call.is_video,
        state: state.into(),
        ringing: false,
    }
}
