//! Egress state machine: the room, output stream, lease and status of each egress.
//!
//! It runs beside [`Rooms`], on the same log and by the same rules. An egress follows its room:
//! [`Egresses::follow`] consumes room events. One node at a time holds the lease. Takeover is a
//! compare-and-set on the epoch, and reports from an earlier holder are ignored. The leader calls
//! [`Egresses::assignments`] to choose holders.
//!
//! Codemap: `check` spec validation; `lease` node assignment; `outputs` output files and their
//! export; `selection` its part of the room; `usage`
//! account quotas; `snapshot` rows.

mod check;
mod lease;
mod outputs;
mod selection;
mod snapshot;
#[cfg(test)]
mod tests;
mod usage;

use alloc::{boxed::Box, collections::BTreeMap, string::String, vec, vec::Vec};

use proto::{
    egress::{
        Egress, EgressCommand, EgressEvent, EgressOutputs, EgressSpec, EgressState, EndReason,
        PendingOutput, Push, PushState, Reject,
        command::{EgressAction, EgressHealth, Start, StreamNaming},
        event::EventKind,
        export::EXPORT_TIMEOUT,
        model::{EGRESSES_MAX, NAME_RESERVED_FOR, ROOM_GRACE, SILENT_MAX},
        outputs::FINALIZE_TIMEOUT,
    },
    id::{EgressId, RoomName, StreamName},
    level::{Level, Rule},
    room,
    time::LogTime,
};

use self::usage::Usage;
use crate::{
    Rooms,
    shared::{SharedMap, SharedSet},
};

/// Every egress that runs, and those that ended recently.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Egresses {
    /// The latest time something came with.
    at: LogTime,
    /// The last epoch that was given.
    epoch: u64,
    /// What accounts used of their minutes.
    used: BTreeMap<String, Usage>,
    egresses: SharedMap<EgressId, Egress>,
    index: Index,
}

/// What is derived from the egresses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Index {
    /// When something is to be done about each.
    due: SharedSet<(LogTime, EgressId)>,
    /// The egress that owns each stream name.
    streams: SharedMap<StreamName, EgressId>,
    /// Egresses by room, with the time they were asked for.
    rooms: SharedSet<(RoomName, LogTime, EgressId)>,
}

type Outcome = Result<Vec<EgressEvent>, Reject>;

impl Egresses {
    /// Applies a committed command. `rooms` is the state of the rooms at this place of the log.
    ///
    /// # Errors
    /// A [`Reject`] says why the command was refused; nothing but the time was changed by it.
    pub fn apply(&mut self, at: LogTime, rooms: &Rooms, command: &EgressCommand) -> Outcome {
        self.apply_at_level(at, Level::MAX, rooms, command)
    }

    /// Like [`Self::apply`], by the rules of a cluster's feature level instead of the newest.
    ///
    /// # Errors
    /// As [`Self::apply`].
    pub fn apply_at_level(
        &mut self,
        at: LogTime,
        level: Level,
        rooms: &Rooms,
        command: &EgressCommand,
    ) -> Outcome {
        self.at = self.at.max(at);
        let id = &command.egress;
        match &command.action {
            EgressAction::Start(start) => self.start(id, start, rooms, level),
            EgressAction::Update { version, spec } => self.update(id, *version, spec),
            EgressAction::Stop => {
                let egress = self.known(id)?;
                Ok(if egress.runs() { self.end(id, EndReason::Stopped) } else { Vec::new() })
            }
            EgressAction::Claim { node, instead_of } => Ok(self.claim(id, *node, *instead_of)),
            EgressAction::Release { epoch } => Ok(self.release(id, *epoch)),
            EgressAction::Report { epoch, health, version, pushes } => {
                Ok(self.report(id, *epoch, *health, (*version, pushes)))
            }
            EgressAction::Expire => Ok(self.expire(id)),
            EgressAction::File { was, file } => Ok(self.file(id, was, file)),
            EgressAction::FilesFinished { node, thumbnails } => {
                Ok(self.filed(id, *node, *thumbnails))
            }
            EgressAction::MissingImages { epoch, images } => Ok(self.miss(id, *epoch, images)),
            EgressAction::Exported(result) => Ok(self.exported(id, result)),
            // The machine keeps these in rows, and starts each egress by a command of its own.
            EgressAction::Automate(_) => Ok(Vec::new()),
            // The machine has the claims of paths.
            EgressAction::PathsChecked { .. } => Ok(Vec::new()),
        }
    }

    /// Forgets an egress that has ended, without waiting for its outputs or keeping its name.
    pub fn discard(&mut self, id: &EgressId) -> Option<EgressEvent> {
        self.forget(id).map(|egress| EgressEvent { kind: EventKind::Forgotten, egress })
    }

    /// Follows a log time that the operator has set back.
    pub const fn set_time_back(&mut self, to: LogTime) {
        self.at = to;
    }

    /// Notes which rooms have closed or reopened, for the egresses that wait for them without
    /// [`Rule::EgressEndsWithMeeting`].
    pub fn follow(&mut self, at: LogTime, events: &[room::RoomEvent]) -> Vec<EgressEvent> {
        self.at = self.at.max(at);
        let mut all = Vec::new();
        for event in events {
            let closed_at = match event.kind {
                room::event::EventKind::RoomOpened(_) => None,
                room::event::EventKind::RoomClosed(..) => Some(self.at),
                _ => continue,
            };
            let egresses: Vec<EgressId> =
                self.of_room(&event.room).map(|egress| egress.id.clone()).collect();
            for id in egresses {
                all.extend(self.change(&id, |egress| {
                    if egress.runs() {
                        egress.room_closed_at = closed_at;
                    }
                }));
            }
        }
        all
    }

    /// An egress, running or ended recently.
    #[must_use]
    pub fn egress(&self, id: &EgressId) -> Option<&Egress> {
        self.egresses.get(id)
    }

    /// Every egress, by id.
    pub fn egresses(&self) -> impl Iterator<Item = &Egress> {
        self.egresses.values()
    }

    /// The egresses of a room, the oldest first.
    pub fn of_room(&self, room: &RoomName) -> impl DoubleEndedIterator<Item = &Egress> {
        let from = (room.clone(), LogTime(0), EgressId::from(""));
        let to = (room.clone(), LogTime(u64::MAX), EgressId::from(""));
        self.index.rooms.range(from..to).filter_map(|(_, _, id)| self.egresses.get(id))
    }

    /// The egresses of the main room and the breakout rooms of a room's meeting.
    pub fn of_meeting(&self, room: &RoomName) -> impl Iterator<Item = &Egress> {
        let prefix = room.breakout_prefix();
        let from = (RoomName::from(prefix.as_str()), LogTime(0), EgressId::from(""));
        let following = self.index.rooms.range(from..);
        let of_breakouts = following.take_while(move |(own, ..)| own.as_str().starts_with(&prefix));
        let of_breakouts = of_breakouts.filter_map(|(_, _, id)| self.egresses.get(id));

        let main_room = RoomName::from(room.main_room());
        let of_main_room: Vec<&Egress> = self.of_room(&main_room).collect();
        of_main_room.into_iter().chain(of_breakouts)
    }

    /// The egresses about which [`EgressAction::Expire`] does something at a time, the first to be
    /// due first.
    pub fn due(&self, at: LogTime) -> impl Iterator<Item = &EgressId> {
        self.index.due.iter().take_while(move |(due, _)| *due <= at).map(|(_, id)| id)
    }

    /// Checks the spec of an automatic egress, but for what depends on a participant or a track.
    ///
    /// # Errors
    /// [`Reject::SpecInvalid`].
    pub fn check_template(spec: &EgressSpec) -> Result<(), Reject> {
        check::spec(&EgressSpec { exports: Box::default(), passthrough: None, ..spec.clone() })
    }

    /// The event that reports an automatic egress which was refused. The egress is not kept.
    #[must_use]
    pub fn not_started(&self, id: &EgressId, start: &Start) -> EgressEvent {
        let egress = self.new_egress(id, start, "".into(), start.spec.clone());
        let state = EgressState::Ended(EndReason::NotStarted);
        EgressEvent { kind: EventKind::Ended, egress: Egress { state, ..egress } }
    }

    fn known(&self, id: &EgressId) -> Result<&Egress, Reject> {
        self.egresses.get(id).ok_or_else(|| Reject::EgressNotFound { egress: id.clone() })
    }

    fn start(&mut self, id: &EgressId, start: &Start, rooms: &Rooms, level: Level) -> Outcome {
        if self.egresses.contains_key(id) {
            return Ok(Vec::new());
        }
        check::id(id.as_str())?;
        check::id(&start.account)?;
        let spec = selection::resolve(start, rooms, self.at, level)?;
        check::spec(&spec)?;
        if rooms.room(&start.room).is_none() {
            return Err(Reject::RoomNotFound { room: start.room.clone() });
        }
        let (stream, earlier) = self.name(start, level)?;
        self.check_quota(start)?;
        if earlier.is_none() && self.egresses.len() >= EGRESSES_MAX {
            return Err(too_many(EGRESSES_MAX));
        }
        let forgotten = earlier.and_then(|earlier| self.forget(&earlier));
        let egress = self.new_egress(id, start, stream, spec);
        self.index.file(&egress);
        self.egresses.insert(id.clone(), egress.clone());
        let forgotten = forgotten.map(|egress| EgressEvent { kind: EventKind::Forgotten, egress });
        Ok(forgotten
            .into_iter()
            .chain([EgressEvent { kind: EventKind::Started, egress }])
            .collect())
    }

    fn new_egress(
        &self,
        id: &EgressId,
        start: &Start,
        stream: StreamName,
        spec: EgressSpec,
    ) -> Egress {
        Egress {
            id: id.clone(),
            room: start.room.clone(),
            stream,
            account: start.account.clone(),
            version: 1,
            state: EgressState::Starting,
            since: self.at,
            created_at: self.at,
            holder: None,
            room_closed_at: None,
            pushes: vec![Push { since: self.at, ..Push::default() }; spec.targets.len()],
            outputs: EgressOutputs::default(),
            missing: Vec::new(),
            spec,
        }
    }

    /// The name of a new egress's stream, and the ended egress that had it.
    fn name(&self, start: &Start, level: Level) -> Result<(StreamName, Option<EgressId>), Reject> {
        let name = match &start.stream {
            StreamNaming::Exactly(name) => name,
            StreamNaming::Again { or } => {
                let mut broadcasts = self.of_room(&start.room);
                broadcasts.rfind(|it| !it.spec.ends_with_room()).map_or(or, |last| &last.stream)
            }
        };
        check::stream(name)?;
        let Some(earlier) = self.index.streams.get(name).and_then(|id| self.egresses.get(id))
        else {
            return Ok((name.clone(), None));
        };
        if earlier.runs() || earlier.awaits_export() {
            return Err(Reject::AlreadyLive { stream: name.clone() });
        }
        // A back end hands out a broadcast's URLs itself. The routes refuse the tokens of one room.
        let is_reusable = level.has(Rule::ReusedStreamNames) && earlier.is_broadcast();
        if earlier.room != start.room && !is_reusable {
            return Err(Reject::StreamReserved { stream: name.clone() });
        }
        Ok((name.clone(), Some(earlier.id.clone())))
    }

    fn update(&mut self, id: &EgressId, version: Option<u32>, spec: &EgressSpec) -> Outcome {
        let egress = self.known(id)?;
        if !egress.runs() {
            return Err(Reject::EgressEnded { egress: id.clone() });
        }
        if version.is_some_and(|version| version != egress.version) {
            return Err(Reject::VersionChanged { version: egress.version });
        }
        check::spec(spec)?;
        if !check::keeps_fixed(&egress.spec, spec) {
            return Err(Reject::SpecFixed);
        }
        if *spec == egress.spec {
            return Ok(Vec::new());
        }
        let at = self.at;
        Ok(self.change(id, |egress| {
            // A target that stays keeps its state.
            let states = spec.targets.iter().map(|target| {
                let before = egress.spec.targets.iter().position(|other| other == target);
                let before = before.and_then(|index| egress.pushes.get(index).copied());
                before.unwrap_or_else(|| Push { since: at, ..Push::default() })
            });
            egress.pushes = states.collect();
            egress.missing.retain(|name| spec.canvas.images().any(|image| image == name));
            egress.spec = spec.clone();
            egress.version = egress.version.saturating_add(1);
        }))
    }

    fn report(
        &mut self,
        id: &EgressId,
        epoch: u64,
        health: EgressHealth,
        (version, pushes): (u32, &[PushState]),
    ) -> Vec<EgressEvent> {
        let holds = |egress: &&Egress| egress.holder.is_some_and(|holder| holder.epoch == epoch);
        if self.egresses.get(id).filter(|egress| egress.runs()).filter(holds).is_none() {
            return Vec::new();
        }
        if health == EgressHealth::Failed {
            return self.end(id, EndReason::Failed);
        }
        let at = self.at;
        self.change(id, |egress| {
            let state = match (health, egress.state) {
                (EgressHealth::Live, _) => EgressState::Live,
                (EgressHealth::Interrupted | EgressHealth::Failed, state) => interrupted(state),
            };
            set_state(egress, state, at);
            if version == egress.version {
                for (push, state) in egress.pushes.iter_mut().zip(pushes) {
                    if push.state != *state {
                        *push = Push { state: *state, since: at };
                    }
                }
            }
        })
    }

    fn miss(&mut self, id: &EgressId, epoch: u64, images: &[String]) -> Vec<EgressEvent> {
        self.change(id, |egress| {
            if egress.runs() && egress.holder.is_some_and(|holder| holder.epoch == epoch) {
                // Images no longer in the spec come from a stale report.
                let is_missing = |name: &&str| images.iter().any(|image| image == name);
                let missing = egress.spec.canvas.images().filter(is_missing);
                egress.missing = missing.map(Into::into).collect();
            }
        })
    }

    fn expire(&mut self, id: &EgressId) -> Vec<EgressEvent> {
        let Some(mix) =
            self.egresses.get(id).filter(|mix| due_at(mix).is_some_and(|due| due <= self.at))
        else {
            return Vec::new();
        };
        if !mix.runs() && (mix.awaits_export() || self.at < mix.since + NAME_RESERVED_FOR) {
            return self.settle(id);
        }
        if !mix.runs() {
            let forgotten = self.forget(id);
            return forgotten
                .map(|egress| EgressEvent { kind: EventKind::Forgotten, egress })
                .into_iter()
                .collect();
        }
        let is_without_room = mix.room_closed_at.is_some_and(|at| at + ROOM_GRACE <= self.at);
        let reason = if is_without_room { EndReason::RoomClosed } else { EndReason::Failed };
        self.end(id, reason)
    }

    fn end(&mut self, id: &EgressId, reason: EndReason) -> Vec<EgressEvent> {
        let at = self.at;
        let mut events = self.change(id, |egress| {
            egress.outputs.waits = outputs::waits(egress);
            set_state(egress, EgressState::Ended(reason), at);
            egress.holder = None;
            egress.room_closed_at = None;
        });
        for event in &mut events {
            event.kind = EventKind::Ended;
            self.charge(&event.egress);
        }
        events
    }

    /// Changes an egress and reindexes it; emits an event if it differs.
    fn change(&mut self, id: &EgressId, change: impl FnOnce(&mut Egress)) -> Vec<EgressEvent> {
        let Some(egress) = self.egresses.get_mut(id) else { return Vec::new() };
        let before = egress.clone();
        change(egress);
        if *egress == before {
            return Vec::new();
        }
        self.index.unfile(&before);
        self.index.file(egress);
        vec![EgressEvent { kind: EventKind::Changed, egress: egress.clone() }]
    }

    fn forget(&mut self, id: &EgressId) -> Option<Egress> {
        let egress = self.egresses.remove(id)?;
        self.index.unfile(&egress);
        Some(egress)
    }
}

impl Index {
    fn file(&mut self, egress: &Egress) {
        self.due.extend(due_at(egress).map(|at| (at, egress.id.clone())));
        self.streams.insert(egress.stream.clone(), egress.id.clone());
        self.rooms.insert((egress.room.clone(), egress.created_at, egress.id.clone()));
    }

    fn unfile(&mut self, egress: &Egress) {
        if let Some(at) = due_at(egress) {
            self.due.remove(&(at, egress.id.clone()));
        }
        self.streams.remove(&egress.stream);
        self.rooms.remove(&(egress.room.clone(), egress.created_at, egress.id.clone()));
    }
}

/// When something is to be done about an egress.
fn due_at(egress: &Egress) -> Option<LogTime> {
    let silent = match egress.state {
        EgressState::Ended(_) => {
            let after = match egress.outputs.waits {
                Some(PendingOutput::Files(_) | PendingOutput::Store) => FINALIZE_TIMEOUT,
                Some(PendingOutput::Export) => EXPORT_TIMEOUT,
                None => NAME_RESERVED_FOR,
            };
            return Some(egress.since + after);
        }
        EgressState::Live => None,
        EgressState::Starting | EgressState::Interrupted => Some(egress.since + SILENT_MAX),
    };
    let alone = egress.room_closed_at.map(|at| at + ROOM_GRACE);
    silent.into_iter().chain(alone).min()
}

fn set_state(egress: &mut Egress, state: EgressState, at: LogTime) {
    if egress.state != state {
        (egress.state, egress.since) = (state, at);
    }
}

/// What becomes of a state when nothing comes out any more.
const fn interrupted(state: EgressState) -> EgressState {
    match state {
        EgressState::Live | EgressState::Interrupted => EgressState::Interrupted,
        EgressState::Starting | EgressState::Ended(_) => state,
    }
}

fn too_many(limit: usize) -> Reject {
    Reject::TooManyEgresses { limit: u32::try_from(limit).unwrap_or(u32::MAX) }
}
