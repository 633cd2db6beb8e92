//! A call's participant. It publishes like an ingress, and hears its subscriptions through a tap.

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicU64, Ordering},
};

use bytes::Bytes;
use cluster_http::Error;
use livekit_protocol::{self as pb, data_packet::Value};
use phone_core::rtp::{Key, Keystroke};
use prost::Message as _;
use proto::{
    grant::{Grant, ParticipantKind, Permission},
    id::{Identity, ParticipantSid, RoomName},
    media::{Codec, Delivery, MediaKind, Source},
    room::{Device, LeaveReason, Participant, Publication, RoomSettings},
};
use rooms_control::{IngressRequest, InjectedTrack, Listener, Scene, TapRequest, track_name};
use rooms_signal::{
    livekit::data::{self, Sender},
    node_api::{Join, PublishIntent, SessionEvent, SessionMessage},
};
use sfu_shard::api::TapId;
use state_telephony::sip_calls::{Placement, SipCallCommand, SipCalls};
use tokio::sync::{mpsc, oneshot, watch};

use crate::{
    call::{PhoneCall, STATUS},
    ending::Ending,
    hold_mute::HoldMute,
    service::count_dropped,
};

const EVENTS_MAX: usize = 1_024;
const FEEDS_MAX: usize = 8;
const DATA_MAX: usize = 256;

/// Egresses count their taps from 0, and WHIP from 2^48.
static NEXT_TAP: AtomicU64 = AtomicU64::new(1 << 56);

/// The session of a call.
pub(crate) struct Member {
    sid: ParticipantSid,
    room: RoomName,
    identity: Identity,
    name: String,
    /// As it was last seen, for the moment between a move and its event.
    permission: Permission,
    /// As they were last seen. A BYE needs them when the participant is gone.
    pub(crate) attributes: BTreeMap<String, String>,
    has_left: bool,
    /// The decisions of its meeting have yet to be applied to it.
    pub(crate) is_unchecked: bool,
    events: mpsc::Receiver<SessionEvent>,
    feeds: mpsc::Receiver<InjectedTrack>,
    data: mpsc::Receiver<Bytes>,
    /// For each new tap, so that no message is lost between two.
    data_sender: mpsc::Sender<Bytes>,
    /// It hears the room, as it does from the answer on.
    is_listening: bool,
    is_publishing: bool,
    is_on_hold: bool,
    hold_mute: HoldMute,
}

/// What the room has for a call.
pub(crate) enum RoomWake {
    Event(Box<SessionEvent>),
    Feed(InjectedTrack),
    Data(Bytes),
    Gone,
}

impl Member {
    /// Cancel safe.
    pub(crate) async fn next(member: &mut Option<Self>) -> RoomWake {
        let Some(Self { events, feeds, data, .. }) = member else {
            return std::future::pending().await;
        };
        tokio::select! {
            event = events.recv() => event.map_or(RoomWake::Gone, |event| RoomWake::Event(Box::new(event))),
            Some(feed) = feeds.recv() => RoomWake::Feed(feed),
            Some(payload) = data.recv() => RoomWake::Data(payload),
        }
    }
}

impl PhoneCall {
    /// Joins the room of its placement, publishes its microphone, and returns its sid.
    pub(crate) async fn join(
        &mut self,
        placement: &Placement,
        grant: Grant,
        create: Option<RoomSettings>,
    ) -> Result<ParticipantSid, Error> {
        let Placement { room, identity, .. } = placement.clone();
        let (event_sender, events) = mpsc::channel(EVENTS_MAX);
        let (feed_sender, feeds) = mpsc::channel(FEEDS_MAX);
        let join = Box::new(Join {
            room: room.clone(),
            identity: identity.clone(),
            grant: Grant { room_join: true, kind: ParticipantKind::Sip, ..grant },
            token: None,
            single_pc: true,
            auto_subscribe: true,
            client_protocol: 0,
            capabilities: Vec::new(),
            device: Device { sdk: "sip".to_owned(), ..Device::default() },
            codecs: Vec::new(),
            create,
            events: event_sender,
        });
        let (reply, joined) = oneshot::channel();
        let _ = self
            .phone
            .node
            .sessions
            .send(IngressRequest::Join { join, feeds: feed_sender, reply })
            .await;
        let Participant { sid, name, permission, attributes, .. } =
            joined.await.map_err(|_| Error::Draining)??.participant;

        let (data_sender, data) = mpsc::channel(DATA_MAX);
        self.member = Some(Member {
            sid: sid.clone(),
            room,
            identity,
            name,
            permission,
            attributes,
            has_left: false,
            is_unchecked: true,
            events,
            feeds,
            data,
            data_sender,
            is_listening: false,
            is_publishing: false,
            is_on_hold: false,
            hold_mute: HoldMute::default(),
        });
        // Agents ask for the headers while the call still rings.
        self.tap_room().await;
        self.note_placement();
        self.publish().await;
        Ok(sid)
    }

    /// Tells the API and the log where the participant is.
    fn note_placement(&mut self) {
        let Some(Member { room, identity, .. }) = &self.member else { return };
        if let Some(handle) = self.phone.calls.lock().get_mut(&self.record.id) {
            handle.seat = Some((room.clone(), identity.clone()));
        }
        if let Some(placement) = self.record.placement.as_mut().filter(|it| it.room != *room) {
            placement.room = room.clone();
            self.store_placement();
        }
    }

    /// Dropping the future does not withdraw the command.
    pub(crate) fn store_placement(&self) {
        if let Some(placement) = self.record.placement.clone() {
            drop(self.phone.log.submit::<SipCalls>(&SipCallCommand::Place {
                id: self.record.id.clone(),
                placement,
            }));
        }
    }

    async fn publish(&mut self) {
        let Some(member) = self.member.as_mut().filter(|member| !member.is_publishing) else {
            return;
        };
        member.is_publishing = true;
        let microphone = Publication::new("".into(), MediaKind::Audio, Source::Microphone);
        let publication = Publication { codec: Some(Codec::Opus), disable_red: true, ..microphone };
        let intent = PublishIntent {
            cid: track_name(MediaKind::Audio).to_owned(),
            publication,
            backup_of: None,
        };
        self.tell_room(SessionMessage::Publish(Box::new(intent))).await;
    }

    pub(crate) fn is_listening(&self) -> bool {
        self.member.as_ref().is_some_and(|member| member.is_listening)
    }

    /// Hears the room from now on.
    pub(crate) async fn listen(&mut self) {
        let Some(member) = &mut self.member else { return };
        member.is_listening = true;
        self.audio.send_modify(|audio| audio.to_phone = None);
        self.tap_room().await;
    }

    /// Takes the data of its room, and the audio if it listens, in place of any earlier room's.
    async fn tap_room(&self) {
        let Some(member) = &self.member else { return };
        let (scene, shown) = watch::channel(Scene::default());
        self.audio.send_modify(|audio| audio.scene = Some(shown));
        let listener = Listener {
            identity: member.identity.clone(),
            hears: member.is_listening,
            data: member.data_sender.clone(),
        };
        let request = TapRequest::Listen {
            tap: TapId(NEXT_TAP.fetch_add(1, Ordering::Relaxed)),
            room: member.room.clone(),
            listener,
            scene,
            packets: self.packets.clone(),
        };
        let _ = self.phone.node.taps.send(request).await;
    }

    pub(crate) fn has_audio_to_hear(&self) -> bool {
        let Some(Member { room, identity, .. }) = &self.member else { return false };
        let subscriptions = self.phone.log.state().rooms.subscriptions(room, identity);
        subscriptions
            .iter()
            .any(|(_, track)| track.kind == MediaKind::Audio && track.encryption == 0)
    }

    /// Whether the others publish audio, all of it encrypted end to end. A telephone that may only
    /// speak misses nothing, and is still heard.
    pub(crate) fn has_only_encrypted_audio(&self) -> bool {
        let Some(Member { room, identity, .. }) = &self.member else { return false };
        let state = self.phone.log.state();
        if state.rooms.participant(room, identity).is_some_and(|me| !me.permission.can_subscribe) {
            return false;
        }

        let others = state.rooms.participants(room).filter(|who| who.identity != *identity);
        let tracks = others.flat_map(|who| who.publications.values());
        let mut audio = tracks.filter(|track| track.kind == MediaKind::Audio).peekable();
        audio.peek().is_some() && audio.all(|track| track.encryption != 0)
    }

    pub(crate) async fn on_room(&mut self, wake: RoomWake) -> Result<(), Ending> {
        let Some(member) = &mut self.member else { return Ok(()) };
        let event = match wake {
            RoomWake::Event(event) => *event,
            RoomWake::Feed(feed) => {
                self.audio.send_modify(|audio| audio.feed = Some(feed));
                return Ok(());
            }
            RoomWake::Data(payload) => return self.on_data(payload).await,
            RoomWake::Gone => {
                member.has_left = true;
                return Err(Ending::of_room(LeaveReason::SignalLost));
            }
        };

        match event {
            SessionEvent::Leave(leave) => {
                member.has_left = true;
                return Err(Ending::of_room(leave.reason));
            }
            SessionEvent::OwnParticipant(own) => {
                let tracks = &own.publications;
                member.hold_mute.observe(|track| tracks.get(track).is_some_and(|it| !it.muted));
                member.attributes = own.attributes;
                if member.name != own.name {
                    member.name = own.name;
                    let room = member.room.clone();
                    self.store_name(&room, &own.identity).await;
                }
            }
            // What a moderator has decided outlasts the hold.
            SessionEvent::Muted { muted, .. } => {
                if let Some(track) = member.hold_mute.yield_to_moderator(muted) {
                    self.tell_room(SessionMessage::Mute { track, muted }).await;
                }
            }
            SessionEvent::Moved(moved) => {
                member.sid = moved.participant.sid;
                member.permission = moved.participant.permission;
                let is_other_meeting = member.room.main_room() != moved.room.name.main_room();
                let needs_check = is_other_meeting || member.is_unchecked;
                member.room = moved.room.name;
                self.note_placement();
                // Before it hears anything there.
                if needs_check {
                    let applied = self.apply_decisions_inside().await;
                    applied.map_err(|error| Ending::refused(&error))?;
                }
                self.tap_room().await;
            }
            SessionEvent::Unpublished { .. } | SessionEvent::PublishRefused { .. } => {
                member.is_publishing = false;
                // Its next track has yet to be muted for a hold.
                member.is_on_hold = false;
            }
            // A host may let it speak again, and a telephone has no button for that.
            SessionEvent::Permission(own) => {
                member.permission = own.permission;
                self.publish().await;
            }
            _ => {}
        }
        Ok(())
    }

    async fn on_data(&mut self, payload: Bytes) -> Result<(), Ending> {
        let Ok(packet) = pb::DataPacket::decode(payload) else { return Ok(()) };
        match packet.value {
            Some(Value::SipDtmf(pb::SipDtmf { code, digit })) => {
                let by_code = || Key::from_code(code).map(|key| vec![Keystroke::Key(key)]);
                let strokes =
                    Keystroke::parse_all(&digit).ok().filter(|it| !it.is_empty()).or_else(by_code);
                let strokes = strokes.filter(|_| self.is_listening());
                if strokes.is_none_or(|strokes| self.keystrokes.try_send(strokes).is_err()) {
                    count_dropped("key");
                }
            }
            Some(Value::RpcRequest(request)) => {
                return self.on_rpc(packet.participant_identity, request).await;
            }
            _ => {}
        }
        Ok(())
    }

    pub(crate) async fn publish_key(&self, key: Key) {
        let dtmf = pb::SipDtmf { code: key.code().into(), digit: key.label().to_string() };
        self.send_data(Value::SipDtmf(dtmf), Vec::new()).await;
    }

    pub(crate) async fn send_data(&self, value: Value, destination_identities: Vec<String>) {
        let Some(member) = &self.member else { return };
        let permission =
            self.participant().map_or_else(|| member.permission.clone(), |own| own.permission);
        if !permission.can_publish_data {
            return;
        }
        let packet = pb::DataPacket {
            value: Some(value),
            destination_identities,
            ..pb::DataPacket::default()
        };
        let sender = Sender {
            sid: &member.sid,
            identity: &member.identity,
            hidden: permission.hidden,
            agent: false,
        };
        let delivery = Delivery::Reliable;
        if let Ok(sent) = data::rewrite(&packet.encode_to_vec(), delivery, sender)
            && !self.phone.node.api.back_end_rpcs.answer(&sent.to, &sent.payload)
        {
            self.tell_room(SessionMessage::Data {
                delivery,
                to: sent.to,
                to_sids: sent.to_sids,
                payload: sent.payload,
            })
            .await;
        }
    }

    /// Shows a call on hold as muted. Its end leaves a track muted that was so before.
    pub(crate) async fn follow_hold(&mut self) {
        let is_on_hold = self.audio.borrow().plan.as_ref().is_some_and(|plan| !plan.sends);
        if self.member.as_ref().is_none_or(|member| member.is_on_hold == is_on_hold) {
            return;
        }
        let tracks = self.participant().map(|own| own.publications).unwrap_or_default();
        // The track is missing for a moment in each move, and its return leads here again.
        if is_on_hold && tracks.is_empty() {
            return;
        }
        let Some(member) = &mut self.member else { return };
        member.is_on_hold = is_on_hold;
        let track = if is_on_hold {
            let audible = tracks.into_values().find(|it| !it.muted).map(|it| it.sid);
            member.hold_mute.begin(audible)
        } else {
            member.hold_mute.end()
        };
        if let Some(track) = track {
            self.tell_room(SessionMessage::Mute { track, muted: is_on_hold }).await;
        }
    }

    /// Sets `sip.callStatus`, together with other attributes.
    pub(crate) async fn set_status(
        &mut self,
        status: &'static str,
        mut attributes: BTreeMap<String, String>,
    ) {
        let is_new = std::mem::replace(&mut self.status, status) != status;
        let Some(member) = self.member.as_ref().filter(|_| is_new) else { return };
        attributes.insert(STATUS.to_owned(), status.to_owned());
        let (reply, answer) = oneshot::channel();
        let request =
            IngressRequest::SetAttributes { session: member.sid.clone(), attributes, reply };
        let _ = self.phone.node.sessions.send(request).await;
        if let Ok(Err(error)) = answer.await {
            tracing::info!(call = self.record.id, code = %error.code, "the status of a call is not shown");
        }
    }

    pub(crate) async fn leave(&mut self, reason: LeaveReason) {
        if self.member.as_ref().is_none_or(|member| member.has_left) {
            return;
        }
        self.set_status("hangup", BTreeMap::new()).await;
        self.tell_room(SessionMessage::Leave { reason }).await;
    }

    pub(crate) fn participant(&self) -> Option<Participant> {
        let Member { sid, room, identity, .. } = self.member.as_ref()?;
        self.phone
            .log
            .state()
            .rooms
            .participant(room, identity)
            .filter(|own| own.sid == *sid)
            .cloned()
    }

    /// It is lost only when the node stops.
    async fn tell_room(&self, message: SessionMessage) {
        if let Some(member) = &self.member {
            let _ = self
                .phone
                .node
                .sessions
                .send(IngressRequest::Message { session: member.sid.clone(), message })
                .await;
        }
    }
}
