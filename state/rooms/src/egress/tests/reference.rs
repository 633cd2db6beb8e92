//! Egress reference model: one flat list, everything computed on demand.

use alloc::vec::Vec;

use proto::{
    egress::{
        EgressCommand, EgressState, EndReason,
        command::{EgressAction, EgressHealth, Start, StreamNaming},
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
    pub(super) egresses: Vec<Known>,
}

/// The command is refused.
#[derive(Debug)]
pub(super) struct Refused;

const fn ended(egress: &Known) -> bool {
    matches!(egress.state, EgressState::Ended(_))
}

impl Reference {
    pub(super) fn room(&mut self, at: u64, room: &RoomName, is_open: bool) {
        self.now = self.now.max(at);
        for egress in
            self.egresses.iter_mut().filter(|egress| egress.room == *room && !ended(egress))
        {
            egress.alone_since = (!is_open).then_some(self.now);
        }
    }

    pub(super) fn apply(
        &mut self,
        at: u64,
        command: &EgressCommand,
        open: &[RoomName],
    ) -> Result<(), Refused> {
        self.now = self.now.max(at);
        let now = self.now;
        let place = self.egresses.iter().position(|egress| egress.id == command.egress);
        let (place, action) = match (place, &command.action) {
            (None, EgressAction::Start(start)) => return self.start(&command.egress, start, open),
            (None, EgressAction::Update { .. } | EgressAction::Stop) => return Err(Refused),
            (None, _) | (Some(_), EgressAction::Start(_)) => return Ok(()),
            (Some(place), action) => (place, action),
        };
        let egress = &mut self.egresses[place];
        if ended(egress) {
            if matches!(action, EgressAction::Expire) && now >= egress.since + HOUR {
                self.egresses.remove(place);
            }
            let is_update = matches!(action, EgressAction::Update { .. });
            return if is_update { Err(Refused) } else { Ok(()) };
        }
        let held_epoch = egress.holder.map(|(_, epoch)| epoch);
        let mut state = egress.state;
        let broken = if state == EgressState::Live { EgressState::Interrupted } else { state };
        match action {
            EgressAction::Update { version, spec } => {
                if version.is_some_and(|version| version != egress.version) {
                    return Err(Refused);
                }
                egress.version += u32::from(egress.spec != **spec);
                egress.spec = (**spec).clone();
            }
            EgressAction::Stop => state = EgressState::Ended(EndReason::Stopped),
            EgressAction::Claim { node, instead_of } => {
                if held_epoch == *instead_of {
                    self.epoch += 1;
                    (egress.holder, state) = (Some((node.0, self.epoch)), broken);
                }
            }
            EgressAction::Release { epoch } if held_epoch == Some(*epoch) => {
                (egress.holder, state) = (None, broken);
            }
            EgressAction::Report { epoch, health, .. } if held_epoch == Some(*epoch) => {
                state = match health {
                    EgressHealth::Live => EgressState::Live,
                    EgressHealth::Interrupted => broken,
                    EgressHealth::Failed => EgressState::Ended(EndReason::Failed),
                };
            }
            EgressAction::Expire => {
                let is_silent = state != EgressState::Live && now >= egress.since + HOUR;
                if egress.alone_since.is_some_and(|since| now >= since + MINUTE) {
                    state = EgressState::Ended(EndReason::RoomClosed);
                } else if is_silent {
                    state = EgressState::Ended(EndReason::Failed);
                }
            }
            // Files and images change nothing of this.
            EgressAction::Release { .. }
            | EgressAction::Report { .. }
            | EgressAction::Start(_)
            | EgressAction::File { .. }
            | EgressAction::FilesFinished { .. }
            | EgressAction::MissingImages { .. }
            | EgressAction::Exported(_)
            | EgressAction::Automate(_)
            | EgressAction::PathsChecked { .. } => {}
        }
        if state != egress.state {
            (egress.state, egress.since) = (state, now);
        }
        if ended(egress) {
            egress.holder = None;
        }
        Ok(())
    }

    fn start(&mut self, id: &EgressId, start: &Start, open: &[RoomName]) -> Result<(), Refused> {
        let last = self.egresses.iter().rev().find(|egress| egress.room == start.room);
        let stream = match (&start.stream, last) {
            (StreamNaming::Exactly(name), _) | (StreamNaming::Again { or: name }, None) => {
                name.clone()
            }
            (StreamNaming::Again { .. }, Some(last)) => last.stream.clone(),
        };
        let running =
            self.egresses.iter().filter(|m| !ended(m) && m.account == start.account).count();
        let is_recording = stream.as_str().starts_with("stoa.rec.");
        let is_taken = |egress: &Known| {
            let is_reserved = is_recording && egress.room != start.room;
            egress.stream == stream && (!ended(egress) || is_reserved)
        };
        let is_full = running >= start.quota.egresses as usize;
        if !open.contains(&start.room) || self.egresses.iter().any(is_taken) || is_full {
            return Err(Refused);
        }
        self.egresses.retain(|egress| egress.stream != stream);
        self.egresses.push(Known {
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
