//! Ingress worker: publishes one stream into one room.

use std::{sync::Arc, time::Duration};

use proto::{
    grant::{Grant, ParticipantKind, Permission},
    id::{IngressId, ParticipantSid, TrackSid},
    ingress::{self, IngressAction, IngressCommand, IngressFault, IngressParticipant},
    media::{Codec, Encoding, MediaKind, Quality, Source},
    room::{LeaveReason, Publication},
    unit::Bitrate,
};
use rooms_control::{IngressRequest, InjectedTrack, track_name};
use rooms_signal::node_api::{
    Join, JoinedSession, Leave, NodeError, PublishIntent, SessionEvent, SessionMessage,
};
use sfu_shard::api::InjectedPacket;
use state_machine::ingress::Ingresses;
use tokio::{
    sync::{mpsc, oneshot, watch},
    time::{Instant, timeout},
};

use super::{
    IngressContext,
    targets::{IngressTarget, IngressTargets},
};
use crate::live_to_rtp::{self, RtpSource, State};

/// Capacity of a worker's event queue, drained with each unit of the stream.
const EVENTS_MAX: usize = 256;
/// Each room yields two injected tracks: video and audio.
const FEEDS_MAX: usize = 16;
/// Delay before rejoining a room that refused or dropped the stream.
const RETRY_AFTER: Duration = Duration::from_secs(2);
/// How long the report of a fault waits for the participant to leave.
const LEAVE_WITHIN: Duration = Duration::from_secs(5);

/// A stream without video for this long is audio-only.
const AUDIO_ONLY_AFTER: Duration = Duration::from_secs(1);

/// Publishes one stream into one room.
pub(super) struct IngressWorker {
    shared: Arc<IngressContext>,
    plans: watch::Receiver<IngressTargets>,
    id: IngressId,
    plan: IngressTarget,
    packets: RtpSource,
    member: Option<Member>,
    /// Earliest time of the next join.
    enter_at: Instant,
    /// The last fault reported.
    reported: Option<IngressFault>,
}

/// The ingress participant.
struct Member {
    sid: ParticipantSid,
    events: mpsc::Receiver<SessionEvent>,
    feeds: mpsc::Receiver<InjectedTrack>,
    video: Track,
    audio: Track,
}

#[derive(Default)]
struct Track {
    state: TrackState,
    feed: Option<InjectedTrack>,
}

#[derive(Default, PartialEq, Eq)]
enum TrackState {
    /// It is published as soon as the stream has it.
    #[default]
    Due,
    Requested,
    Published(TrackSid),
    /// The room has refused or ended it, and it waits for a new permission.
    Withheld,
}

impl Track {
    /// Notes that its publication is requested, if that is due.
    fn request_if_due(&mut self) -> bool {
        let is_due = self.state == TrackState::Due;
        if is_due {
            self.state = TrackState::Requested;
        }
        is_due
    }

    fn on_event(&mut self, event: &SessionEvent, kind: MediaKind, source: Source) {
        match event {
            SessionEvent::Published { publication, .. } if publication.kind == kind => {
                self.state = TrackState::Published(publication.sid.clone());
            }
            SessionEvent::PublishRefused { cid, .. } if cid == track_name(kind) => {
                self.state = TrackState::Withheld;
            }
            SessionEvent::Unpublished { track }
                if self.state == TrackState::Published(track.clone()) =>
            {
                *self = Self { state: TrackState::Withheld, feed: None };
            }
            // An encoder has no button with which to publish again.
            SessionEvent::Permission(own)
                if self.state == TrackState::Withheld && own.permission.allows_source(source) =>
            {
                self.state = TrackState::Due;
            }
            _ => {}
        }
    }
}

impl IngressWorker {
    pub(super) fn new(
        shared: Arc<IngressContext>,
        plans: watch::Receiver<IngressTargets>,
        id: &IngressId,
        plan: &IngressTarget,
    ) -> Self {
        Self {
            packets: RtpSource::for_ingress(plan.stream.clone(), &shared.transcoders),
            shared,
            plans,
            id: id.clone(),
            plan: plan.clone(),
            member: None,
            enter_at: Instant::now(),
            reported: None,
        }
    }

    /// Runs until the stream ends, the ingress is no longer wanted, or its participant is removed.
    pub(super) async fn run(mut self) {
        let Ok(mut follower) = self.shared.registry.follow_as(&self.plan.stream) else { return };
        tracing::info!(stream = %self.plan.stream, room = %self.plan.guest.room, "ingress started");
        let alone_at = Instant::now() + AUDIO_ONLY_AFTER;
        loop {
            let fresh = tokio::select! {
                fresh = self.packets.next(&mut follower) => fresh,
                leave = left(&mut self.member) => {
                    self.member = None;
                    self.enter_at = Instant::now() + RETRY_AFTER;
                    if leave.rejoin { continue } else { break }
                }
                changed = self.plans.changed() => {
                    let is_wanted = self.plans.borrow_and_update().get(&self.id) == Some(&self.plan);
                    if changed.is_ok() && is_wanted { continue } else { break }
                }
            };
            let Some(fresh) = fresh else { break };
            let packets = self.packets.take(&fresh, Instant::now().into_std());
            match self.packets.state() {
                // Video may be announced after audio, and may turn out to be unsupported.
                State::Live { video: false, .. } if Instant::now() < alone_at => {}
                State::Live { video, audio } => self.join_and_publish(video, audio).await,
                State::Unsupported(fault) => self.fail(fault).await,
                State::Starting | State::Ended => {}
            }
            self.feed(packets);
        }
        self.leave().await;
        self.report(None);
        tracing::info!(stream = %self.plan.stream, room = %self.plan.guest.room, "ingress stopped");
    }

    /// Leaves, then reports: the log ignores faults of an ingress that is still in its room.
    async fn fail(&mut self, fault: IngressFault) {
        if let Some(member) = &self.member {
            let live = ingress::State::Live { participant: member.sid.clone() };
            let mut updates = self.shared.log.subscribe::<Ingresses>();
            self.leave().await;
            let id = &self.id;
            let left = async {
                while updates.state().ingresses.ingress(id).is_some_and(|one| one.state == live) {
                    updates.next().await;
                }
            };
            let _ = timeout(LEAVE_WITHIN, left).await;
        }
        self.report(Some(fault));
    }

    async fn leave(&mut self) {
        if let Some(member) = self.member.take() {
            let message = SessionMessage::Leave { reason: LeaveReason::ClientInitiated };
            self.request(IngressRequest::Message { session: member.sid, message }).await;
        }
    }

    /// Joins the room and publishes the available tracks.
    async fn join_and_publish(&mut self, video: bool, audio: bool) {
        if self.member.is_none() && Instant::now() >= self.enter_at {
            self.enter_at = Instant::now() + RETRY_AFTER;
            match self.enter().await {
                Some(Ok(member)) => (self.member, self.reported) = (Some(member), None),
                Some(Err(refusal)) => {
                    tracing::warn!(ingress = %self.id, %refusal, "ingress could not join the room");
                    self.report(Some(IngressFault::Room));
                }
                // The node stops.
                None => {}
            }
        }
        let video_spec = self.packets.video_format().filter(|_| video);
        let Some(member) = &mut self.member else { return };
        let mut new = Vec::new();
        if let Some(video_spec) = video_spec
            && member.video.request_if_due()
        {
            new.push(camera(video_spec));
        }
        if audio && member.audio.request_if_due() {
            new.push(microphone());
        }
        let session = member.sid.clone();
        for publication in new {
            let cid = track_name(publication.kind).to_owned();
            let intent = PublishIntent { cid, publication, backup_of: None };
            let (session, message) = (session.clone(), SessionMessage::Publish(Box::new(intent)));
            self.request(IngressRequest::Message { session, message }).await;
        }
    }

    async fn enter(&self) -> Option<Result<Member, NodeError>> {
        let IngressParticipant { room, identity, name, metadata, .. } = self.plan.guest.clone();
        let (events_out, events) = mpsc::channel(EVENTS_MAX);
        let (feeds_out, feeds) = mpsc::channel(FEEDS_MAX);
        let permission = Permission { can_subscribe: false, ..Permission::default() };
        let grant = Grant {
            room_join: true,
            // The creator of the ingress expects the room to exist.
            room_create: true,
            permission,
            kind: ParticipantKind::Ingress,
            name,
            metadata,
            ..Grant::default()
        };
        let join = Box::new(Join {
            room,
            identity,
            grant,
            single_pc: true,
            auto_subscribe: false,
            client_protocol: 0,
            capabilities: Vec::new(),
            device: proto::room::Device::default(),
            codecs: Vec::new(),
            token: None,
            create: None,
            events: events_out,
        });
        let (reply, answer) = oneshot::channel();
        self.request(IngressRequest::Join { join, feeds: feeds_out, reply }).await;
        let member = |joined: JoinedSession| {
            let sid = joined.participant.sid;
            let (video, audio) = (Track::default(), Track::default());
            Member { sid, events, feeds, video, audio }
        };
        answer.await.ok().map(|answer| answer.map(member))
    }

    /// Hands packets to the media threads that want them.
    fn feed(&mut self, [video, audio]: [Vec<InjectedPacket>; 2]) {
        let Some(member) = &mut self.member else { return };
        while let Ok(feed) = member.feeds.try_recv() {
            let track = match feed.kind {
                MediaKind::Video => &mut member.video,
                MediaKind::Audio => &mut member.audio,
            };
            track.feed = Some(feed);
        }
        for (track, packets) in [(&member.video, video), (&member.audio, audio)] {
            if let Some(feed) = track.feed {
                live_to_rtp::inject(&self.shared.shards, feed, packets);
            }
        }
    }

    /// Reports a fault once.
    fn report(&mut self, fault: Option<IngressFault>) {
        if std::mem::replace(&mut self.reported, fault) != fault {
            let action = IngressAction::Report { fault };
            self.shared.reports.send(IngressCommand { ingress: self.id.clone(), action });
        }
    }

    /// Sends a request to the control loop; it is lost only at shutdown.
    async fn request(&self, ask: IngressRequest) {
        let _ = self.shared.asks.send(ask).await;
    }
}

/// Waits until the participant is removed from the room. Cancel safe.
async fn left(member: &mut Option<Member>) -> Leave {
    let Some(member) = member else { return std::future::pending().await };
    loop {
        let event = member.events.recv().await;
        if let Some(event) = &event {
            member.video.on_event(event, MediaKind::Video, Source::Camera);
            member.audio.on_event(event, MediaKind::Audio, Source::Microphone);
        }

        match event {
            Some(SessionEvent::Leave(leave)) => return leave,
            Some(SessionEvent::Moved(moved)) => member.sid = moved.participant.sid,
            Some(SessionEvent::PublishRefused { cid, refusal }) => {
                tracing::warn!(participant = %member.sid, cid, %refusal, "ingress could not publish a track");
            }
            Some(_) => {}
            // Notified late or never: it must rejoin.
            None => return Leave { reason: LeaveReason::SignalLost, rejoin: true },
        }
    }
}

pub(crate) fn camera((codec, width, height): (Codec, u32, u32)) -> Publication {
    let encoding = Encoding { quality: Quality::Low, width, height, bitrate: Bitrate::ZERO };
    Publication {
        codec: Some(codec),
        encodings: vec![encoding],
        ..Publication::new("".into(), MediaKind::Video, Source::Camera)
    }
}

pub(crate) fn microphone() -> Publication {
    Publication {
        codec: Some(Codec::Opus),
        stereo: true,
        disable_red: true,
        ..Publication::new("".into(), MediaKind::Audio, Source::Microphone)
    }
}
