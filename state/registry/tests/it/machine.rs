//! Tests of dispatch, strict decoding and restoring, and the replica that the domains' tests use.

use alloc::{boxed::Box, collections::BTreeSet, string::String, vec, vec::Vec};

use proto::{
    egress::{
        self,
        command::{Quota, Start, StreamNaming},
    },
    id::NodeId,
    ingress,
    level::{CLUSTER_TAG, Level},
    room::{Command, Reject, RoomSettings, command::Action},
    store::{Batch, Memory},
    time::LogTime,
};

use crate::{
    Applied, DOMAINS, Domain, Machine, Tick, Unreadable,
    egress::Egresses,
    encode,
    ingress::Ingresses,
    rooms::{RoomTransactions, Rooms},
};

/// A machine with its rows and a clock.
#[derive(Default)]
pub(crate) struct Replica {
    pub(crate) machine: Machine,
    pub(crate) rows: Memory,
    pub(crate) at: LogTime,
}

impl Replica {
    fn apply_bytes(&mut self, command: &[u8]) -> Result<Applied, Unreadable> {
        self.apply_bytes_at(Level::MAX, command)
    }

    fn apply_bytes_at(&mut self, level: Level, command: &[u8]) -> Result<Applied, Unreadable> {
        let mut batch = Batch::new();
        let applied = self.machine.apply(&self.rows, self.at, level, command, &mut batch);
        self.rows.write(batch);
        applied
    }

    pub(crate) fn apply<D: Domain>(
        &mut self,
        command: &D::Command,
    ) -> Result<D::Output, D::Reject> {
        self.apply_at::<D>(Level::MAX, command)
    }

    pub(crate) fn apply_at<D: Domain>(
        &mut self,
        level: Level,
        command: &D::Command,
    ) -> Result<D::Output, D::Reject> {
        let applied = self.apply_bytes_at(level, &encode::<D>(command).unwrap()).unwrap();
        *applied.result.downcast().unwrap()
    }

    pub(crate) fn room(&mut self, room: &str, action: Action) -> Result<(), Reject> {
        self.apply::<Rooms>(&Command { room: room.into(), action })
    }

    pub(crate) fn open(&mut self, room: &str) {
        self.apply::<Rooms>(&create(room)).unwrap();
    }

    /// Applies what is due to a leader that reaches these nodes; returns how many commands.
    pub(crate) fn tick(&mut self, reachable: &[u16]) -> usize {
        let due = crate::due(&Tick {
            now: self.at,
            level: Level::MAX,
            leader: NodeId(reachable[0]),
            reachable: &reachable.iter().copied().map(NodeId).collect(),
            state: self.machine.state(),
            rows: &self.rows,
        });
        due.iter().for_each(|command| drop(self.apply_bytes(command).unwrap()));
        due.len()
    }
}

fn create(room: &str) -> Command {
    let action = Action::Create { sid: "RM_1".into(), settings: RoomSettings::default() };
    Command { room: room.into(), action }
}

#[test]
fn every_domain_has_a_tag_of_its_own() {
    let tags: BTreeSet<u8> = DOMAINS.iter().map(|domain| domain.tag).collect();
    assert_eq!(tags.len(), DOMAINS.len());
    assert!(tags.iter().all(|tag| *tag < CLUSTER_TAG));
}

#[test]
fn a_command_that_cannot_be_read_whole_is_an_error_and_changes_nothing() {
    let mut replica = Replica::default();
    let whole = encode::<Rooms>(&create("hall")).unwrap();
    for (bytes, error) in [
        (Vec::new(), Unreadable::Empty),
        (vec![99, 0], Unreadable::UnknownDomain(99)),
        (whole[..whole.len() - 1].to_vec(), Unreadable::Malformed(0)),
        ([&whole[..], &[0]].concat(), Unreadable::TrailingBytes(0)),
    ] {
        assert_eq!(replica.apply_bytes(&bytes).unwrap_err(), error);
    }
    assert_eq!(replica.rows, Memory::default());
}

#[test]
fn a_snapshot_stays_as_it_was() {
    let mut replica = Replica::default();
    replica.open("hall");
    let before = replica.machine.state().clone();
    replica.room("hall", Action::SetMetadata { metadata: "later".into() }).unwrap();
    replica.open("yard");
    assert_eq!(before.rooms.rooms().map(|room| room.settings.metadata).collect::<Vec<_>>(), [""]);
}

#[test]
fn a_transaction_takes_effect_whole_or_not_at_all() {
    let mut replica = Replica::default();
    let commands = vec![create("hall"), Command { room: "yard".into(), action: Action::Close }];
    assert!(replica.apply::<RoomTransactions>(&commands).is_err());
    assert_eq!(replica.rows, Memory::default());
    replica.open("yard");
    replica.apply::<RoomTransactions>(&commands).unwrap();
    assert_eq!(replica.machine.state().rooms.names().collect::<Vec<_>>(), [&"hall".into()]);
}

#[test]
fn an_egress_is_assigned_follows_its_room_and_is_restored_with_the_ingresses() {
    let mut replica = Replica::default();
    replica.open("hall");
    let action = egress::command::Action::Start(Box::new(Start {
        room: "hall".into(),
        stream: StreamNaming::Exactly("show".into()),
        account: "shop".into(),
        spec: egress::EgressSpec::default(),
        quota: Quota { egresses: 1, minutes: 0 },
    }));
    replica.apply::<Egresses>(&egress::Command { egress: "MX_1".into(), action }).unwrap();
    let guest = Box::new(ingress::IngressParticipant {
        room: "hall".into(),
        identity: "stage".into(),
        name: String::new(),
        metadata: String::new(),
        label: String::new(),
        enabled: true,
    });
    let action =
        ingress::Action::Create { input: ingress::Input::Stream { name: "film".into() }, guest };
    replica.apply::<Ingresses>(&ingress::Command { ingress: "IN_1".into(), action }).unwrap();
    assert_eq!((replica.tick(&[1, 2]), replica.tick(&[1, 2]), replica.tick(&[2])), (1, 0, 1));
    replica.at = LogTime(7);
    replica.room("hall", Action::Close).unwrap();
    let restored = Machine::restore(&replica.rows).unwrap();
    assert_eq!(restored.state().egresses, replica.machine.state().egresses);
    assert_eq!(restored.state().ingresses.ingresses().count(), 1);
    let egress = restored.state().egresses.egress(&"MX_1".into()).unwrap();
    assert_eq!((egress.holder.unwrap().node, egress.room_closed_at), (NodeId(2), Some(LogTime(7))));
}
