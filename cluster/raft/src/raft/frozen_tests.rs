//! The frozen bytes of raft's messages and stored types, and of the feature level's.
//!
//! postcard has no field names or defaults, so any change of these types, also by a new version of
//! openraft, breaks rolling upgrades. Never change the bytes: put a struct of ours in between.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use openraft::{
    EntryPayload, Membership,
    raft::{
        AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendError,
        StreamAppendResult, TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse,
        VoteRequest, VoteResponse,
    },
};
use proto::level::Level;
use serde::{Serialize, de::DeserializeOwned};

use super::{
    snapshot::Header,
    types::{
        CommandBatch, LogId, RaftEntry, RaftVote, StoredMembership, Types, log_id_of, raft_vote,
        stored_entry,
    },
};
use crate::{
    Hello, Member,
    level::LevelRow,
    log::{EntryId, Vote},
    pending_proposals::{BatchId, Leadership},
};

const VOTE: RaftVote = raft_vote(Vote { term: 7, node: 2, committed: true });
const ID: LogId = log_id_of(EntryId { term: 6, node: 3, index: 300 });
const EARLIER: LogId = log_id_of(EntryId { term: 5, node: 4, index: 9 });
const MEMBERSHIP: &str = "02 0101 020102 02 0101610168 0201620168";
const BATCH: &str = "0300 0500000000000000 0700000000000000 02000000 6869";

#[track_caller]
fn same(bytes: &[u8], hex: &str) {
    let found: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    assert_eq!(found, hex.replace(' ', ""));
}

/// The value is written as `hex`, and reads back whole.
#[track_caller]
fn frozen<T: Serialize + DeserializeOwned>(value: &T, hex: &str) {
    let bytes = postcard::to_vec(value).unwrap();
    same(&bytes, hex);
    same(&postcard::to_vec(&postcard::from_bytes::<T>(&bytes).unwrap()).unwrap(), hex);
}

fn membership() -> Membership<u64, Member> {
    let member = |address: &str| Member { address: address.into(), http: "h".into() };
    let voters = vec![BTreeSet::from([1]), BTreeSet::from([1, 2])];
    Membership::new(voters, BTreeMap::from([(1, member("a")), (2, member("b"))])).unwrap()
}

fn entries() -> [RaftEntry; 3] {
    let origin = BatchId { node: 3, incarnation: 5, batch: 7 };
    let batch = CommandBatch::encode(origin, [Bytes::from("hi")].iter());
    [
        EntryPayload::Blank,
        EntryPayload::Normal(CommandBatch { at: 1000, batch }),
        EntryPayload::Membership(membership()),
    ]
    .map(|payload| RaftEntry { log_id: ID, payload })
}

#[test]
fn elections_keep_their_bytes() {
    frozen(&VoteRequest::<Types>::new(VOTE, Some(ID)), "070201 010603ac02 00");
    frozen(&VoteResponse::<Types>::new(VOTE, Some(ID), false), "070201 00 010603ac02");
    frozen(&TransferLeaderRequest::<Types>::new(VOTE, 4, Some(ID)), "070201 04 010603ac02");
    let actual = raft_vote(Vote { term: 8, node: 1, committed: false });
    let answer = frozen::<TransferLeaderResponse<Types>>;
    answer(&Ok(()), "00");
    answer(&Err(TransferLeaderError::VoteChanged { expected: VOTE, actual }), "0100 070201 080100");
    answer(
        &Err(TransferLeaderError::LogNotFlushed { expected: Some(ID), actual: None }),
        "0101 010603ac02 00",
    );
}

#[test]
fn replication_keeps_its_bytes() {
    let request = AppendEntriesRequest::<Types> {
        vote: VOTE,
        prev_log_id: Some(EARLIER),
        entries: entries().into(),
        leader_commit: Some(ID),
    };
    let entries = format!("0603ac02 00 0603ac02 01 e807 18 {BATCH} 0603ac02 02 {MEMBERSHIP}");
    frozen(&request, &format!("070201 01050409 03 {entries} 010603ac02"));
    let answer = frozen::<AppendEntriesResponse<Types>>;
    answer(&AppendEntriesResponse::Success, "00");
    answer(&AppendEntriesResponse::PartialSuccess(Some(ID)), "01 010603ac02");
    answer(&AppendEntriesResponse::Conflict, "02");
    answer(&AppendEntriesResponse::HigherVote(VOTE), "03 070201");
    let streamed = frozen::<StreamAppendResult<Types>>;
    streamed(&Ok(Some(ID)), "00 010603ac02");
    streamed(&Err(StreamAppendError::Conflict(ID)), "0100 0603ac02");
    streamed(&Err(StreamAppendError::HigherVote(VOTE)), "0101 070201");
    frozen(&Leadership { term: 7, node: 2 }, "0702");
}

#[test]
fn snapshots_rows_and_log_entries_keep_their_bytes() {
    frozen(&VOTE, "070201");
    frozen(&SnapshotResponse::<Types>::new(VOTE), "070201");
    let membership = StoredMembership::new(Some(EARLIER), membership());
    frozen(
        &Header { last: Some(ID), membership, at: 1000 },
        &format!("010603ac02 01050409 {MEMBERSHIP} e807"),
    );
    let [blank, normal, membership] = entries().map(|entry| stored_entry(entry).unwrap().payload);
    same(&blank, "");
    same(&normal, &format!("e803000000000000 {BATCH}"));
    same(&membership, MEMBERSHIP);
}

#[test]
fn the_feature_level_keeps_its_bytes() {
    let raise = CommandBatch::raise(0, Level(258));
    same(&raise.batch, &format!("{} 04000000 7f00 0201", "00".repeat(18)));
    assert_eq!(raise.raises_to(), Some(Level(258)));
    frozen(&LevelRow { level: Level(1), index: 300 }, "01 ac02");
    let hello = Hello {
        program: "p".into(),
        lowest: Level(2),
        highest: Level(4),
        level: Level(3),
        raised_at: 5,
        is_held: false,
        applied: Some(6),
    };
    frozen(&hello, "0170 02 04 03 05 00 0106");
}
