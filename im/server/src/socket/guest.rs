//! Guest access with a room token or a viewer's chat token.
//!
//! Guests have no account and may use only the live chat named after the room.

use std::{fmt::Display, sync::Arc};

use cluster_http::{Error, Provenance, has_claim};
use im_core::{
    live_chat::{AccessProof, ChatMember, HostProof, RoomToken},
    resume_buffer::{Owner, ResumeBuffer},
    wire::Codec,
};
use platform_auth::{Claims, WATCHES_CLAIM};
use proto::{
    error::{ErrorCode, NodeError},
    im::{LiveChatId, id::DeviceId},
    room::command::TokenDates,
};

use crate::chat::Chat;

/// What stands in the place of an account; nothing that needs an account is done with it.
const PLACEHOLDER_USER: &str = "guest";
/// Longest name, in characters.
const NAME_CHARS_MAX: usize = 64;

/// A client with a room token or a viewer's chat token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Guest {
    pub(super) room: LiveChatId,
    pub(super) speaker: ChatMember,
    pub(super) dates: TokenDates,
    pub(super) provenance: Provenance,
}

impl Guest {
    /// The guest that connects with a room token; `None` for other kinds of token. One that is
    /// also for chat connects as its account.
    pub(super) fn read(chat: &Chat, token: &str) -> Option<Result<Self, Error>> {
        let claims = chat.shared.keys.verify(token, chat.now_s()).ok()?;
        let is_for_chat = has_claim(&claims, "im") || has_claim(&claims, "imAdmin");
        let is_guest = !is_for_chat && is_for_call(&claims) && chat.config.live_in_calls;
        is_guest.then(|| Self::of_claims(chat, token, claims))
    }

    /// The guest of a token that can only be meant as a room token, whatever else it grants.
    pub(super) fn of_room_token(chat: &Chat, token: &str) -> Result<Self, Error> {
        // The codes of `AuthError` would tell a client that the token of its session has ended.
        let refusal = |cause: &dyn Display| {
            let message = format!("the room token is not accepted: {cause}");
            Error::Refused(NodeError::new(ErrorCode::GrantMissing, message))
        };
        let claims =
            chat.shared.keys.verify(token, chat.now_s()).map_err(|error| refusal(&error))?;

        if !is_for_call(&claims) {
            return Err(Error::GrantMissing("roomJoin"));
        }
        if !chat.config.live_in_calls {
            return Err(refusal(&"chat.live_in_calls_disabled is set"));
        }
        Self::of_claims(chat, token, claims)
    }

    fn of_claims(chat: &Chat, token: &str, claims: Claims) -> Result<Self, Error> {
        chat.shared.authenticator.check_not_revoked(&claims)?;

        let room = claims.grant.room.as_ref().map(|room| LiveChatId::try_from(room.as_str()));
        let dates = claims.dates();
        let provenance = chat.shared.authenticator.provenance(&claims);
        let pass = (!claims.grant.room_join).then(|| chat.proof_of_pass(&claims));
        let room_token = claims.grant.room_join.then(|| RoomToken(Arc::new(claims.clone())));
        match (room, claims.identity) {
            (None, _) => Err(Error::RoomMissing),
            (Some(Err(_)), _) => Err(Error::Malformed("room is not a name")),
            (_, None) => Err(Error::IdentityMissing),
            (Some(Ok(room)), Some(identity)) => Ok(Self {
                room,
                speaker: ChatMember {
                    id: identity.to_string(),
                    // A stream viewer remains a viewer when removed from the call.
                    proof: pass.unwrap_or(AccessProof::Token(identity)),
                    name: claims.grant.name.chars().take(NAME_CHARS_MAX).collect(),
                    guest: true,
                    host_proof: room_token.is_some().then(|| HostProof(token.into())),
                    room_token,
                    proof_expires_at_s: None,
                    absent_since: None,
                    may_send: claims.grant.permission.can_publish_data,
                    at: 0,
                },
                dates,
                provenance,
            }),
        }
    }

    /// The guest as a member of a live chat from now on. A token that is revoked for a call is
    /// revoked for its chat too.
    pub(super) fn speaker_in(&self, chat: &Chat, room: &LiveChatId) -> Result<ChatMember, Error> {
        if self.room != *room {
            return Err(Error::WrongRoom);
        }

        let mut member = ChatMember { at: chat.shared.clock.now().0, ..self.speaker.clone() };
        if let Some(RoomToken(claims)) = &member.room_token {
            member.may_send =
                chat.shared.authenticator.current_permission(claims)?.can_publish_data;

            // A host may have renamed them since the token was signed.
            let state = chat.shared.log.state();
            let bearer = claims.grant.room.as_ref().zip(claims.identity.as_ref());
            if let Some(who) = bearer.and_then(|(room, who)| state.meeting(room).session(who)) {
                member.name = who.name.chars().take(NAME_CHARS_MAX).collect();
            }
        }
        Ok(member)
    }

    /// Creates the guest's buffer. Guests cannot resume: live chat frames are not retained.
    pub(super) fn resume_buffer(chat: &Chat, codec: Codec) -> Result<Arc<ResumeBuffer>, Error> {
        let user = PLACEHOLDER_USER.parse().map_err(|_| Error::Internal)?;
        let device = DeviceId::try_from(PLACEHOLDER_USER).map_err(|_| Error::Internal)?;
        let owner = Owner { user, device, login: None, epoch: None };
        let id = u128::from_be_bytes(chat.mint.bytes());
        Ok(Arc::new(ResumeBuffer::new(id, owner, codec)))
    }

    /// Whether a newer token is of the same identity in the same call.
    pub(super) fn is(&self, other: &Self) -> bool {
        self.room == other.room && self.speaker.id == other.speaker.id
    }
}

/// Whether a token is that of a participant or of a viewer.
fn is_for_call(claims: &Claims) -> bool {
    claims.grant.room_join || has_claim(claims, WATCHES_CLAIM)
}
