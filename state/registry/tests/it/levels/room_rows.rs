//! The rows of rooms: one for a room below level 4, and one for each member from then on.

use std::collections::BTreeMap;

use proptest::{collection::vec, prelude::*, sample::select, test_runner::RngSeed};
use proto::{
    grant::Permission,
    id::{DataTrackId, NodeId, TrackSid},
    level::Level,
    media::{MediaKind, PlayoutDelay, Source},
    room::{
        DataTrack, DataTrackSpec, LeaveReason, Participant, Publication, RoomCommand, RoomSettings,
        command::{DataTrackAction, ParticipantAction, RoomAction},
        model::Audience,
    },
    store::{Batch, space},
    time::LogTime,
};
use state_machine::{
    encode,
    rooms::{RoomTransactions, Rooms},
};

use super::Replica;

/// One name begins with the other, as the keys of their rows do.
const ROOMS: &[&str] = &["hall", "hall2"];
const WHOLE_ROOM: [u8; 2] = [space::ROOMS, 1];
const ROOM_HEAD: [u8; 2] = [space::ROOMS, 10];
const MEMBER: [u8; 2] = [space::ROOMS, 11];
const LEAVE: ParticipantAction = ParticipantAction::Leave { reason: LeaveReason::ClientInitiated };

/// Applies one command, or several as a transaction, and returns what was written.
fn apply(replica: &mut Replica, at: LogTime, level: Level, commands: &[RoomCommand]) -> Batch {
    let bytes = match commands {
        [command] => encode::<Rooms>(command),
        _ => encode::<RoomTransactions>(&commands.to_vec()),
    };
    let mut batch = Batch::new();
    replica.machine.apply(&replica.rows, at, level, &bytes.unwrap(), &mut batch).unwrap();
    replica.rows.write(batch.clone());
    batch
}

fn join(identity: &str, sid: &str) -> RoomAction {
    let participant = Box::new(Participant::new(sid.into(), identity.into()));
    RoomAction::Join { room_sid: "RM_1".into(), create: Some(RoomSettings::default()), participant }
}

fn of(identity: &str, action: ParticipantAction) -> RoomAction {
    RoomAction::Participant { identity: identity.into(), sid: None, action }
}

fn publish(track: TrackSid, trailer_features: Vec<i32>) -> ParticipantAction {
    let camera = Publication::new(track, MediaKind::Video, Source::Camera);
    ParticipantAction::publish(Publication { trailer_features, ..camera })
}

fn set_attribute(bytes: usize) -> ParticipantAction {
    let attributes = [("key".into(), "v".repeat(bytes))].into();
    ParticipantAction::Update { name: None, metadata: None, attributes, by_self: false }
}

fn participant_action() -> impl Strategy<Value = ParticipantAction> {
    (1..3_u16, any::<bool>()).prop_flat_map(|(handle, flag)| {
        let track = || TrackSid::from(format!("TR_{handle}"));
        let spec = DataTrackSpec { handle, name: handle.to_string(), ..DataTrackSpec::default() };
        let data = DataTrack { sid: track(), id: DataTrackId(1), subscriber_handle: 0, spec };
        let permission =
            Permission { can_publish: flag, can_publish_data: flag, ..Permission::default() };
        select(vec![
            LEAVE,
            publish(track(), Vec::new()),
            publish(track(), vec![1]),
            set_attribute(if flag { 3_000 } else { 0 }),
            ParticipantAction::Activate,
            ParticipantAction::Unpublish { track: track() },
            ParticipantAction::SetMuted { track: track(), muted: flag },
            ParticipantAction::SetSubscribed { tracks: [track()].into(), subscribed: flag },
            ParticipantAction::SetPermission { permission },
            ParticipantAction::SetAudience { audience: Audience::Only(BTreeMap::new()) },
            ParticipantAction::Migrate { node: NodeId(handle) },
            ParticipantAction::DataTracks(DataTrackAction::Publish(Box::new(data))),
            ParticipantAction::DataTracks(DataTrackAction::Unpublish { handle }),
            ParticipantAction::DataTracks(DataTrackAction::SetSubscribed([(track(), flag)].into())),
            ParticipantAction::DataTracks(DataTrackAction::SubscribeToAll),
        ])
    })
}

fn command() -> impl Strategy<Value = RoomCommand> {
    let identity = || select(&["ada", "bob", "cyd"][..]);
    let delay = PlayoutDelay { min_ms: 300, max_ms: 900 };
    let action = prop_oneof![
        2 => (identity(), any::<u64>().no_shrink()).prop_map(|(who, sid)| join(who, &format!("PA_{sid}"))),
        14 => (identity(), participant_action()).prop_map(|(who, action)| of(who, action)),
        1 => (identity(), select(ROOMS)).prop_map(|(who, source)| RoomAction::Forward {
            source: source.into(),
            identity: who.into(),
            room_sid: "RM_2".into(),
            settings: RoomSettings::default(),
        }),
        1 => select(vec![
            RoomAction::Create { sid: "RM_1".into(), settings: RoomSettings::default() },
            RoomAction::Close,
            RoomAction::Expire,
            RoomAction::SetMetadata { metadata: "news".into() },
            RoomAction::SetPlayoutDelay { sid: "RM_1".into(), delay },
            RoomAction::Lose { node: NodeId(1), until: LogTime(u64::MAX) },
        ]),
    ];
    (select(ROOMS), action).prop_map(|(room, action)| RoomCommand { room: room.into(), action })
}

/// Gates with a fixed seed; `PROPTEST_RNG_SEED` and `PROPTEST_CASES` make it a search.
fn config() -> ProptestConfig {
    let mut config = ProptestConfig::default();
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(2);
        config.cases = 64;
    }
    config
}

proptest! {
    #![proptest_config(config())]

    /// Commands of level 4 also come before the raise, which gives whole rooms with extensions.
    #[test]
    fn the_rows_hold_the_rooms_after_every_command_across_a_raise(
        steps in vec(prop_oneof![5 => vec(command(), 1), 1 => vec(command(), 2)], 1..300),
        raise in 0..100_u64,
    ) {
        let mut running = Replica::default();
        let mut restarted = Replica::default();
        for (index, commands) in (0_u64..).zip(&steps) {
            let at = LogTime(index * 10_000);
            let level = if index < raise { Level::LIBRARY } else { Level::STORE };
            let batch = apply(&mut running, at, level, commands);
            prop_assert_eq!(&apply(&mut restarted, at, level, commands), &batch);

            for (key, row) in batch.iter() {
                let is_of_other_level = if level < Level::STORE {
                    key.starts_with(&ROOM_HEAD) || key.starts_with(&MEMBER)
                } else {
                    key.starts_with(&WHOLE_ROOM) && row.is_some()
                };
                prop_assert!(!is_of_other_level);
            }

            restarted.restore();
            prop_assert_eq!(&restarted.machine.state().rooms, &running.machine.state().rooms);
        }
    }
}

/// What each command of one visit writes in a room of this size, in all domains.
fn visit(present: usize) -> [Batch; 5] {
    let mut replica = Replica::default();
    let mut in_hall = |action| {
        apply(
            &mut replica,
            LogTime(0),
            Level::STORE,
            &[RoomCommand { room: "hall".into(), action }],
        )
    };
    for number in 0..present {
        in_hall(join(&format!("user{number}"), &format!("PA_{number}")));
    }

    let actions = [
        join("ada", "PA_ada"),
        of("ada", publish("TR_1".into(), Vec::new())),
        of("ada", ParticipantAction::SetMuted { track: "TR_1".into(), muted: true }),
        of("ada", set_attribute(10)),
        of("ada", LEAVE),
    ];
    let batches = actions.map(in_hall);

    let rooms = &replica.machine.state().rooms;
    rooms.check_invariants();
    assert_eq!(rooms.participants(&"hall".into()).count(), present);
    batches
}

#[test]
fn a_participants_command_writes_as_much_among_5000_as_among_50() {
    /// Counts above 127 take a second byte: that of commands, and those in the call's history.
    const COUNTERS_MAX: usize = 16;
    let bytes = |batch: &Batch, prefix: &[u8]| -> usize {
        let rows = batch.iter().filter(|(key, _)| key.starts_with(prefix));
        rows.map(|(key, row)| key.len() + row.map_or(0, <[u8]>::len)).sum()
    };

    for (small, large) in visit(50).iter().zip(&visit(5_000)) {
        assert_eq!(large.len(), small.len());
        for prefix in [ROOM_HEAD, MEMBER] {
            assert_ne!(bytes(small, &prefix), 0);
            assert_eq!(bytes(large, &prefix), bytes(small, &prefix));
        }
        assert!(bytes(large, &[]) <= bytes(small, &[]) + COUNTERS_MAX);
    }
}
