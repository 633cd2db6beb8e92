//! The viewers of streams in live chats. A pass admits while its broadcast is on air and its viewer
//! is not banned from the stream, and those who have joined with it leave when that ends.

use cluster_http::Error;
use cluster_log::Update;
use im_core::live_chat::{AccessProof, ChatMember, ViewerPass};
use platform_auth::{
    AuthError, Claims,
    viewing::{self, Viewing},
};
use proto::{egress::Egress, error::ErrorCode, id::RoomName, im::LiveChatId};
use state_machine::egress::Egresses;
use state_streams::{
    stream_bans::{self, StreamBans},
    stream_details,
};
use tokio::time::Instant;

use crate::chat::Chat;

impl Chat {
    /// The proof of a token that is a pass. [`Self::admit_viewer`] completes it.
    pub(crate) fn proof_of_pass(&self, claims: &Claims) -> AccessProof {
        AccessProof::ViewerToken(Box::new(ViewerPass {
            identity: claims.identity.clone(),
            viewing: Viewing::of(&self.shared.keys, claims),
            broadcast: viewing::broadcast_of(claims),
            ..ViewerPass::default()
        }))
    }

    /// Returns the live chat that a member means by `name`. If it is a viewer, this checks its pass
    /// and limits it to what is written on air.
    pub(crate) async fn admit_viewer(
        &self,
        member: &mut ChatMember,
        name: LiveChatId,
    ) -> Result<LiveChatId, Error> {
        let AccessProof::ViewerToken(pass) = &mut member.proof else { return Ok(name) };

        let mut room = name;
        if let Some(Viewing { stream, chat, access }) = pass.viewing.clone() {
            let is_for_call = pass.broadcast.is_some();
            let is_banned = self
                .shared
                .log
                .read(move |rows| stream_bans::is_pass_banned(rows, &stream, &access, is_for_call));
            if is_banned.await? {
                return Err(ErrorCode::StreamDenied.into());
            }
            if chat.as_str() != room.as_str() {
                let chat = LiveChatId::try_from(chat.as_str()).map_err(|_| Error::NotFound)?;
                pass.alias = Some(std::mem::replace(&mut room, chat));
            }
        }

        let is_of_call = stream_details::stream_of(room.as_str()).is_none();
        if is_of_call || pass.broadcast.is_some() {
            // A pass of an earlier release names no broadcast, and is good for the present one.
            let is_meant = |egress: &&Egress| {
                egress.is_on_air() && pass.broadcast.as_ref().is_none_or(|id| *id == egress.id)
            };
            let state = self.shared.log.state();
            let call = RoomName::from(room.as_str());
            let egress = state.egresses.of_room(&call).rfind(is_meant).ok_or(AuthError::OffAir)?;
            pass.broadcast = Some(egress.id.clone());
            pass.on_air_at = Some(egress.created_at.0);
        }
        Ok(room)
    }

    /// Whether the broadcast of a pass has ended.
    pub(crate) fn is_off_air(&self, pass: &ViewerPass) -> bool {
        pass.broadcast.as_ref().is_some_and(|id| {
            !self.shared.log.state().egresses.egress(id).is_some_and(Egress::is_on_air)
        })
    }

    /// Removes the viewers of the broadcasts that have ended.
    pub(crate) fn follow_broadcasts(&self, update: Update<Egresses>) {
        match update {
            Update::Events { events, .. } => {
                let egresses = events.iter().map(|event| &event.egress);
                for egress in egresses.filter(|egress| egress.is_broadcast() && !egress.runs()) {
                    self.end_passes(&egress.room, |pass| {
                        pass.broadcast.as_ref() == Some(&egress.id)
                    });
                    // Invited viewers who have not joined hold tokens for the room.
                    let right_of = |token: &Claims| Some(self.right_in_live_chat(token));
                    self.live(|live| live.follow_rights(Instant::now(), &egress.room, right_of));
                }
            }
            Update::Gap => {
                self.live(|live| live.end_passes(Instant::now(), None, |it| self.is_off_air(it)));
            }
            Update::Done(never, _) => match never {},
        }
    }

    /// Removes the viewers who were banned from their stream, and those of a call's banned stream.
    pub(crate) fn follow_stream_bans(&self, update: Update<StreamBans>) {
        match update {
            Update::Events { events, .. } => {
                for event in events {
                    if let stream_bans::StreamBanEvent::Banned(ban) = event {
                        self.end_banned_passes(&ban);
                    }
                }
            }
            // Bans may have been missed. Those whom none names can join again.
            Update::Gap => self.live(|live| live.end_passes(Instant::now(), None, |_| true)),
            Update::Done(never, _) => match never {},
        }
    }

    fn end_banned_passes(&self, ban: &stream_bans::Target) {
        let state = self.shared.log.state();
        let is_meant = |egress: &&Egress| egress.is_on_air() && egress.stream == ban.stream;
        let call = state.egresses.egresses().find(is_meant).map(|egress| egress.room.clone());

        let is_banned = |pass: &ViewerPass| {
            let is_for_all = ban.viewer.is_none() && pass.broadcast.is_some();
            pass.viewing.as_ref().is_some_and(|Viewing { stream, access, .. }| {
                ban.names(stream, access) || (is_for_all && *stream == ban.stream)
            })
        };
        for room in call.into_iter().chain([stream_details::room_of(&ban.stream)]) {
            self.end_passes(&room, is_banned);
        }
    }

    fn end_passes(&self, room: &RoomName, has_ended: impl Fn(&ViewerPass) -> bool) {
        if let Ok(room) = LiveChatId::try_from(room.as_str()) {
            self.live(|live| live.end_passes(Instant::now(), Some(&room), has_ended));
        }
    }
}
