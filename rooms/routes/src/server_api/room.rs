//! Twirp `RoomService` methods.

use std::collections::BTreeSet;

use bytes::Bytes;
use cluster_http::{
    Error, LowerRole,
    twirp::{Call, Outcome, Shape, TwirpError, identity, room_name, track_sid},
};
use livekit_protocol as pb;
use platform_auth::invite_link::came_by_link;
use prost::Message as _;
use proto::{
    error::ErrorCode,
    id::{Identity, ParticipantSid, RoomName},
    room::{
        Participant, Reject,
        command::{ParticipantAction, RoomAction},
    },
};
use rooms_signal::{
    livekit::{convert, unknown_enums},
    node_api::{AdminAnswer, AdminCall, NodeError},
};
use state_calls::admissions::{AdmissionAction, AdmissionCommand, Admissions};

use super::{Rpc, deduplicate::RecentNonces};
use crate::{api::changes::shown_room, livekit::agents::dispatch};

/// Larger times since 1970 are milliseconds by mistake: this is the year 5138.
const SECONDS_MAX: i64 = 100_000_000_000;

/// Most rooms asked for by name, participants or tracks named in one call.
const NAMES_MAX: usize = 10_000;

/// The attribute in which the call page keeps a raised hand.
const HAND_ATTRIBUTE: &str = "stoa.hand";

impl Rpc<'_> {
    /// Reads the body for the call's method, and does it.
    pub(super) async fn call_room(&self, nonces: &RecentNonces) -> Outcome {
        let Call { method, form, body, .. } = *self.call;
        match method {
            "CreateRoom" => self.create_room(form.read(body)?).await,
            "ListRooms" => self.list_rooms(form.read(body)?).await,
            "DeleteRoom" => self.delete_room(form.read(body)?).await,
            "ListParticipants" => self.list_participants(form.read(body)?).await,
            "GetParticipant" => self.participant(form.read(body)?).await,
            "RemoveParticipant" => self.remove_participant(form.read(body)?).await,
            "MutePublishedTrack" => self.mute_published_track(form.read(body)?).await,
            "UpdateParticipant" => self.update_participant(form.read(body)?).await,
            "UpdateSubscriptions" => self.update_subscriptions(form.read(body)?).await,
            "SendData" => self.send_data(form.read(body)?, nonces).await,
            "UpdateRoomMetadata" => self.update_room_metadata(form.read(body)?).await,
            "MoveParticipant" => self.move_participant(form.read(body)?).await,
            "ForwardParticipant" => self.forward_participant(form.read(body)?).await,
            "PerformRpc" => self.perform_rpc(form.read(body)?).await,
            _ => Err(TwirpError::bad_route("there is no such method")),
        }
    }

    async fn create_room(&self, request: pb::CreateRoomRequest) -> Outcome {
        self.caller.require_room_create()?;
        let room = room_name(&request.name)?;
        self.caller.require_reach(&room)?;
        let shared = self.shared;
        let auto_egress = match &request.egress {
            Some(wanted) => Some(shared.links.egresses.check(&self.caller, &room, wanted).await?),
            None => None,
        };
        let settings = convert::room_settings(&request, &shared.config.rooms.get().defaults);

        let agents = dispatch::specs("agents", request.agents)?;
        let room = shared.open_room(&room, dispatch::opening(settings), agents).await?;
        // A command of its own, because the room stays open if its egress is refused.
        if let Some(auto) = auto_egress {
            shared
                .links
                .egresses
                .start(&shared.authenticator.provenance(&self.caller), auto)
                .await?;
        }
        self.form.write_as(Shape::Room, &convert::room(&room))
    }

    async fn list_rooms(&self, request: pb::ListRoomsRequest) -> Outcome {
        self.caller.require_room_list()?;
        within(request.names.len(), "names")?;
        let names = request.names.iter().map(|name| room_name(name));
        let mut names = names.collect::<Result<Vec<_>, _>>()?;
        names.iter().try_for_each(|room| self.caller.require_reach(room))?;
        if names.is_empty() {
            names.extend(self.caller.participant_room().cloned());
        }
        if let Some(own) = self.caller.application.as_ref().filter(|_| names.is_empty()) {
            names = self.shared.log.state().rooms_of(own).cloned().collect();
            // No names would ask for all rooms.
            if names.is_empty() {
                return self.form.write_as(Shape::Rooms, &pb::ListRoomsResponse::default());
            }
        }
        match self.ask(AdminCall::ListRooms { names }).await? {
            AdminAnswer::Rooms(rooms) => {
                let rooms = rooms.iter().map(convert::room).collect();
                self.form.write_as(Shape::Rooms, &pb::ListRoomsResponse { rooms })
            }
            other => unexpected(&other),
        }
    }

    async fn delete_room(&self, request: pb::DeleteRoomRequest) -> Outcome {
        self.caller.require_room_create()?;
        let room = room_name(&request.room)?;
        self.caller.require_reach(&room)?;

        let shared = self.shared;
        match shared.change_room(&room, vec![RoomAction::Close]).await {
            Ok(_) => {}
            Err(error) if error.code == ErrorCode::RoomNotFound && self.has_admission(&room) => {
                let command = AdmissionCommand { room, action: AdmissionAction::EndMeeting };
                shared.submit::<Admissions>(&command).await?;
            }
            Err(error) => return Err(error.into()),
        }
        self.form.write(&pb::DeleteRoomResponse {})
    }

    /// Whether a room that has closed may still admit its last guests, or guard a chat.
    fn has_admission(&self, room: &RoomName) -> bool {
        self.shared.log.state().admissions.of(room).is_some_and(|own| own.room == *room)
    }

    async fn list_participants(&self, request: pb::ListParticipantsRequest) -> Outcome {
        let room = self.administered(&request.room)?;
        match self.ask(AdminCall::ListParticipants { room }).await? {
            AdminAnswer::Participants(participants) => {
                let participants = participants.iter().map(info).collect();
                let response = pb::ListParticipantsResponse { participants };
                self.form.write_as(Shape::Participants, &response)
            }
            other => unexpected(&other),
        }
    }

    async fn participant(&self, request: pb::RoomParticipantIdentity) -> Outcome {
        let room = self.administered(&request.room)?;
        let identity = identity(&request.identity)?;
        match self.ask(AdminCall::Participant { room, identity }).await? {
            AdminAnswer::Participant(found) => {
                self.form.write_as(Shape::Participant, &info(&found))
            }
            other => unexpected(&other),
        }
    }

    async fn remove_participant(&self, request: pb::RoomParticipantIdentity) -> Outcome {
        let room = self.administered(&request.room)?;
        let identity = identity(&request.identity)?;
        self.shared.authenticator.check_outranks(&self.caller, &identity)?;
        let revoke_before_s = match request.revoke_token_ts {
            0 => None,
            seconds @ 1..=SECONDS_MAX => u64::try_from(seconds).ok(),
            _ => {
                return Err(TwirpError::invalid("revoke_token_ts is a time in seconds since 1970"));
            }
        };
        // Nothing lifts a revocation, so one that reaches ahead would outlast its author's rights.
        let is_limited = came_by_link(&self.caller) || LowerRole::is_of(self.parts);
        let latest_s = if is_limited { self.shared.clock.now().as_secs() + 1 } else { u64::MAX };
        let revoke_before_s = revoke_before_s.map(|before_s| before_s.min(latest_s));

        let call = AdminCall::RemoveParticipant { room, identity, revoke_before_s };
        self.done(call, &pb::RemoveParticipantResponse {}).await
    }

    async fn mute_published_track(&self, request: pb::MuteRoomTrackRequest) -> Outcome {
        let room = self.administered(&request.room)?;
        let identity = identity(&request.identity)?;
        let track = track_sid(&request.track_sid)?;
        let muted = request.muted;
        if !muted && !self.shared.config.rooms.get().enable_remote_unmute {
            let message = "remote unmute not enabled";
            return Err(NodeError::new(ErrorCode::RemoteUnmuteDisabled, message).into());
        }
        match self.ask(AdminCall::MuteTrack { room, identity, track, muted }).await? {
            AdminAnswer::Track(track) => {
                let track = Some(unknown_enums::track(convert::track_info(&track)));
                self.form.write_as(Shape::Muted, &pb::MuteRoomTrackResponse { track })
            }
            other => unexpected(&other),
        }
    }

    async fn update_participant(&self, request: pb::UpdateParticipantRequest) -> Outcome {
        let room = self.administered(&request.room)?;
        let identity = identity(&request.identity)?;
        let permission = request.permission.as_ref().map(convert::permission_from);
        // A co-host lowers the hands of hosts too.
        let is_only_hand = permission.is_none()
            && request.name.is_empty()
            && request.metadata.is_empty()
            && request.attributes.keys().all(|key| key == HAND_ATTRIBUTE);
        if !is_only_hand {
            self.shared.authenticator.check_outranks(&self.caller, &identity)?;
        }
        if identity.is_verified() && !request.name.is_empty() {
            let message = "name: this is an account's verified name; leave the field out";
            return Err(NodeError::new(ErrorCode::NotPermitted, message).into());
        }
        // The other hosts could not remove somebody whom they cannot see.
        let hides = permission.as_ref().is_some_and(|new| new.hidden || new.recorder);
        if hides && came_by_link(&self.caller) {
            let message =
                "only a token of the back end may make a participant hidden or a recorder";
            return Err(NodeError::new(ErrorCode::GrantMissing, message).into());
        }

        let written = request.attributes.into_iter().collect();
        let attributes = self.shared.links.attributes.writable(&room, &identity, written).await?;
        let given = |text: String| (!text.is_empty()).then_some(text);
        let name = given(request.name);
        let metadata = given(request.metadata);
        let mut actions =
            vec![ParticipantAction::Update { name, metadata, attributes, by_self: false }];
        actions
            .extend(permission.map(|permission| ParticipantAction::SetPermission { permission }));

        let state = self.shared.change_participant(&room, &identity, actions).await?;
        let updated = state.rooms.participant(&room, &identity);
        let updated =
            updated.ok_or_else(|| NodeError::from(Reject::ParticipantNotFound { identity }))?;
        self.form.write_as(Shape::Participant, &info(updated))
    }

    async fn update_subscriptions(&self, request: pb::UpdateSubscriptionsRequest) -> Outcome {
        let room = self.administered(&request.room)?;
        let identity = identity(&request.identity)?;
        self.shared.authenticator.check_outranks(&self.caller, &identity)?;
        let named = request.participant_tracks.iter().flat_map(|of| &of.track_sids);
        let tracks = request.track_sids.iter().chain(named).map(|sid| track_sid(sid));
        let tracks = tracks.collect::<Result<BTreeSet<_>, _>>()?;
        within(tracks.len(), "track_sids")?;
        let action = ParticipantAction::SetSubscribed { tracks, subscribed: request.subscribe };
        self.shared.change_participant(&room, &identity, vec![action]).await?;
        self.form.write(&pb::UpdateSubscriptionsResponse {})
    }

    async fn send_data(&self, request: pb::SendDataRequest, nonces: &RecentNonces) -> Outcome {
        let room = self.administered(&request.room)?;
        let limit = self.shared.limits.data_bytes_max;
        if request.data.len() > limit {
            return Err(Error::TooLarge { limit }.into());
        }
        let names = request.destination_identities.len() + destination_sids(&request).len();
        within(names, "destinations")?;
        let nonce = request.nonce.clone();
        if !nonces.claim(&room, &nonce) {
            return self.form.write(&pb::SendDataResponse {});
        }
        let call = data_call(room.clone(), request);
        let outcome = self.done(call, &pb::SendDataResponse {}).await;
        if outcome.is_err() {
            nonces.release(&room, &nonce);
        }
        outcome
    }

    async fn update_room_metadata(&self, request: pb::UpdateRoomMetadataRequest) -> Outcome {
        let room = self.administered(&request.room)?;
        let action = RoomAction::SetMetadata { metadata: request.metadata };
        let state = self.shared.change_room(&room, vec![action]).await?;
        self.form.write_as(Shape::Room, &convert::room(&shown_room(&state, &room)?))
    }

    async fn move_participant(&self, request: pb::MoveParticipantRequest) -> Outcome {
        let room = self.administered(&request.room)?;
        let identity = identity(&request.identity)?;
        let destination = self.destination(&room, &request.destination_room)?;
        let call = AdminCall::MoveParticipant { room, identity, destination };
        self.done(call, &pb::MoveParticipantResponse {}).await
    }

    async fn forward_participant(&self, request: pb::ForwardParticipantRequest) -> Outcome {
        let room = self.administered(&request.room)?;
        let identity = identity(&request.identity)?;
        let destination = self.destination(&room, &request.destination_room)?;
        let call = AdminCall::ForwardParticipant { room, identity, destination };
        self.done(call, &pb::ForwardParticipantResponse {}).await
    }

    /// The room that a participant of `source` is to go to, if the token is good for it.
    fn destination(&self, source: &RoomName, room: &str) -> Result<RoomName, TwirpError> {
        let destination = room_name(room)?;
        self.caller.require_destination(&destination)?;
        if *source == destination {
            return Err(TwirpError::invalid("destination_room is the room itself"));
        }
        Ok(destination)
    }

    async fn ask(&self, call: AdminCall) -> Result<AdminAnswer, TwirpError> {
        self.shared.await_subject(&call).await;
        Ok(self.shared.rooms.call(call).await?)
    }

    /// Makes a call that is answered by nothing but being done.
    async fn done<M: prost::Message + serde::Serialize>(
        &self,
        call: AdminCall,
        reply: &M,
    ) -> Outcome {
        match self.ask(call).await? {
            AdminAnswer::Done => self.form.write(reply),
            other => unexpected(&other),
        }
    }
}

fn info(participant: &Participant) -> pb::ParticipantInfo {
    unknown_enums::participant(convert::participant_info(participant))
}

/// A back end's data packet as clients receive it: without a sender.
fn data_call(room: RoomName, request: pb::SendDataRequest) -> AdminCall {
    let delivery = convert::delivery(request.kind);
    let sids = destination_sids(&request).to_vec();
    let to_sids = sids.iter().map(|sid| ParticipantSid::from(sid.as_str())).collect();
    let identities = request.destination_identities;
    let to = identities.iter().map(|identity| Identity::from(identity.as_str())).collect();
    #[expect(deprecated, reason = "clients below protocol 17 read the deprecated fields")]
    let user = pb::UserPacket {
        payload: request.data,
        topic: request.topic,
        destination_sids: sids,
        destination_identities: identities.clone(),
        nonce: request.nonce,
        ..pb::UserPacket::default()
    };
    #[expect(deprecated, reason = "clients below protocol 17 read the deprecated fields")]
    let packet = pb::DataPacket {
        kind: convert::data_kind(delivery).into(),
        destination_identities: identities,
        value: Some(pb::data_packet::Value::User(user)),
        ..pb::DataPacket::default()
    };
    let payload = Bytes::from(packet.encode_to_vec());
    AdminCall::SendData { room, delivery, to, to_sids, payload }
}

#[expect(deprecated, reason = "back ends still address sessions by sid")]
fn destination_sids(request: &pb::SendDataRequest) -> &[String] {
    &request.destination_sids
}

fn within(count: usize, what: &str) -> Result<(), TwirpError> {
    if count > NAMES_MAX {
        return Err(TwirpError::invalid(&format!("{what}: at most {NAMES_MAX} are allowed")));
    }
    Ok(())
}

/// The node answered something else than was asked.
fn unexpected(answer: &AdminAnswer) -> Outcome {
    // No finding: only a bug can cause it, and the request fails.
    tracing::error!(?answer, "internal: unexpected response type");
    Err(TwirpError::internal())
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::{AdminCall, RoomName, data_call, pb};

    #[test]
    fn a_data_call_carries_a_user_packet_from_nobody() {
        let request = pb::SendDataRequest {
            room: "a".to_owned(),
            data: b"hi".to_vec(),
            topic: Some("t".to_owned()),
            ..pb::SendDataRequest::default()
        };
        let call = data_call(RoomName::from("a"), request);
        let AdminCall::SendData { payload, .. } = call else { panic!("{call:?}") };
        let packet = pb::DataPacket::decode(payload).unwrap();
        assert_eq!(
            (packet.participant_identity.as_str(), packet.participant_sid.as_str()),
            ("", "")
        );
        let Some(pb::data_packet::Value::User(user)) = packet.value else {
            panic!("no user packet")
        };
        assert_eq!((user.payload.as_slice(), user.topic.as_deref()), (b"hi".as_slice(), Some("t")));
    }
}
