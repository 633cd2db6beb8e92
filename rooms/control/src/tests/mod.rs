//! Control loop tests with real shards on loopback, driven through its request queue.

mod absent;
mod egress;
mod entry_mute;
mod forwards;
mod ingress;
mod large_rooms;
mod moves;
mod overlapping_moves;
mod relay;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use bytes::Bytes;
use cluster_log::{LogClient, MemoryLog};
use cluster_mesh::{MemoryNetwork, Mesh, Peers};
use platform_auth::Keys;
use proto::{
    error::ErrorCode,
    grant::{Grant, Permission},
    id::{NodeId, ParticipantSid, RoomName, ShardId},
    media::{Codec, Delivery, MediaKind, Source},
    room::{
        LeaveReason, Participant, Publication, RoomCommand, RoomSettings,
        command::{ParticipantAction, RoomAction, TokenDates},
    },
    time::LogTime,
};
use rooms_signal::node_api::{
    AdminAnswer, AdminCall, ControlLoopRequest, Join, JoinedSession, Leave, NodeError,
    PublishIntent, RoomObserver, RosterUpdate, SessionEvent, SessionMessage,
};
use rooms_webhooks::Webhooks;
use sfu_shard::api::{ShardConfig, ShardEvent, Timeouts};
use state_machine::rooms::{RoomTransactions, Rooms};
use state_registry::DOMAINS;
use tokio::sync::{mpsc, oneshot, watch};

use super::{
    ControlParts, IngressRequest, NodeChannels, NodeGauges, RelayChannels, TapRequest,
    other_nodes::DataMessage,
};

/// A test that waits longer than this has failed; nothing here takes a tenth of it.
const WITHIN: Duration = Duration::from_secs(20);

const NOW: LogTime = LogTime(1_800_000_000_000);
const HERE: NodeId = NodeId(0);

struct House {
    log: LogClient,
    memory: Arc<MemoryLog>,
    requests: mpsc::Sender<ControlLoopRequest>,
    /// The linked nodes.
    peers: watch::Sender<Peers>,
    /// Frames from other nodes, and to them.
    frames: mpsc::Sender<(NodeId, Bytes)>,
    relayed: mpsc::Receiver<(NodeId, Bytes)>,
    stop: watch::Sender<bool>,
    asks: mpsc::Sender<TapRequest>,
    brings: mpsc::Sender<IngressRequest>,
    /// Lets tests inject media thread events.
    media: mpsc::Sender<(ShardId, ShardEvent)>,
    gauges: watch::Receiver<NodeGauges>,
    shards: Vec<sfu_shard::ShardHandle>,
    threads: Option<sfu_shard::Threads>,
}

impl Drop for House {
    fn drop(&mut self) {
        for shard in &self.shards {
            let _ = shard.send(sfu_shard::api::ShardCommand::Stop);
        }
        if let Some(threads) = self.threads.take() {
            threads.join();
        }
    }
}

#[derive(Debug)]
struct Guest {
    sid: ParticipantSid,
    joined: JoinedSession,
    events: mpsc::Receiver<SessionEvent>,
}

fn house() -> House {
    house_with(new_log())
}

struct Nobody;

impl RoomObserver for Nobody {
    fn opened(&self, _: &RoomName) {}
    fn closed(&self, _: &RoomName) {}
    fn removed(&self, _: &RoomName, _: &proto::id::Identity) {}
    fn rights_changed(&self, _: &RoomName, _: Option<proto::id::Identity>) {}
    fn replace_all(&self, _: Vec<RoomName>) {}
}

fn new_log() -> (Arc<MemoryLog>, LogClient) {
    MemoryLog::start(DOMAINS, HERE, || NOW)
}

fn house_with(log: (Arc<MemoryLog>, LogClient)) -> House {
    house_in(&MemoryNetwork::default(), log)
}

fn house_in(network: &MemoryNetwork, (memory, log): (Arc<MemoryLog>, LogClient)) -> House {
    let (asks, tap_requests) = mpsc::channel(64);
    let (brings, ingress_requests) = mpsc::channel(64);
    let config = |shard: u8| ShardConfig {
        shard: ShardId(shard),
        shards: 2,
        udp: ([127, 0, 0, 1], 0).into(),
        announce: Vec::new(),
        announce_tcp: Vec::new(),
        bwe_start: None,
        timeouts: Timeouts::default(),
    };
    let shards = sfu_shard::start(vec![config(0), config(1)], None).unwrap();
    let handles = shards.handles.clone();
    let (media, shard_events) = mpsc::channel(64);
    let (said, mut events) = (media.clone(), shards.events);
    tokio::spawn(async move {
        while let Some(event) = events.recv().await {
            if said.send(event).await.is_err() {
                return;
            }
        }
    });
    let (requests_out, requests) = mpsc::channel(64);
    let (stop, stopped) = watch::channel(false);
    let (gauges, measured) = watch::channel(NodeGauges::default());
    let (peers, seen) = watch::channel(Peers::new());
    let (out, relayed) = mpsc::channel(64);
    let (frames, incoming) = mpsc::channel(64);
    let webhooks =
        Webhooks::start(rooms_webhooks::Config::default(), Keys::default(), &log).unwrap();
    drop(super::start(ControlParts {
        log: log.clone(),
        shards: shards.handles,
        shard_events,
        requests,
        webhooks,
        calls: Arc::new(Nobody),
        room_policy: platform_auth::Reloadable::default(),
        media_addresses: String::new(),
        node_lost_s: 10,
        gauges,
        node_channels: NodeChannels { peers: seen, out, incoming },
        relay: RelayChannels::connect(&Mesh::in_memory(network, log.node()), &handles, &[], &[]),
        tap_requests,
        ingress_requests,
        stop: stopped,
    }));
    let (requests, threads) = (requests_out, Some(shards.threads));
    let shards = handles;
    House {
        requests,
        peers,
        frames,
        relayed,
        stop,
        log,
        memory,
        asks,
        brings,
        media,
        gauges: measured,
        shards,
        threads,
    }
}

impl House {
    async fn try_join(&self, identity: &str, permission: Permission) -> Result<Guest, NodeError> {
        self.join_with(identity, permission, None).await
    }

    async fn join_with(
        &self,
        identity: &str,
        permission: Permission,
        token: Option<TokenDates>,
    ) -> Result<Guest, NodeError> {
        let (events_out, events) = mpsc::channel(64);
        let join = Join {
            room: "standup".into(),
            identity: identity.into(),
            grant: Grant { room_join: true, permission, ..Grant::default() },
            single_pc: true,
            auto_subscribe: true,
            client_protocol: 0,
            capabilities: Vec::new(),
            device: proto::room::Device::default(),
            codecs: vec![Codec::Opus, Codec::Vp8],
            token,
            create: None,
            events: events_out,
        };
        let (reply, answer) = oneshot::channel();
        let request = ControlLoopRequest::Join { join: Box::new(join), reply };
        self.requests.send(request).await.unwrap();
        let joined = tokio::time::timeout(WITHIN, answer).await.unwrap().unwrap()?;
        Ok(Guest { sid: joined.participant.sid.clone(), joined, events })
    }

    async fn join(&self, identity: &str) -> Guest {
        self.try_join(identity, Permission::default()).await.unwrap()
    }

    async fn say(&self, guest: &Guest, message: SessionMessage) {
        let request = ControlLoopRequest::Session { session: guest.sid.clone(), message };
        self.requests.send(request).await.unwrap();
    }

    /// Changes a room as the server API does.
    async fn change(&self, room: RoomName, actions: impl IntoIterator<Item = RoomAction>) {
        let of_room = |action| RoomCommand { room: room.clone(), action };
        let commands: Vec<_> = actions.into_iter().map(of_room).collect();
        self.log.submit::<RoomTransactions>(&commands).await.unwrap();
        self.call(AdminCall::CatchUp).await.unwrap();
    }

    /// Gives Ada a permission, and a new name if there is one.
    async fn update_ada(&self, name: Option<&str>, permission: Permission) {
        let (name, attributes) = (name.map(str::to_owned), BTreeMap::new());
        let update = ParticipantAction::Update { name, metadata: None, attributes, by_self: false };
        let actions = [update, ParticipantAction::SetPermission { permission }];
        let of_ada = |action| RoomAction::Participant { identity: "ada".into(), sid: None, action };
        self.change(room(), actions.map(of_ada)).await;
    }

    async fn call(&self, call: AdminCall) -> Result<AdminAnswer, NodeError> {
        let (reply, answer) = oneshot::channel();
        self.requests.send(ControlLoopRequest::Api { call, reply }).await.unwrap();
        tokio::time::timeout(WITHIN, answer).await.unwrap().unwrap()
    }
}

impl Guest {
    /// Waits for the first event that `pick` takes.
    async fn hears<T>(&mut self, pick: impl Fn(&SessionEvent) -> Option<T>) -> T {
        let found = async {
            loop {
                let event = self.events.recv().await.expect("the session goes on");
                if let Some(found) = pick(&event) {
                    return found;
                }
            }
        };
        tokio::time::timeout(WITHIN, found).await.expect("the event comes")
    }

    async fn leaves(&mut self) -> Leave {
        self.hears(|event| match event {
            SessionEvent::Leave(leave) => Some(leave.clone()),
            _ => None,
        })
        .await
    }
}

fn first_departure(event: &SessionEvent) -> Option<(ParticipantSid, LeaveReason)> {
    let SessionEvent::Roster(update) = event else { return None };
    update.departed().find_map(|gone| Some((gone.sid.clone(), gone.leave_reason()?)))
}

fn room() -> RoomName {
    "standup".into()
}

fn camera(cid: &str) -> PublishIntent {
    let publication = Publication {
        name: "cam".to_owned(),
        ..Publication::new("".into(), MediaKind::Video, Source::Camera)
    };
    PublishIntent { cid: cid.to_owned(), publication, backup_of: None }
}

#[tokio::test]
async fn a_second_participant_is_told_of_the_first_and_the_first_of_the_second() {
    let house = house();
    let mut ada = house.join("ada").await;
    let bob = house.join("bob").await;
    assert_eq!(bob.joined.others.len(), 1);
    let seen = ada
        .hears(|event| match event {
            SessionEvent::Roster(list) => list.present().find(|p| p.sid == bob.sid).cloned(),
            _ => None,
        })
        .await;
    assert_eq!(seen.identity, "bob".into());
}

#[tokio::test]
async fn a_second_join_with_the_same_identity_replaces_the_first() {
    let house = house();
    let mut old = house.join("ada").await;
    let new = house.join("ada").await;
    let leave = old.leaves().await;
    assert_eq!(leave, Leave { reason: LeaveReason::DuplicateIdentity, rejoin: false });
    let Ok(AdminAnswer::Participants(list)) =
        house.call(AdminCall::ListParticipants { room: room() }).await
    else {
        panic!("the room is there");
    };
    assert_eq!(list.iter().map(|p| &p.sid).collect::<Vec<_>>(), vec![&new.sid]);
}

#[tokio::test]
async fn a_hidden_participant_is_told_to_nobody() {
    let house = house();
    let hidden = Permission { hidden: true, ..Permission::default() };
    let ghost = house.try_join("ghost", hidden).await.unwrap();
    let mut ada = house.join("ada").await;
    assert!(ada.joined.others.is_empty());
    let _bob = house.join("bob").await;
    let reported = ada
        .hears(|event| match event {
            SessionEvent::Roster(list) if list.contains(&"bob".into()) => Some(list.clone()),
            _ => None,
        })
        .await;
    assert!(reported.present().all(|p| p.sid != ghost.sid));
}

#[tokio::test]
async fn a_track_is_announced_with_a_sid_and_refused_without_the_right() {
    let house = house();
    let mut ada = house.join("ada").await;
    house.say(&ada, SessionMessage::Publish(Box::new(camera("cid-1")))).await;
    let publication = ada
        .hears(|event| match event {
            SessionEvent::Published { cid, publication } if cid == "cid-1" => {
                Some(publication.clone())
            }
            _ => None,
        })
        .await;
    assert!(publication.sid.as_str().starts_with("TR_VC"), "{}", publication.sid);

    let mute = Permission { can_publish: false, ..Permission::default() };
    let mut bob = house.try_join("bob", mute).await.unwrap();
    house.say(&bob, SessionMessage::Publish(Box::new(camera("cid-2")))).await;
    let refusal = bob
        .hears(|event| match event {
            SessionEvent::PublishRefused { refusal, .. } => Some(refusal.clone()),
            _ => None,
        })
        .await;
    assert_eq!(refusal.code, ErrorCode::NotPermitted);
}

#[tokio::test]
async fn a_moderator_removes_a_participant_and_an_unknown_one_is_refused() {
    let house = house();
    let mut ada = house.join("ada").await;
    house.call(remove("ada", None)).await.unwrap();
    assert_eq!(ada.leaves().await.reason, LeaveReason::Removed);
    let again = house.call(remove("ada", None)).await.unwrap_err();
    assert_eq!(again.code, ErrorCode::ParticipantNotFound);
}

fn remove(who: &str, revoke_before_s: Option<u64>) -> AdminCall {
    AdminCall::RemoveParticipant { room: room(), identity: who.into(), revoke_before_s }
}

#[tokio::test]
async fn who_was_removed_comes_back_with_a_newer_token_alone() {
    let house = house();
    let now_s = NOW.as_secs();
    let join = async |issued_at_s: Option<u64>, expires_at_s: u64| {
        let token = Some(TokenDates { issued_at_s, expires_at_s });
        house.join_with("ada", Permission::default(), token).await
    };
    let (old, new) = (Some(now_s - 5), Some(now_s + 60));
    for (first, refused, welcome) in [
        ((old, now_s + 600), (old, now_s + 600), (new, now_s + 600)),
        ((None, now_s + 600), (None, now_s + 600), (None, now_s + 601)),
    ] {
        let mut ada = join(first.0, first.1).await.unwrap();
        house.call(remove("ada", None)).await.unwrap();
        ada.leaves().await;
        let refusal = join(refused.0, refused.1).await.unwrap_err();
        assert_eq!(refusal.code, ErrorCode::TokenExpired, "{refusal}");
        join(welcome.0, welcome.1).await.unwrap();
        house.change(room(), [RoomAction::Close]).await;
        assert!(join(refused.0, refused.1).await.is_err(), "nor does the next room let her in");
    }
}

#[tokio::test]
async fn whoever_leaves_just_before_their_removal_loses_their_token_all_the_same() {
    let now_s = NOW.as_secs();
    let dates = |issued_at_s, expires_at_s| Some(TokenDates { issued_at_s, expires_at_s });
    for (own, newer) in [
        (dates(Some(now_s - 5), now_s + 600), dates(Some(now_s + 60), now_s + 600)),
        (dates(None, now_s + 600), dates(None, now_s + 601)),
    ] {
        let house = house();
        let mut bob = house.join("bob").await;
        let ada = house.join_with("ada", Permission::default(), own).await.unwrap();
        house.say(&ada, SessionMessage::Leave { reason: LeaveReason::ClientInitiated }).await;
        bob.hears(first_departure).await;

        let answer = house.call(remove("ada", None)).await.unwrap_err();
        assert_eq!(answer.code, ErrorCode::ParticipantNotFound);
        let refusal = house.join_with("ada", Permission::default(), own).await.unwrap_err();
        assert_eq!(refusal.code, ErrorCode::TokenExpired);
        house.join_with("ada", Permission::default(), newer).await.unwrap();
    }
}

#[test]
fn a_token_that_is_issued_after_the_removal_is_good_although_the_clock_of_its_issuer_is_slow() {
    let at = |seconds: u64| LogTime(seconds * 1_000);
    let revoked = super::calls::until_removal(at(1_000), at(1_500));
    let is_revoked = |issued_at_s| {
        revoked.contains(&TokenDates { issued_at_s: Some(issued_at_s), expires_at_s: u64::MAX })
    };
    assert!(is_revoked(999) && is_revoked(1_000), "with which she joined");
    assert!(is_revoked(1_400), "which was in a drawer");
    assert!(!is_revoked(1_490), "issued just now, ten seconds slow");
    let revoked = super::calls::until_removal(at(1_000), at(1_001));
    assert_eq!(revoked.issued_before_s, 1_001, "nor is a short visit an exception");
    let revoked = super::calls::until_removal(at(9_000), at(1_000));
    assert_eq!(revoked.issued_before_s, 1_061, "nor a join while log time is ahead");
}

#[tokio::test]
async fn a_time_that_is_named_decides_also_for_those_who_are_not_there() {
    let house = house();
    house.call(remove("ada", Some(1_000))).await.unwrap();
    let join = async |issued_at_s| {
        let token = Some(TokenDates { issued_at_s, expires_at_s: u64::MAX });
        house.join_with("ada", Permission::default(), token).await.map(|_| ())
    };
    assert!(join(Some(999)).await.is_err() && join(None).await.is_err());
    join(Some(1_000)).await.unwrap();
}

#[tokio::test]
async fn a_revocation_beyond_the_limit_is_refused_and_a_participant_is_still_removed() {
    let house = house();
    for number in 0..state_rooms::REVOCATIONS_OF_ROOM_MAX / 2 {
        house.call(remove(&format!("guest {number}"), Some(1_000))).await.unwrap();
    }
    let refusal = house.call(remove("ada", Some(1_000))).await.unwrap_err();
    assert_eq!(refusal.code, ErrorCode::TooManyRevocations);

    let mut ada = house.join("ada").await;
    house.call(remove("ada", Some(1_000))).await.unwrap();
    assert_eq!(ada.leaves().await.reason, LeaveReason::Removed);
}

#[tokio::test]
async fn a_track_cannot_pass_under_a_source_of_the_other_kind() {
    let house = house();
    for (kind, source) in [
        (MediaKind::Video, Source::Microphone),
        (MediaKind::Video, Source::ScreenShareAudio),
        (MediaKind::Audio, Source::Camera),
        (MediaKind::Audio, Source::ScreenShare),
    ] {
        let permission = Permission { publish_sources: [source].into(), ..Permission::default() };
        let mut guest = house.try_join(source.name(), permission).await.unwrap();
        let publication = Publication::new("".into(), kind, source);
        let intent = PublishIntent { publication, ..camera("track") };
        house.say(&guest, SessionMessage::Publish(Box::new(intent))).await;

        let outcome = guest.hears(|event| match event {
            SessionEvent::PublishRefused { refusal, .. } => Some(Err(refusal.code)),
            SessionEvent::Published { .. } => Some(Ok(())),
            _ => None,
        });
        assert_eq!(outcome.await, Err(ErrorCode::MalformedRequest), "{kind:?} from {source:?}");
    }
}

#[tokio::test]
async fn a_full_room_is_known_before_the_join() {
    let house = house();
    let settings = RoomSettings { participants_max: 1, ..RoomSettings::default() };
    house.change(room(), [RoomAction::Create { sid: "RM_1".into(), settings }]).await;
    let validate = async |identity: &str| {
        let (reply, answer) = oneshot::channel();
        let token = TokenDates { issued_at_s: None, expires_at_s: 0 };
        let (grant, identity) = (Box::default(), identity.into());
        let request = ControlLoopRequest::Validate { room: room(), identity, grant, token, reply };
        house.requests.send(request).await.unwrap();
        tokio::time::timeout(WITHIN, answer).await.unwrap().unwrap()
    };
    assert_eq!(validate("bob").await, Ok(()));
    let _ada = house.join("ada").await;
    assert_eq!(validate("ada").await, Ok(()), "she takes her own place");
    assert_eq!(validate("bob").await.unwrap_err().code, ErrorCode::RoomFull);
}

#[tokio::test]
async fn changed_rights_are_told_to_the_one_they_concern() {
    let house = house();
    let mut ada = house.join("ada").await;
    let permission = Permission { can_publish: false, ..Permission::default() };
    house.update_ada(Some("Ada L."), permission.clone()).await;
    let updated = house.log.state().rooms.participant(&room(), &"ada".into()).cloned().unwrap();
    assert_eq!((updated.name.as_str(), &updated.permission), ("Ada L.", &permission));
    let reported = ada
        .hears(|event| match event {
            SessionEvent::Permission(participant) => Some(participant.permission.clone()),
            _ => None,
        })
        .await;
    assert_eq!(reported, permission);
}

#[tokio::test]
async fn a_leave_that_found_no_leader_is_made_up_for() {
    let house = house();
    let (mut ada, mut bob) = (house.join("ada").await, house.join("bob").await);
    house.memory.set_has_leader(false);
    house.say(&bob, SessionMessage::Leave { reason: LeaveReason::SignalLost }).await;
    bob.leaves().await;
    assert_eq!(house.log.state().rooms.participants(&room()).count(), 2);
    house.memory.set_has_leader(true);
    tokio::time::pause();
    ada.hears(first_departure).await;
    assert_eq!(house.log.state().rooms.participants(&room()).count(), 1);
}

#[tokio::test]
async fn data_for_a_room_that_is_not_open_is_refused() {
    let house = house();
    let call = AdminCall::SendData {
        room: "nowhere".into(),
        delivery: Delivery::Reliable,
        to: Vec::new(),
        to_sids: Vec::new(),
        payload: Bytes::new(),
    };
    assert_eq!(house.call(call).await.unwrap_err().code, ErrorCode::RoomNotFound);
}

#[tokio::test]
async fn a_stopping_node_tells_everybody_to_join_again() {
    let house = house();
    let mut ada = house.join("ada").await;
    house.stop.send_replace(true);
    assert_eq!(ada.leaves().await, Leave { reason: LeaveReason::ServerShutdown, rejoin: true });
}

#[tokio::test]
async fn a_session_that_does_not_drain_its_events_is_ended_and_others_go_on() {
    let house = house();
    let slow = house.join("slow").await;
    let mut ada = house.join("ada").await;
    for turn in 0..200 {
        house.change(room(), [RoomAction::SetMetadata { metadata: format!("turn {turn}") }]).await;
        ada.hears(|event| matches!(event, SessionEvent::Room(_)).then_some(())).await;
    }
    let found = house.call(AdminCall::Participant { room: room(), identity: "slow".into() }).await;
    assert_eq!(found.unwrap_err().code, ErrorCode::ParticipantNotFound);
    drop(slow);
}

#[tokio::test]
async fn a_session_whose_gateway_task_is_gone_is_ended() {
    let house = house();
    let gone = house.join("gone").await;
    let mut ada = house.join("ada").await;
    drop(gone);
    ada.hears(|event| match event {
        SessionEvent::Room(room) => (room.participants == 1).then_some(()),
        _ => None,
    })
    .await;
    let found = house.call(AdminCall::Participant { room: room(), identity: "gone".into() }).await;
    assert_eq!(found.unwrap_err().code, ErrorCode::ParticipantNotFound);
}

/// A log in which another node carries a participant.
fn with_somebody_elsewhere(node: NodeId) -> (Arc<MemoryLog>, LogClient) {
    let participant = Participant { node, ..Participant::new("PA_eve".into(), "eve".into()) };
    let action = RoomAction::Join {
        room_sid: "RM_1".into(),
        create: Some(RoomSettings::default()),
        participant: Box::new(participant),
    };
    let (memory, log) = new_log();
    drop(log.submit::<Rooms>(&RoomCommand { room: room(), action }));
    (memory, log)
}

const ELSEWHERE: NodeId = NodeId(7);

#[tokio::test]
async fn data_reaches_those_whom_another_node_carries() {
    let mut house = house_with(with_somebody_elsewhere(ELSEWHERE));
    let data = |to: &str| DataMessage {
        room: room(),
        delivery: Delivery::Reliable,
        to: vec![to.into()],
        to_sids: Vec::new(),
        payload: Bytes::from_static(b"hello"),
    };
    let send = |DataMessage { room, delivery, to, to_sids, payload }: DataMessage| {
        AdminCall::SendData { room, delivery, to, to_sids, payload }
    };
    let _ada = house.join("ada").await;
    house.call(send(data("ada"))).await.unwrap();
    house.call(send(data("eve"))).await.unwrap();
    let relayed = tokio::time::timeout(WITHIN, house.relayed.recv()).await.unwrap().unwrap();
    let frame = postcard::from_bytes::<DataMessage>(&relayed.1).unwrap();
    assert_eq!((relayed.0, frame), (ELSEWHERE, data("eve")));
    assert!(house.relayed.is_empty(), "what nobody there is meant to have is not sent there");
}

#[tokio::test]
async fn a_frame_that_does_not_read_does_no_harm() {
    let house = house();
    let _ada = house.join("ada").await;
    house.frames.send((ELSEWHERE, Bytes::from_static(b"\xff\xff\xff\xff"))).await.unwrap();
    assert!(house.call(AdminCall::ListParticipants { room: room() }).await.is_ok());
}

#[tokio::test]
async fn those_whom_a_lost_node_carried_leave_and_those_of_a_linked_one_stay() {
    let house = house_with(with_somebody_elsewhere(ELSEWHERE));
    house.peers.send_replace(Peers::from([(ELSEWHERE, 1)]));
    let mut ada = house.join("ada").await;
    assert_eq!(ada.joined.others.len(), 1);
    tokio::time::pause();
    house.peers.send_replace(Peers::new());
    assert_eq!(ada.hears(first_departure).await, ("PA_eve".into(), LeaveReason::NodeLost));
}

#[tokio::test]
async fn a_node_is_ready_when_somebody_leads() {
    let led = house();
    assert!(matches!(led.call(AdminCall::Ready).await, Ok(AdminAnswer::Done)));
    let (memory, log) = new_log();
    memory.set_has_leader(false);
    let leaderless = house_with((memory, log));
    assert_eq!(leaderless.call(AdminCall::Ready).await.unwrap_err().code, ErrorCode::NoLeader);
}
