//! Egress reference model: one flat list, everything computed on demand.

use alloc::vec::Vec;

use proto::{
    egress::{
        Command, EgressState, EndReason,
        command::{Action, EgressHealth, Start, StreamNaming},
    },
    id::{EgressId, RoomName, StreamName},
};

const HOUR: u64 = 3_600_000;
const MINUTE: u64 = 60_000;

/// What the reference knows of an egress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Known {
    pub(super) id: EgressId,
    pub(super) room: RoomName,
    pub(super) stream: StreamName,
    pub(super) version: u32,
    pub(super) state: EgressState,
    /// Node and epoch.
    pub(super) holder: Option<(u16, u64)>,
    account: alloc::string::String,
    spec: proto::egress::EgressSpec,
    since: u64,
    alone_since: Option<u64>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Reference {
    now: u64,
    epoch: u64,
    /// In order of starting.
    pub(super) mixes: Vec<Known>,
}

/// The command is refused.
#[derive(Debug)]
pub(super) struct Refused;

const fn ended(mix: &Known) -> bool {
    matches!(mix.state, EgressState::Ended(_))
}

impl Reference {
    pub(super) fn room(&mut self, at: u64, room: &RoomName, is_open: bool) {
        self.now = self.now.max(at);
        for mix in self.mixes.iter_mut().filter(|mix| mix.room == *room && !ended(mix)) {
            mix.alone_since = (!is_open).then_some(self.now);
        }
    }

    pub(super) fn apply(
        &mut self,
        at: u64,
        command: &Command,
        open: &[RoomName],
    ) -> Result<(), Refused> {
        self.now = self.now.max(at);
        let now = self.now;
        let place = self.mixes.iter().position(|mix| mix.id == command.egress);
        let (place, action) = match (place, &command.action) {
            (None, Action::Start(start)) => return self.start(&command.egress, start, open),
            (None, Action::Update { .. } | Action::Stop) => return Err(Refused),
            (None, _) | (Some(_), Action::Start(_)) => return Ok(()),
            (Some(place), action) => (place, action),
        };
        let mix = &mut self.mixes[place];
        if ended(mix) {
            if matches!(action, Action::Expire) && now >= mix.since + HOUR {
                self.mixes.remove(place);
            }
            return if matches!(action, Action::Update { .. }) { Err(Refused) } else { Ok(()) };
        }
        let mut state = mix.state;
        let broken = if state == EgressState::Live { EgressState::Interrupted } else { state };
        match action {
            Action::Update { version, spec } => {
                if version.is_some_and(|version| version != mix.version) {
                    return Err(Refused);
                }
                mix.version += u32::from(mix.spec != **spec);
                mix.spec = (**spec).clone();
            }
            Action::Stop => state = EgressState::Ended(EndReason::Stopped),
            Action::Claim { node, instead_of } => {
                if mix.holder.map(|(_, epoch)| epoch) == *instead_of {
                    self.epoch += 1;
                    (mix.holder, state) = (Some((node.0, self.epoch)), broken);
                }
            }
            Action::Release { epoch } if mix.holder.is_some_and(|(_, held)| held == *epoch) => {
                (mix.holder, state) = (None, broken);
            }
            Action::Report { epoch, health, .. }
                if mix.holder.is_some_and(|(_, held)| held == *epoch) =>
            {
                state = match health {
                    EgressHealth::Live => EgressState::Live,
                    EgressHealth::Interrupted => broken,
                    EgressHealth::Failed => EgressState::Ended(EndReason::Failed),
                };
            }
            Action::Expire => {
                let is_silent = state != EgressState::Live && now >= mix.since + HOUR;
                if mix.alone_since.is_some_and(|since| now >= since + MINUTE) {
                    state = EgressState::Ended(EndReason::RoomClosed);
                } else if is_silent {
                    state = EgressState::Ended(EndReason::Failed);
                }
            }
            // Files and images change nothing of this.
            Action::Release { .. }
            | Action::Report { .. }
            | Action::Start(_)
            | Action::File { .. }
            | Action::FilesFinished { .. }
            | Action::MissingImages { .. } => {}
        }
        if state != mix.state {
            (mix.state, mix.since) = (state, now);
        }
        if ended(mix) {
            mix.holder = None;
        }
        Ok(())
    }

    fn start(&mut self, id: &EgressId, start: &Start, open: &[RoomName]) -> Result<(), Refused> {
        let last = self.mixes.iter().rev().find(|mix| mix.room == start.room);
        let stream = match (&start.stream, last) {
            (StreamNaming::Exactly(name), _) | (StreamNaming::Again { or: name }, None) => {
                name.clone()
            }
            (StreamNaming::Again { .. }, Some(last)) => last.stream.clone(),
        };
        let running = self.mixes.iter().filter(|m| !ended(m) && m.account == start.account).count();
        let is_taken =
            |mix: &Known| mix.stream == stream && (!ended(mix) || mix.room != start.room);
        let is_full = running >= start.quota.egresses as usize;
        if !open.contains(&start.room) || self.mixes.iter().any(is_taken) || is_full {
            return Err(Refused);
        }
        self.mixes.retain(|mix| mix.stream != stream);
        self.mixes.push(Known {
            id: id.clone(),
            room: start.room.clone(),
            stream,
            version: 1,
            state: EgressState::Starting,
            holder: None,
            account: start.account.clone(),
            spec: start.spec.clone(),
            since: self.now,
            alone_since: None,
        });
        Ok(())
    }
}
