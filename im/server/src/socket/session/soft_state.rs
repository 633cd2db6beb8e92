//! Soft-state requests, which bypass the log: presence and live chat.

use std::{collections::BTreeSet, sync::Arc};

use cluster_http::{Error, Reach};
use im_core::{
    hub::{
        SUBSCRIPTIONS_MAX,
        presence::{PresenceError, PresenceSetting},
    },
    live_chat::{
        AccessProof, ChatMember, HostProof, LiveChatError, LiveChats, LivePosition, TokenRight,
    },
    requests,
    resume_buffer::ResumeBuffer,
    wire::{Codec, pb},
};
use proto::im::{id::UserId, live_chat::LiveChatId};
use state_streams::stream_details;
use tokio::time::Instant;

use super::{Body, ChatConnection, Guest, ServerBody};
use crate::{
    chat::Chat,
    review::{LiveMessage, ReviewKind},
};

impl ChatConnection {
    /// Tells the back end that an account's socket opened or closed.
    pub(super) fn note_presence(&self, is_online: bool) {
        if self.guest.is_none() {
            let owner = &self.resume_buffer.owner;
            self.chat.note_presence(&owner.user, &owner.device, is_online);
        }
    }

    /// Answers may come later, through the resume buffer.
    pub(super) fn serve_live(&self, rid: u32, body: Body) -> Result<Option<ServerBody>, Error> {
        let (now, session) = (Instant::now(), self.resume_buffer.id);
        match body {
            Body::LiveLeave(leave) => {
                let room = self.joined_room(&leave.room)?;
                self.chat.live(|live| live.handle_leave(now, session, &room));
                return Ok(Some(ServerBody::Done(pb::Done {})));
            }
            Body::LiveSend(send) => {
                let room = self.joined_room(&send.room)?;
                let message = pb::LiveMessage {
                    at: self.chat.shared.clock.now().0,
                    priority: send.priority,
                    host: self.chat.is_live_host(session, &room),
                    content: Some(requests::live_content(send.content)?),
                    ..pb::LiveMessage::default()
                };
                if self.chat.reviewer_of(ReviewKind::LiveMessage).is_some() {
                    self.chat.send_live_reviewed(
                        &self.resume_buffer,
                        rid,
                        LiveMessage { room, message },
                    )?;
                } else {
                    self.chat.live(|live| live.send(now, (session, rid), &room, message))?;
                }
            }
            Body::LiveLike(like) => {
                let name = live_room(&like.room)?;
                self.chat.live(|live| {
                    let room = live.resolve(session, name);
                    live.like(now, session, &room, like.count);
                });
            }
            Body::LiveGiftsGet(get) => self.answers.push(self.get_gifts(rid, &get)?),
            Body::LiveEnvelopeClaim(claim) => self.answers.push(self.claim_envelope(rid, claim)?),
            _ => return Err(Error::Unsupported("this request")),
        }
        Ok(None)
    }

    /// The live chat that this session has joined under a name.
    pub(super) fn joined_room(&self, name: &str) -> Result<LiveChatId, Error> {
        let name = live_room(name)?;
        Ok(self.chat.live(|live| live.resolve(self.resume_buffer.id, name)))
    }
}

/// Serves a presence request of a session's account.
pub(super) async fn serve_presence(
    chat: &Chat,
    session: &ResumeBuffer,
    body: Body,
) -> Result<ServerBody, Error> {
    let name = &session.owner.user;
    let refused = |error| match error {
        PresenceError::TextTooLong => Error::TooMany { what: "the bytes of the text", limit: 64 },
        PresenceError::Offline => {
            Error::field("status", "offline cannot be set; use STATUS_INVISIBLE to appear offline")
        }
        PresenceError::TooMany => {
            Error::TooMany { what: "subscriptions", limit: SUBSCRIPTIONS_MAX }
        }
    };
    match body {
        Body::PresenceSet(set) => {
            let status = set.status();
            let text = match (set.text, session.codec) {
                (Some(text), _) => text,
                // A client whose schema lacks presence sends an empty text like this.
                (None, Codec::Protobuf) => String::new(),
                (None, Codec::Json) => chat.hub(|hub| hub.presence_text(name)),
            };
            let setting = PresenceSetting { status, text };
            let now = Instant::now();
            chat.hub(|hub| hub.set_presence(now, name, setting)).map_err(refused)?;
        }
        Body::PresenceSubscribe(watch) => {
            let others = users(&chat.reach_of(name), &watch.users)?;
            if others.len() > SUBSCRIPTIONS_MAX {
                return Err(refused(PresenceError::TooMany));
            }

            let blockers = chat.blockers(name, &others).await?;
            let presences = chat.hub(|hub| hub.watch(name, &others, &blockers));
            return presences.map(ServerBody::Presences).map_err(refused);
        }
        Body::PresenceUnsubscribe(watch) => {
            let others = users(&Reach::Everything, &watch.users)?;
            chat.hub(|hub| hub.stop_watching(name, &others));
        }
        _ => return Err(Error::Unsupported("this request")),
    }
    Ok(ServerBody::Done(pb::Done {}))
}

/// Joins a live chat. The answer comes later, through the resume buffer.
pub(super) async fn join_live(
    chat: &Chat,
    session: &Arc<ResumeBuffer>,
    guest: Option<&Guest>,
    rid: u32,
    join: pb::LiveJoin,
) -> Result<(), Error> {
    let room = live_room(&join.room)?;
    let mut member = match guest {
        Some(guest) => guest.speaker_in(chat, &room)?,
        None => member_of_account(chat, &session.owner.user, &room, &join.token)?,
    };
    let is_viewer = member.guest && member.pass().is_some();
    // A host whose token has ended is a viewer like any other.
    if is_viewer && chat.shared.authenticator.verify(&join.token).is_ok() {
        member.host_proof = Some(HostProof(join.token.into()));
    }
    let room = chat.admit_viewer(&mut member, room).await?;
    check_chat_of_stream(chat, &room, &member).await?;

    let join = |live: &mut LiveChats| {
        let member = with_current_rights(chat, &room, member.clone())?;
        live.join(Instant::now(), (Arc::clone(session), rid), &room, member)
    };
    chat.join_current_chat(&room, join).await
}

/// Gives a guest who is in a live chat the rights of a newer token or pass. That sets how long the
/// session lasts, so it must set what the session may do too.
pub(super) async fn renew_live(chat: &Chat, session: u128, guest: &Guest) -> Result<(), Error> {
    if !chat.live(|live| live.has_joined(session)) {
        return Ok(());
    }

    let mut member = guest.speaker_in(chat, &guest.room)?;
    let room = chat.admit_viewer(&mut member, guest.room.clone()).await?;
    check_chat_of_stream(chat, &room, &member).await?;
    Ok(chat.live(|live| live.renew(session, &room, with_current_rights(chat, &room, member)?))?)
}

/// Call it under the lock of the live chats, so that a room that opens next, or a right that ends
/// next, finds this member.
fn with_current_rights(
    chat: &Chat,
    room: &LiveChatId,
    mut member: ChatMember,
) -> Result<ChatMember, LiveChatError> {
    let token = member.room_token.as_ref().map(|token| &*token.0);
    let right = token.map(|token| chat.right_in_live_chat(token));
    let is_absent = token.is_some_and(|token| chat.shared.authenticator.is_absent_guest(token));

    let lacks_token = member.proof == AccessProof::Nothing && chat.is_for_its_call(room);
    let is_off_air = member.pass().is_some_and(|pass| chat.is_off_air(pass));
    if lacks_token || is_off_air || right == Some(TokenRight::Ended) {
        return Err(LiveChatError::Closed);
    }

    member.may_send = right.map_or(member.may_send, |right| right == TokenRight::Write);
    member.absent_since = is_absent.then(LivePosition::default);
    Ok(member)
}

/// The chat of a stream is for those with a token for it, and only while its details give it one.
async fn check_chat_of_stream(
    chat: &Chat,
    room: &LiveChatId,
    member: &ChatMember,
) -> Result<(), Error> {
    let Some(stream) = stream_details::stream_of(room.as_str()) else { return Ok(()) };
    if member.proof == AccessProof::Nothing {
        return Err(LiveChatError::Closed.into());
    }

    let details =
        chat.shared.log.read(move |rows| stream_details::details(rows, stream.as_str())).await?;
    details.filter(|details| details.has_chat).map(drop).ok_or(Error::NotFound)
}

/// An account as a live chat member. A room token, if given, sets its permissions.
fn member_of_account(
    chat: &Chat,
    user: &UserId,
    room: &LiveChatId,
    token: &str,
) -> Result<ChatMember, Error> {
    let at = chat.shared.clock.now().0;
    let own = ChatMember { id: user.to_string(), may_send: true, at, ..ChatMember::default() };
    if token.is_empty() {
        chat.reach_of(user).require(room.as_str())?;
        return Ok(own);
    }
    let guest = Guest::of_room_token(chat, token)?;
    let ChatMember { proof, room_token, host_proof, may_send, .. } =
        guest.speaker_in(chat, room)?;
    let proof_expires_at_s = Some(guest.dates.expires_at_s);
    Ok(ChatMember { proof, room_token, host_proof, proof_expires_at_s, may_send, ..own })
}

fn users(reach: &Reach, names: &[String]) -> Result<BTreeSet<UserId>, Error> {
    names.iter().map(|name| requests::user(reach, "users", name)).collect()
}

/// A live chat may be named like a room of calls.
fn live_room(name: &str) -> Result<LiveChatId, Error> {
    LiveChatId::try_from(name).map_err(|_| Error::Malformed("room is not a name"))
}
