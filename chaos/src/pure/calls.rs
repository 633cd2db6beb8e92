//! Simulation adapter for the room state machine.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use proto::{
    grant::Permission,
    id::{Identity, RoomName, TrackSid},
    media::{Codec, MediaKind, Source},
    room::{
        LeaveReason, Participant, Publication, Reject, Room, RoomCommand, RoomEvent, RoomSettings,
        command::{ParticipantAction, RoomAction},
        event::EventKind,
        model::{Audience, TrackAccess},
    },
    time::LogTime,
};
use state_rooms::Rooms;

use super::{EventCounts, Script, StateMachine};
use crate::{
    fault::{Fault, require},
    rng::Rng,
};

const ROOMS: u64 = 3;
const PARTICIPANTS: u64 = 6;
const TRACKS: u64 = 8;
const STEP_MS: u64 = 1_500;
/// Clocks of leaders differ: a command may be stamped earlier than the one before.
const BACK_MS: u64 = 1_000;
/// Length of occasional phases in which participants only leave and empty rooms expire.
const QUIET_COMMANDS: u64 = 40;
const QUIET_PERMILLE: u64 = 8;

/// `state-rooms`.
#[derive(Clone, Debug, Default)]
pub struct Calls {
    rooms: Rooms,
}

impl StateMachine for Calls {
    type Command = (LogTime, RoomCommand);
    type Outcome = Result<Vec<RoomEvent>, Reject>;
    type Script = CallScript;

    fn empty() -> Self {
        Self::default()
    }

    fn apply(&mut self, batch: &[Self::Command]) -> Vec<Self::Outcome> {
        batch.iter().map(|(at, command)| self.rooms.apply(*at, command)).collect()
    }

    fn snapshot(&self) -> Vec<u8> {
        self.rooms.snapshot()
    }

    fn restore(bytes: &[u8]) -> Result<Self, Fault> {
        let rooms = Rooms::restore(bytes).map_err(|error| Fault(error.to_string()))?;
        Ok(Self { rooms })
    }

    /// A state that is put together from its bytes or from its rows was looked over, and is the
    /// same.
    fn check(&self) -> Result<(), Fault> {
        let again = Self::restore(&self.rooms.snapshot())?;
        require(again.rooms == self.rooms, || "restored from its snapshot it differs".into())?;
        let names = self.rooms.rooms().map(|room| room.name);
        let rows: Vec<Vec<u8>> = names.filter_map(|name| self.rooms.row(&name)).collect();
        let again = Rooms::from_rows(self.rooms.at(), rows.iter().map(Vec::as_slice))
            .map_err(|error| Fault(error.to_string()))?;
        require(again == self.rooms, || "restored from its rows it differs".into())
    }
}

/// Generates room commands and tracks their events.
pub struct CallScript {
    dice: Rng,
    now: u64,
    reported: BTreeMap<RoomName, RoomModel>,
    seen: EventCounts,
    quiet: u64,
}

/// A room as reconstructed from events alone.
struct RoomModel {
    room: Room,
    participants: BTreeMap<Identity, Participant>,
}

impl Script<Calls> for CallScript {
    fn new(dice: Rng) -> Self {
        Self {
            dice,
            now: 1_700_000_000_000,
            reported: BTreeMap::new(),
            seen: EventCounts::new(),
            quiet: 0,
        }
    }

    fn next(&mut self) -> (LogTime, RoomCommand) {
        self.now += self.dice.below(STEP_MS);
        let at = LogTime(self.now.saturating_sub(self.dice.below(BACK_MS)));
        let room = RoomName::from(format!("room{}", self.dice.below(ROOMS)));
        if self.dice.below(1_000) < QUIET_PERMILLE {
            self.quiet = QUIET_COMMANDS;
        }
        self.quiet = self.quiet.saturating_sub(1);
        let action = if self.quiet > 0 { self.going_home() } else { self.action() };
        (at, RoomCommand { room, action })
    }

    fn observe(
        &mut self,
        _: &(LogTime, RoomCommand),
        outcome: &Result<Vec<RoomEvent>, Reject>,
    ) -> Result<(), Fault> {
        let events = outcome.as_ref().map(Vec::as_slice).unwrap_or_default();
        if outcome.is_err() {
            *self.seen.entry("refused").or_default() += 1;
        }
        events.iter().try_for_each(|event| self.see(event))
    }

    fn seen(&self) -> EventCounts {
        self.seen.clone()
    }

    fn compare(&mut self, calls: &Calls) -> Result<(), Fault> {
        let rooms = &calls.rooms;
        let open: Vec<Room> = rooms.rooms().collect();
        let reported: Vec<Room> =
            self.reported.values().map(|reported| reported.room.clone()).collect();
        require(open == reported, || format!("open rooms are {open:?}, expected {reported:?}"))?;
        for (name, reported) in &self.reported {
            let same = reported.participants.values().eq(rooms.participants(name));
            require(same, || format!("{name} has other participants than its events reported"))?;
            let tracks: usize =
                reported.participants.values().map(|person| person.publications.len()).sum();
            *self.seen.entry("people in rooms").or_default() += reported.participants.len() as u64;
            for person in reported.participants.keys() {
                let received = rooms.subscriptions(name, person).len();
                require(received <= tracks, || format!("{person} receives more than there is"))?;
            }
        }
        Ok(())
    }
}

impl CallScript {
    fn see(&mut self, RoomEvent { room: name, kind: what }: &RoomEvent) -> Result<(), Fault> {
        let wrong = || Fault(format!("{name}: {what:?} was not due"));
        *self.seen.entry(name_of(what)).or_default() += 1;
        if let EventKind::RoomOpened(room) = what {
            let reported = RoomModel { room: room.clone(), participants: BTreeMap::new() };
            return match self.reported.insert(name.clone(), reported) {
                None => Ok(()),
                Some(_) => Err(wrong()),
            };
        }
        let reported = self.reported.get_mut(name).ok_or_else(wrong)?;
        let is_due = match what {
            EventKind::RoomChanged(room) => {
                reported.room = room.clone();
                true
            }
            EventKind::RoomClosed(..) => {
                let empty = reported.participants.is_empty();
                self.reported.remove(name);
                empty
            }
            EventKind::ParticipantJoined(who) => {
                reported.participants.insert(who.identity.clone(), who.clone()).is_none()
            }
            EventKind::ParticipantChanged(who) => {
                let old = reported.participants.insert(who.identity.clone(), who.clone());
                old.is_some_and(|old| who.version > old.version)
            }
            EventKind::ParticipantLeft(who, _) => {
                let old = reported.participants.remove(&who.identity);
                old.is_some_and(|old| old.sid == who.sid && old.publications.is_empty())
            }
            EventKind::TrackPublished(who, track) => {
                tracks(reported, who)?.insert(track.sid.clone(), track.clone()).is_none()
            }
            EventKind::TrackChanged(who, track) => {
                tracks(reported, who)?.insert(track.sid.clone(), track.clone()).is_some()
            }
            EventKind::TrackUnpublished(who, track) => {
                tracks(reported, who)?.remove(&track.sid).is_some()
            }
            _ => true,
        };
        if is_due { Ok(()) } else { Err(wrong()) }
    }

    fn action(&mut self) -> RoomAction {
        match self.dice.weighted(&[3, 1, 12, 2, 30, 100]) {
            0 => RoomAction::Create { sid: "RM_1".into(), settings: self.settings() },
            1 => RoomAction::Close,
            2 => RoomAction::Expire,
            3 => RoomAction::SetMetadata { metadata: format!("news{}", self.dice.below(9)) },
            4 => RoomAction::Join {
                room_sid: "RM_2".into(),
                create: self.dice.chance(80).then(|| self.settings()),
                participant: Box::new(self.participant()),
            },
            _ => RoomAction::Participant {
                identity: self.identity(),
                sid: self.dice.chance(10).then(|| format!("PA_{}", self.dice.below(9)).into()),
                action: self.participant_action(),
            },
        }
    }

    fn going_home(&mut self) -> RoomAction {
        if self.dice.chance(30) {
            return RoomAction::Expire;
        }
        let action = ParticipantAction::Leave { reason: LeaveReason::ClientInitiated };
        RoomAction::Participant { identity: self.identity(), sid: None, action }
    }

    fn identity(&mut self) -> Identity {
        format!("person{}", self.dice.below(PARTICIPANTS)).into()
    }

    fn track(&mut self) -> TrackSid {
        format!("TR_{}", self.dice.below(TRACKS)).into()
    }

    fn tracks(&mut self) -> BTreeSet<TrackSid> {
        (0..self.dice.below(4)).map(|_| self.track()).collect()
    }

    fn settings(&mut self) -> RoomSettings {
        RoomSettings {
            empty_timeout: Duration::from_secs(self.dice.below(60)),
            departure_timeout: Duration::from_secs(self.dice.below(20)),
            participants_max: if self.dice.chance(30) { 2 } else { 0 },
            ..RoomSettings::default()
        }
    }

    fn permission(&mut self) -> Permission {
        Permission {
            can_publish: self.dice.chance(90),
            can_subscribe: self.dice.chance(90),
            hidden: self.dice.chance(10),
            ..Permission::default()
        }
    }

    fn audience(&mut self) -> Audience {
        if self.dice.chance(70) {
            return Audience::All;
        }
        let access = |dice: &mut Self| {
            if dice.dice.chance(50) { TrackAccess::All } else { TrackAccess::Only(dice.tracks()) }
        };
        Audience::Only((0..self.dice.below(4)).map(|_| (self.identity(), access(self))).collect())
    }

    fn participant(&mut self) -> Participant {
        let identity = self.identity();
        Participant {
            permission: self.permission(),
            auto_subscribe: self.dice.chance(70),
            audience: self.audience(),
            ..Participant::new(format!("PA_{}", self.dice.below(9)).into(), identity)
        }
    }

    fn publication(&mut self) -> Publication {
        let kinds = [
            (Source::Camera, MediaKind::Video),
            (Source::Microphone, MediaKind::Audio),
            (Source::ScreenShare, MediaKind::Video),
        ];
        let (source, kind) =
            self.dice.pick(&kinds).copied().unwrap_or((Source::Unknown, MediaKind::Video));
        Publication::new(self.track(), kind, source)
    }

    fn participant_action(&mut self) -> ParticipantAction {
        match self.dice.weighted(&[6, 6, 3, 2, 20, 4, 5, 2, 6, 4]) {
            0 => ParticipantAction::Activate,
            1 => ParticipantAction::Leave { reason: LeaveReason::ClientInitiated },
            2 => ParticipantAction::Update {
                name: Some(format!("name{}", self.dice.below(9))),
                metadata: None,
                attributes: BTreeMap::from([("key".into(), format!("{}", self.dice.below(2)))]),
                by_self: self.dice.chance(50),
            },
            3 => ParticipantAction::SetPermission { permission: self.permission() },
            4 => ParticipantAction::Publish { publication: Box::new(self.publication()) },
            5 => ParticipantAction::Unpublish { track: self.track() },
            6 => ParticipantAction::SetMuted { track: self.track(), muted: self.dice.chance(50) },
            7 => ParticipantAction::UpdateTrack {
                track: self.track(),
                codec: Some(Codec::Vp8),
                encodings: None,
                audio_features: None,
            },
            8 => {
                let subscribed = self.dice.chance(50);
                ParticipantAction::SetSubscribed { tracks: self.tracks(), subscribed }
            }
            _ => ParticipantAction::SetAudience { audience: self.audience() },
        }
    }
}

fn tracks<'a>(
    reported: &'a mut RoomModel,
    who: &Identity,
) -> Result<&'a mut BTreeMap<TrackSid, Publication>, Fault> {
    let person = reported.participants.get_mut(who);
    let absent = || Fault(format!("{who} is not there and has a track"));
    person.map(|person| &mut person.publications).ok_or_else(absent)
}

const fn name_of(what: &EventKind) -> &'static str {
    match what {
        EventKind::RoomOpened(_) => "room opened",
        EventKind::RoomClosed(_, LeaveReason::RoomClosed) => "room expired",
        EventKind::ParticipantLeft(_, LeaveReason::DuplicateIdentity) => "participant replaced",
        EventKind::ParticipantLeft(..) => "participant left",
        EventKind::TrackPublished(..) => "track published",
        EventKind::TrackUnpublished(..) => "track unpublished",
        EventKind::SubscriptionsChanged { .. } => "subscriptions changed",
        _ => "other",
    }
}
