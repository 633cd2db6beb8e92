//! A member's requests about the gifts and red envelopes of a live chat.

use cluster_http::{Error, Reach};
use im_core::{live_chat::ChatMember, wire::pb};
use proto::{
    error::{ErrorCode, NodeError},
    im::LiveChatId,
};
use state_chat::envelopes::EnvelopeId;

use super::{
    ChatConnection, ServerBody,
    node_request::{ResponseFuture, response},
};
use crate::gifts::person;

impl ChatConnection {
    pub(super) fn get_gifts(
        &self,
        rid: u32,
        get: &pb::LiveGiftsGet,
    ) -> Result<ResponseFuture, Error> {
        let (room, member) = self.membership(&get.room)?;
        let chat = self.chat.clone();
        Ok(Box::pin(async move {
            let gifts = chat.gifts_for(room, &member).await;
            (rid, response(gifts.map(ServerBody::LiveGifts)))
        }))
    }

    pub(super) fn claim_envelope(
        &self,
        rid: u32,
        claim: pb::LiveEnvelopeClaim,
    ) -> Result<ResponseFuture, Error> {
        let (room, member) = self.membership(&claim.room)?;
        // Anybody can get any number of passes, each with an identity of its own.
        if member.guest && member.pass().is_some() {
            let message = "a viewer needs an account to claim a red envelope";
            return Err(NodeError::new(ErrorCode::ChatNotPermitted, message).into());
        }

        let id = EnvelopeId { room, name: claim.envelope };
        let claimer = person(&Reach::Everything, "who", &member.id, member.guest)?;
        let chat = self.chat.clone();
        Ok(Box::pin(async move {
            let share = match member.pass() {
                Some(pass) => chat.claim_envelope_as_viewer(id, claimer, pass.clone()).await,
                None => chat.claim_envelope(id, claimer).await,
            };
            (rid, response(share.map(ServerBody::RedEnvelopeShare)))
        }))
    }

    /// The live chat that this session has joined under a name, and as whom.
    fn membership(&self, name: &str) -> Result<(LiveChatId, ChatMember), Error> {
        let room = self.joined_room(name)?;
        let member = self.chat.live(|live| live.member(self.resume_buffer.id, &room).cloned());
        let member = member.ok_or(Error::LiveNotJoined)?;
        if let Some(token) = &member.room_token {
            self.chat.shared.authenticator.check_attendance(&token.0)?;
        }
        Ok((room, member))
    }
}
