//! The replica that the domains' tests use. It is public, and behind no feature, so that tests and
//! program share one build of this crate.
#![expect(clippy::expect_used, reason = "only tests call it")]

use proto::{
    id::NodeId,
    level::Level,
    room::{Reject, RoomCommand, RoomSettings, command::RoomAction},
    store::{Batch, Memory},
    time::LogTime,
};

use crate::{
    Applied, Domain, Machine, Registration, Registry, Tick, Unreadable, encode, rooms::Rooms,
};

/// A machine with its rows and a clock.
pub struct Replica {
    pub machine: Machine,
    pub rows: Memory,
    /// The time of the next command.
    pub at: LogTime,
}

impl Replica {
    /// An empty replica. With `state_registry::DOMAINS`, every domain follows as in the program.
    #[must_use]
    pub fn new(domains: Registry) -> Self {
        Self { machine: Machine::new(domains), rows: Memory::default(), at: LogTime::default() }
    }

    /// Applies an encoded command at the highest level.
    ///
    /// # Errors
    /// It cannot be read whole.
    pub fn apply_bytes(&mut self, command: &[u8]) -> Result<Applied, Unreadable> {
        let mut batch = Batch::new();
        let applied = self.machine.apply(&self.rows, self.at, Level::MAX, command, &mut batch);
        self.rows.write(batch);
        applied
    }

    /// Applies a command at the highest level.
    ///
    /// # Errors
    /// It is rejected.
    pub fn apply<D: Domain>(&mut self, command: &D::Command) -> Result<D::Output, D::Reject> {
        self.apply_at::<D>(Level::MAX, command)
    }

    /// Applies a command at a level.
    ///
    /// # Errors
    /// It is rejected.
    pub fn apply_at<D: Domain>(
        &mut self,
        level: Level,
        command: &D::Command,
    ) -> Result<D::Output, D::Reject> {
        let is_registered = self.machine.domains().iter().any(|domain| domain.tag == D::TAG);
        assert!(is_registered, "the registry lacks {}", D::TRACE_NAME);
        let bytes = encode::<D>(command).expect("the command encodes");
        let (_tag, command) = bytes.split_first().expect("a command has a tag");

        // A crate's unit tests are a second build of it, whose types differ from those that the
        // registry was built with. So `D` itself applies the command, and the registry follows.
        let domain = Registration::of::<D>();
        let mut batch = Batch::new();
        let applied =
            self.machine.apply_in(&domain, &self.rows, self.at, level, command, &mut batch);
        self.rows.write(batch);
        *applied.expect("the command decodes").result.downcast().expect("the result is of `D`")
    }

    /// Applies an action to a room.
    ///
    /// # Errors
    /// It is rejected.
    pub fn room(&mut self, room: &str, action: RoomAction) -> Result<(), Reject> {
        self.apply::<Rooms>(&RoomCommand { room: room.into(), action })
    }

    /// Opens a room with the default settings.
    pub fn open(&mut self, room: &str) {
        let action = RoomAction::Create { sid: "RM_1".into(), settings: RoomSettings::default() };
        self.room(room, action).expect("the room opens");
    }

    /// Applies what is due to a leader that reaches these nodes, of which it is the first. Returns
    /// how many commands that were.
    pub fn tick(&mut self, reachable: &[u16]) -> usize {
        let tick = Tick {
            now: self.at,
            level: Level::MAX,
            leader: NodeId(*reachable.first().expect("the leader reaches itself")),
            reachable: &reachable.iter().copied().map(NodeId).collect(),
            state: self.machine.state(),
            rows: &self.rows,
        };
        let due = crate::due(self.machine.domains(), &tick);
        for command in &due {
            self.apply_bytes(command).expect("a due command decodes");
        }
        due.len()
    }
}
