//! Tests of ingress in the control loop.

use proto::{
    error::{ErrorCode, NodeError},
    grant::{Grant, ParticipantKind, Permission},
    id::{ParticipantSid, RoomName},
    ingress::{self, Ingress, IngressAction, IngressParticipant, Input, State},
    media::{Codec, MediaKind, Source},
    room::{ParticipantState, Publication},
};
use rooms_signal::node_api::{Join, JoinedSession, PublishIntent, SessionEvent, SessionMessage};
use state_calls::{
    admissions::{AdmissionAction, AdmissionCommand, Admissions, Breakout},
    shares::{ByUser, ParticipantIngresses, User},
};
use state_machine::ingress::Ingresses;
use tokio::{
    sync::{mpsc, oneshot},
    time::timeout,
};

use super::{House, WITHIN, house, room};
use crate::{IngressRequest, InjectedTrack, track_name};

fn guest(identity: &str) -> IngressParticipant {
    IngressParticipant {
        room: room(),
        identity: identity.into(),
        name: "Stage".to_owned(),
        metadata: String::new(),
        label: String::new(),
        enabled: true,
    }
}

pub(super) struct Carrier {
    pub(super) joined: JoinedSession,
    events: mpsc::Receiver<SessionEvent>,
    feeds: mpsc::Receiver<InjectedTrack>,
}

impl House {
    async fn ingress(&self, action: IngressAction) -> Option<Ingress> {
        let command = ingress::IngressCommand { ingress: "IN_1".into(), action };
        self.log.submit::<Ingresses>(&command).await.unwrap().map(|ingress| *ingress)
    }

    pub(super) async fn enter(&self, identity: &str) -> Carrier {
        self.enter_room(room(), identity).await
    }

    async fn enter_room(&self, room: RoomName, identity: &str) -> Carrier {
        self.try_enter(room, identity).await.unwrap()
    }

    async fn try_enter(&self, room: RoomName, identity: &str) -> Result<Carrier, NodeError> {
        let (events_out, events) = mpsc::channel(64);
        let (feeds_out, feeds) = mpsc::channel(4);
        let permission = Permission { can_subscribe: false, ..Permission::default() };
        let join = Join {
            room,
            identity: identity.into(),
            grant: Grant { permission, kind: ParticipantKind::Ingress, ..Grant::default() },
            single_pc: true,
            auto_subscribe: false,
            client_protocol: 0,
            capabilities: Vec::new(),
            device: proto::room::Device::default(),
            codecs: Vec::new(),
            token: None,
            create: None,
            events: events_out,
        };
        let (reply, answer) = oneshot::channel();
        let enter = IngressRequest::Join { join: Box::new(join), feeds: feeds_out, reply };
        self.brings.send(enter).await.unwrap();
        let joined = timeout(WITHIN, answer).await.unwrap().unwrap()?;
        Ok(Carrier { joined, events, feeds })
    }

    pub(super) async fn publish(&self, session: &ParticipantSid, kind: MediaKind, source: Source) {
        let publication =
            Publication { codec: Some(Codec::Opus), ..Publication::new("".into(), kind, source) };
        let cid = track_name(kind).to_owned();
        let message =
            SessionMessage::Publish(Box::new(PublishIntent { cid, publication, backup_of: None }));
        self.brings
            .send(IngressRequest::Message { session: session.clone(), message })
            .await
            .unwrap();
    }
}

#[tokio::test]
async fn a_stream_that_comes_in_publishes_what_it_is_fed_with() {
    let house = house();
    let mut ada = house.join("ada").await;
    let input = Input::Stream { name: "film".into() };
    house.ingress(IngressAction::Create { input, guest: Box::new(guest("stage")) }).await.unwrap();
    let mut carrier = house.enter("stage").await;
    let session = carrier.joined.participant.sid.clone();
    assert_eq!(
        house.log.state().ingresses.ingresses().next().unwrap().state,
        State::Live { participant: session.clone() }
    );
    house.publish(&session, MediaKind::Video, Source::Camera).await;
    house.publish(&session, MediaKind::Audio, Source::Microphone).await;
    let (first, second) = (carrier.feeds.recv().await, carrier.feeds.recv().await);
    assert_eq!(
        [first, second].map(|feed| feed.unwrap().kind),
        [MediaKind::Video, MediaKind::Audio]
    );
    let seen = ada
        .hears(|event| match event {
            SessionEvent::Roster(all) => all.present().find(|p| p.publications.len() == 2).cloned(),
            _ => None,
        })
        .await;
    assert_eq!((seen.kind, seen.state), (ParticipantKind::Ingress, ParticipantState::Active));

    house.ingress(IngressAction::Update { guest: Box::new(guest("hall")) }).await.unwrap();
    let left = async {
        while !matches!(carrier.events.recv().await.expect("it is told"), SessionEvent::Leave(_)) {}
    };
    timeout(WITHIN, left).await.expect("it leaves");
    assert_eq!(house.ingress(IngressAction::Delete).await, None);
}

#[tokio::test]
async fn an_ingress_leaves_when_one_command_moves_it_back_and_deletes_it() {
    let house = house();
    let _ada = house.join("ada").await;
    let red = room().breakout(1);
    let change = |action| {
        drop(house.log.submit::<Admissions>(&AdmissionCommand { room: room(), action }));
    };
    let breakouts = vec![Breakout { room: red.clone(), title: "Red".into() }];
    change(AdmissionAction::OpenBreakouts(breakouts));

    let input = Input::Stream { name: "film".into() };
    let guest = Box::new(IngressParticipant { room: red.clone(), ..guest("stage") });
    let action = IngressAction::Create { input, guest };
    let command = ingress::IngressCommand { ingress: "IN_1".into(), action };
    let user = User { api_key: "school".into(), identity: "ada".into() };
    let create = ByUser { user, lineage: None, command };
    house.log.submit::<ParticipantIngresses>(&create).await.unwrap();
    let mut carrier = house.enter_room(red, "stage").await;

    change(AdmissionAction::CloseBreakouts);
    let left = async {
        while !matches!(carrier.events.recv().await.expect("it is told"), SessionEvent::Leave(_)) {}
    };
    timeout(WITHIN, left).await.unwrap();
}

#[tokio::test]
async fn a_banned_ingress_stays_out_until_the_ban_is_lifted() {
    let house = house();
    let _ada = house.join("ada").await;
    let decide = async |admitted| {
        let action = AdmissionAction::Decide {
            identity: "stage".into(),
            admitted: Some(admitted),
            muted: None,
        };
        house.log.submit::<Admissions>(&AdmissionCommand { room: room(), action }).await.unwrap();
    };

    decide(false).await;
    let refusal = house.try_enter(room(), "stage").await.err().unwrap();
    assert_eq!(refusal.code, ErrorCode::AdmissionDenied);
    decide(true).await;
    house.enter("stage").await;
}
