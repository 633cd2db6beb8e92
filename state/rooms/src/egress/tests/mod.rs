//! Egress scenario tests; [`model`] checks random histories against a reference model.

mod exports;
mod model;
mod reference;
mod specs;
mod stories;

use alloc::{boxed::Box, string::ToString as _, vec::Vec};

use proto::{
    egress::{
        EgressCommand, EgressEvent, EgressSpec, Reject,
        command::{EgressAction, Quota, Start, StreamNaming},
    },
    id::NodeId,
    level::Level,
    media::Source,
    room::{Participant, command::RoomAction},
    time::LogTime,
};

use super::Egresses;
use crate::{Rooms, tests::make};

/// A start of an egress of `room` on behalf of the account `shop`.
fn start(room: &str, stream: &str) -> Start {
    Start {
        room: room.into(),
        stream: StreamNaming::Again { or: stream.into() },
        account: "shop".to_string(),
        spec: EgressSpec::default(),
        quota: Quota { egresses: 3, minutes: 0 },
    }
}

fn of(egress: &str, action: EgressAction) -> EgressCommand {
    EgressCommand { egress: egress.into(), action }
}

/// Rooms and their egresses, as a node has them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct TestState {
    rooms: Rooms,
    egresses: Egresses,
}

impl TestState {
    /// With an open room `hall` that does not close by itself.
    fn new() -> Self {
        let mut house = Self::default();
        house.publish("ada", 1);
        house
    }

    fn ask(
        &mut self,
        at: u64,
        egress: &str,
        action: EgressAction,
    ) -> Result<Vec<EgressEvent>, Reject> {
        self.egresses.apply(LogTime(at), &self.rooms, &of(egress, action))
    }

    fn start(&mut self, at: u64, egress: &str, start: Start) -> Result<Vec<EgressEvent>, Reject> {
        self.ask(at, egress, EgressAction::Start(Box::new(start)))
    }

    fn room(&mut self, at: u64, action: RoomAction) -> Vec<EgressEvent> {
        self.room_at_level(at, Level::MAX, action)
    }

    fn room_at_level(&mut self, at: u64, level: Level, action: RoomAction) -> Vec<EgressEvent> {
        let events = self.rooms.apply(LogTime(at), &make::command("hall", action)).unwrap();
        let mut all = self.egresses.end_orphans(LogTime(at), level, &self.rooms, &events);
        all.extend(self.egresses.follow(LogTime(at), &events));
        all
    }

    /// A participant joins on a node and publishes a camera.
    fn publish(&mut self, who: &str, node: u16) {
        let sid = ["PA_", who].concat();
        let person = Participant { node: NodeId(node), ..make::participant(who, &sid) };
        self.room(0, make::join(person));
        let track = make::publication(&["TR_", who].concat(), Source::Camera);
        self.room(0, make::of(who, make::publish(track)));
    }
}
