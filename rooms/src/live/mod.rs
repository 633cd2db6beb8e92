//! Egress state machine: the room, output stream, lease and status of each egress.
//!
//! It runs beside [`Rooms`], on the same log and by the same rules. An egress follows its room:
//! [`Egresses::follow`] consumes room events. One node at a time holds the lease. Takeover is a
//! compare-and-set on the epoch, and reports from an earlier holder are ignored. The leader calls
//! [`Egresses::assignments`] to choose holders.
//!
//! Codemap: `check` spec validation; `lease` node assignment; `outputs` output files; `usage`
//! account quotas; `snapshot` rows.

mod check;
mod lease;
mod made;
mod snapshot;
#[cfg(test)]
mod tests;
mod usage;

use alloc::{
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec,
    vec::Vec,
};

use proto::{
    id::{MixId, RoomName, StreamName},
    live::{
        Command, EndReason, Event, Made, Mix, MixSpec, MixState, Push, PushState, Reject,
        command::{Action, Health, Naming, Start},
        event::What,
        made::SETTLED_WITHIN,
        mix::{MIXES_MAX, NAME_KEPT, ROOM_GRACE, SILENT_MAX},
    },
    room,
    time::LogTime,
};

use self::usage::Usage;
use crate::Rooms;

/// Every egress that runs, and those that ended recently.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mixes {
    /// The latest time something came with.
    at: LogTime,
    /// The last epoch that was given.
    epoch: u64,
    /// What accounts used of their minutes.
    used: BTreeMap<String, Usage>,
    mixes: BTreeMap<MixId, Mix>,
    index: Index,
}

/// What is derived from the egresses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Index {
    /// When something is to be done about each.
    due: BTreeSet<(LogTime, MixId)>,
    /// The egress that owns each stream name.
    streams: BTreeMap<StreamName, MixId>,
    /// Egresses by room, with the time they were asked for.
    rooms: BTreeSet<(RoomName, LogTime, MixId)>,
}

type Outcome = Result<Vec<Event>, Reject>;

impl Mixes {
    /// Applies a committed command. `rooms` is the state of the rooms at this place of the log.
    ///
    /// # Errors
    /// A [`Reject`] says why the command was refused; nothing but the time was changed by it.
    pub fn apply(&mut self, at: LogTime, rooms: &Rooms, command: &Command) -> Outcome {
        self.at = self.at.max(at);
        let id = &command.mix;
        match &command.action {
            Action::Start(start) => self.start(id, start, rooms),
            Action::Update { version, spec } => self.update(id, *version, spec),
            Action::Stop => {
                let mix = self.known(id)?;
                Ok(if mix.runs() { self.end(id, EndReason::Stopped) } else { Vec::new() })
            }
            Action::Claim { node, instead_of } => Ok(self.claim(id, *node, *instead_of)),
            Action::Release { epoch } => Ok(self.release(id, *epoch)),
            Action::Report { epoch, health, version, pushes } => {
                Ok(self.report(id, *epoch, *health, (*version, pushes)))
            }
            Action::Expire => Ok(self.expire(id)),
            Action::File { was, file } => Ok(self.file(id, was, file)),
            Action::Filed { node, shots } => Ok(self.filed(id, *node, *shots)),
            Action::Missing { epoch, images } => Ok(self.miss(id, *epoch, images)),
        }
    }

    /// Takes note of what happened to rooms: their egresses wait for them for a while.
    pub fn follow(&mut self, at: LogTime, events: &[room::Event]) -> Vec<Event> {
        self.at = self.at.max(at);
        let mut all = Vec::new();
        for event in events {
            let closed_at = match event.what {
                room::event::What::RoomOpened(_) => None,
                room::event::What::RoomClosed(..) => Some(self.at),
                _ => continue,
            };
            let mixes: Vec<MixId> = self.of_room(&event.room).map(|mix| mix.id.clone()).collect();
            for id in mixes {
                all.extend(self.change(&id, |mix| {
                    if mix.runs() {
                        mix.room_closed_at = closed_at;
                    }
                }));
            }
        }
        all
    }

    /// An egress, running or ended recently.
    #[must_use]
    pub fn mix(&self, id: &MixId) -> Option<&Mix> {
        self.mixes.get(id)
    }

    /// Every egress, by id.
    pub fn mixes(&self) -> impl Iterator<Item = &Mix> {
        self.mixes.values()
    }

    /// The egresses of a room, the oldest first.
    pub fn of_room(&self, room: &RoomName) -> impl DoubleEndedIterator<Item = &Mix> {
        let from = (room.clone(), LogTime(0), MixId::from(""));
        let to = (room.clone(), LogTime(u64::MAX), MixId::from(""));
        self.index.rooms.range(from..to).filter_map(|(_, _, id)| self.mixes.get(id))
    }

    /// The egresses about which [`Action::Expire`] does something at a time, the first to be due
    /// first.
    pub fn due(&self, at: LogTime) -> impl Iterator<Item = &MixId> {
        self.index.due.iter().take_while(move |(due, _)| *due <= at).map(|(_, id)| id)
    }

    fn known(&self, id: &MixId) -> Result<&Mix, Reject> {
        self.mixes.get(id).ok_or_else(|| Reject::MixNotFound { mix: id.clone() })
    }

    fn start(&mut self, id: &MixId, start: &Start, rooms: &Rooms) -> Outcome {
        if self.mixes.contains_key(id) {
            return Ok(Vec::new());
        }
        check::id(id.as_str())?;
        check::id(&start.account)?;
        check::spec(&start.spec)?;
        if rooms.room(&start.room).is_none() {
            return Err(Reject::RoomNotFound { room: start.room.clone() });
        }
        let (stream, earlier) = self.name(start)?;
        self.check_allowance(start)?;
        if earlier.is_none() && self.mixes.len() >= MIXES_MAX {
            return Err(too_many(MIXES_MAX));
        }
        let forgotten = earlier.and_then(|earlier| self.forget(&earlier));
        let mix = Mix {
            id: id.clone(),
            room: start.room.clone(),
            stream,
            account: start.account.clone(),
            spec: start.spec.clone(),
            version: 1,
            state: MixState::Starting,
            since: self.at,
            created_at: self.at,
            holder: None,
            room_closed_at: None,
            pushes: vec![Push { since: self.at, ..Push::default() }; start.spec.targets.len()],
            made: Made::default(),
            missing: Vec::new(),
        };
        self.index.file(&mix);
        self.mixes.insert(id.clone(), mix.clone());
        let forgotten = forgotten.map(|mix| Event { what: What::Forgotten, mix });
        Ok(forgotten.into_iter().chain([Event { what: What::Started, mix }]).collect())
    }

    /// The name of a new egress's stream, and the ended egress that had it.
    fn name(&self, start: &Start) -> Result<(StreamName, Option<MixId>), Reject> {
        let name = match &start.stream {
            Naming::Exactly(name) => name,
            Naming::Again { or } => {
                self.of_room(&start.room).next_back().map_or(or, |last| &last.stream)
            }
        };
        check::stream(name)?;
        let Some(earlier) = self.index.streams.get(name).and_then(|id| self.mixes.get(id)) else {
            return Ok((name.clone(), None));
        };
        if earlier.runs() {
            return Err(Reject::AlreadyLive { stream: name.clone() });
        }
        if earlier.room != start.room {
            return Err(Reject::StreamKept { stream: name.clone() });
        }
        Ok((name.clone(), Some(earlier.id.clone())))
    }

    fn update(&mut self, id: &MixId, version: Option<u32>, spec: &MixSpec) -> Outcome {
        let mix = self.known(id)?;
        if !mix.runs() {
            return Err(Reject::MixEnded { mix: id.clone() });
        }
        if version.is_some_and(|version| version != mix.version) {
            return Err(Reject::VersionChanged { version: mix.version });
        }
        check::spec(spec)?;
        let fixed = |spec: &MixSpec| (spec.video.is_some(), spec.audio, spec.unmixed);
        if fixed(spec) != fixed(&mix.spec) {
            return Err(Reject::SpecFixed);
        }
        if *spec == mix.spec {
            return Ok(Vec::new());
        }
        let at = self.at;
        Ok(self.change(id, |mix| {
            // A target that stays keeps its state.
            let states = spec.targets.iter().map(|target| {
                let before = mix.spec.targets.iter().position(|other| other == target);
                let before = before.and_then(|index| mix.pushes.get(index).copied());
                before.unwrap_or_else(|| Push { since: at, ..Push::default() })
            });
            mix.pushes = states.collect();
            mix.missing.retain(|name| spec.canvas.images().any(|image| image == name));
            mix.spec = spec.clone();
            mix.version = mix.version.saturating_add(1);
        }))
    }

    fn report(
        &mut self,
        id: &MixId,
        epoch: u64,
        health: Health,
        (version, pushes): (u32, &[PushState]),
    ) -> Vec<Event> {
        let holds = |mix: &&Mix| mix.holder.is_some_and(|holder| holder.epoch == epoch);
        if self.mixes.get(id).filter(|mix| mix.runs()).filter(holds).is_none() {
            return Vec::new();
        }
        if health == Health::Failed {
            return self.end(id, EndReason::Failed);
        }
        let at = self.at;
        self.change(id, |mix| {
            let state = match (health, mix.state) {
                (Health::Live, _) => MixState::Live,
                (Health::Interrupted | Health::Failed, state) => interrupted(state),
            };
            set_state(mix, state, at);
            if version == mix.version {
                for (push, state) in mix.pushes.iter_mut().zip(pushes) {
                    if push.state != *state {
                        *push = Push { state: *state, since: at };
                    }
                }
            }
        })
    }

    fn miss(&mut self, id: &MixId, epoch: u64, images: &[String]) -> Vec<Event> {
        self.change(id, |mix| {
            if mix.runs() && mix.holder.is_some_and(|holder| holder.epoch == epoch) {
                // Images no longer in the spec come from a stale report.
                let is_missing = |name: &&str| images.iter().any(|image| image == name);
                let missing = mix.spec.canvas.images().filter(is_missing);
                mix.missing = missing.map(Into::into).collect();
            }
        })
    }

    fn expire(&mut self, id: &MixId) -> Vec<Event> {
        let Some(mix) =
            self.mixes.get(id).filter(|mix| due_at(mix).is_some_and(|due| due <= self.at))
        else {
            return Vec::new();
        };
        if !mix.runs() && self.at < mix.since + NAME_KEPT {
            return self.settle(id);
        }
        if !mix.runs() {
            let forgotten = self.forget(id);
            return forgotten.map(|mix| Event { what: What::Forgotten, mix }).into_iter().collect();
        }
        let is_without_room = mix.room_closed_at.is_some_and(|at| at + ROOM_GRACE <= self.at);
        let reason = if is_without_room { EndReason::RoomClosed } else { EndReason::Failed };
        self.end(id, reason)
    }

    fn end(&mut self, id: &MixId, reason: EndReason) -> Vec<Event> {
        let at = self.at;
        let mut events = self.change(id, |mix| {
            mix.made.waits = made::waits(mix);
            set_state(mix, MixState::Ended(reason), at);
            mix.holder = None;
            mix.room_closed_at = None;
        });
        for event in &mut events {
            event.what = What::Ended;
            self.charge(&event.mix);
        }
        events
    }

    /// Changes an egress and reindexes it; emits an event if it differs.
    fn change(&mut self, id: &MixId, change: impl FnOnce(&mut Mix)) -> Vec<Event> {
        let Some(mix) = self.mixes.get_mut(id) else { return Vec::new() };
        let before = mix.clone();
        change(mix);
        if *mix == before {
            return Vec::new();
        }
        self.index.unfile(&before);
        self.index.file(mix);
        vec![Event { what: What::Changed, mix: mix.clone() }]
    }

    fn forget(&mut self, id: &MixId) -> Option<Mix> {
        let mix = self.mixes.remove(id)?;
        self.index.unfile(&mix);
        Some(mix)
    }
}

impl Index {
    fn file(&mut self, mix: &Mix) {
        self.due.extend(due_at(mix).map(|at| (at, mix.id.clone())));
        self.streams.insert(mix.stream.clone(), mix.id.clone());
        self.rooms.insert((mix.room.clone(), mix.created_at, mix.id.clone()));
    }

    fn unfile(&mut self, mix: &Mix) {
        if let Some(at) = due_at(mix) {
            self.due.remove(&(at, mix.id.clone()));
        }
        self.streams.remove(&mix.stream);
        self.rooms.remove(&(mix.room.clone(), mix.created_at, mix.id.clone()));
    }
}

/// When something is to be done about an egress.
fn due_at(mix: &Mix) -> Option<LogTime> {
    let silent = match mix.state {
        MixState::Ended(_) => {
            let after = if mix.made.waits.is_some() { SETTLED_WITHIN } else { NAME_KEPT };
            return Some(mix.since + after);
        }
        MixState::Live => None,
        MixState::Starting | MixState::Interrupted => Some(mix.since + SILENT_MAX),
    };
    let alone = mix.room_closed_at.map(|at| at + ROOM_GRACE);
    silent.into_iter().chain(alone).min()
}

fn set_state(mix: &mut Mix, state: MixState, at: LogTime) {
    if mix.state != state {
        (mix.state, mix.since) = (state, at);
    }
}

/// What becomes of a state when nothing comes out any more.
const fn interrupted(state: MixState) -> MixState {
    match state {
        MixState::Live | MixState::Interrupted => MixState::Interrupted,
        MixState::Starting | MixState::Ended(_) => state,
    }
}

fn too_many(limit: usize) -> Reject {
    Reject::TooManyMixes { limit: u32::try_from(limit).unwrap_or(u32::MAX) }
}
