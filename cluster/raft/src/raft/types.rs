//! openraft type configuration and the encoding of command batches.

use std::{convert::Infallible, fmt};

use bytes::{Buf, BufMut, Bytes, BytesMut};
use openraft::{EntryPayload, vote::leader_id_adv};
use postcard::{DecodeError, DeserializerError, SerializerError, UnexpectedEnd};
use proto::{
    cluster::ClusterId,
    level::{CLUSTER_TAG, Level},
};
use serde::{Deserialize, Serialize};

use crate::{
    log::{Entry, EntryId, EntryKind, Vote},
    member::Member,
    pending_proposals::BatchId,
};

openraft::declare_raft_types!(
    /// The types of our log.
    pub(crate) Types:
        D = CommandBatch,
        R = EmptyResponse,
        NodeId = u64,
        Node = Member,
);

pub(crate) type LogId = openraft::type_config::alias::LogIdOf<Types>;
pub(crate) type RaftEntry = openraft::type_config::alias::EntryOf<Types>;
pub(crate) type RaftVote = openraft::type_config::alias::VoteOf<Types>;
pub(crate) type StoredMembership = openraft::type_config::alias::StoredMembershipOf<Types>;
pub(crate) type SnapshotMeta = openraft::type_config::alias::SnapshotMetaOf<Types>;
type LeaderId = leader_id_adv::LeaderId<u64, u64>;

/// Answers go out by the local log, so consensus carries none.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct EmptyResponse;

/// One entry's commands: the batch of one proposer, with the leader's time.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CommandBatch {
    /// Milliseconds since the Unix epoch by the leader's clock; clamped when applied.
    pub(crate) at: u64,
    /// As [`CommandBatch::encode`] writes it: read only by who applies it.
    pub(crate) batch: Bytes,
}

const ORIGIN_BYTES: usize = 18;
/// The origin of the cluster's own commands. No proposer has this incarnation.
const CLUSTER_ORIGIN: BatchId = BatchId { node: 0, incarnation: 0, batch: 0 };
/// The byte after [`CLUSTER_TAG`] in a raise of the feature level.
const RAISE: u8 = 0;
/// The byte after [`CLUSTER_TAG`] in the entry that gives the cluster its id (`Rule::ClusterId`).
const NAME: u8 = 1;
/// The byte after [`CLUSTER_TAG`] in the entry that sets log time back (`Rule::TimeReset`).
const TIME_RESET: u8 = 2;

impl CommandBatch {
    /// The entry that raises the feature level.
    pub(crate) fn raise(at: u64, to: Level) -> Self {
        let [low, high] = to.0.to_le_bytes();
        let command = Bytes::from(vec![CLUSTER_TAG, RAISE, low, high]);
        Self { at, batch: Self::encode(CLUSTER_ORIGIN, std::iter::once(&command)) }
    }

    /// The new level, if this is a [`Self::raise`].
    pub(crate) fn raises_to(&self) -> Option<Level> {
        match *self.batch.strip_prefix(&[0; ORIGIN_BYTES])? {
            [4, 0, 0, 0, CLUSTER_TAG, RAISE, low, high] => {
                Some(Level(u16::from_le_bytes([low, high])))
            }
            _ => None,
        }
    }

    /// The entry that gives the cluster its id, unless it has one.
    pub(crate) fn name(at: u64, ClusterId(id): ClusterId) -> Self {
        let command = Bytes::from([&[CLUSTER_TAG, NAME][..], &id].concat());
        Self { at, batch: Self::encode(CLUSTER_ORIGIN, std::iter::once(&command)) }
    }

    /// The id, if this is a [`Self::name`].
    pub(crate) fn names(&self) -> Option<ClusterId> {
        let command = self.batch.strip_prefix(&[0; ORIGIN_BYTES])?;
        command.strip_prefix(&[18, 0, 0, 0, CLUSTER_TAG, NAME])?.try_into().ok().map(ClusterId)
    }

    /// The entry that sets log time back to `at`.
    pub(crate) fn time_reset(at: u64) -> Self {
        let command = Bytes::from(vec![CLUSTER_TAG, TIME_RESET]);
        Self { at, batch: Self::encode(CLUSTER_ORIGIN, std::iter::once(&command)) }
    }

    /// Whether this is a [`Self::time_reset`].
    pub(crate) fn resets_time(&self) -> bool {
        let command = self.batch.strip_prefix(&[0; ORIGIN_BYTES]);
        matches!(command, Some([2, 0, 0, 0, CLUSTER_TAG, TIME_RESET]))
    }

    /// The proposer's part: where it comes from, then each command with its length.
    pub(crate) fn encode<'a>(
        origin: BatchId,
        commands: impl Iterator<Item = &'a Bytes> + Clone,
    ) -> Bytes {
        let size = commands.clone().map(|command| command.len().saturating_add(4)).sum::<usize>();
        let mut bytes = BytesMut::with_capacity(size.saturating_add(ORIGIN_BYTES));
        bytes.put_u16_le(origin.node);
        bytes.put_u64_le(origin.incarnation);
        bytes.put_u64_le(origin.batch);
        for command in commands {
            bytes.put_u32_le(u32::try_from(command.len()).unwrap_or(u32::MAX));
            bytes.put_slice(command);
        }
        bytes.freeze()
    }

    /// Where a batch comes from, and its commands; `None` when it is cut.
    pub(crate) fn decode(mut batch: &[u8]) -> Option<(BatchId, Vec<&[u8]>)> {
        if batch.len() < ORIGIN_BYTES {
            return None;
        }
        let origin = BatchId {
            node: batch.get_u16_le(),
            incarnation: batch.get_u64_le(),
            batch: batch.get_u64_le(),
        };
        let mut commands = Vec::new();
        while !batch.is_empty() {
            let length = usize::try_from(batch.try_get_u32_le().ok()?).ok()?;
            let (command, rest) = batch.split_at_checked(length)?;
            commands.push(command);
            batch = rest;
        }
        Some((origin, commands))
    }
}

impl fmt::Debug for CommandBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "commands of {} bytes at {}", self.batch.len(), self.at)
    }
}

impl fmt::Display for CommandBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

pub(crate) fn id_of(log_id: LogId) -> EntryId {
    let LeaderId { term, node_id } = *log_id.committed_leader_id();
    EntryId { term, node: node_id, index: log_id.index }
}

pub(crate) const fn log_id_of(id: EntryId) -> LogId {
    LogId { leader_id: LeaderId { term: id.term, node_id: id.node }, index: id.index }
}

pub(crate) const fn stored_vote(vote: &RaftVote) -> Vote {
    let LeaderId { term, node_id } = vote.leader_id;
    Vote { term, node: node_id, committed: vote.committed }
}

pub(crate) const fn raft_vote(vote: Vote) -> RaftVote {
    RaftVote {
        leader_id: LeaderId { term: vote.term, node_id: vote.node },
        committed: vote.committed,
    }
}

/// Why a value cannot be turned into bytes.
pub(crate) type WriteError = SerializerError<Infallible, Infallible>;
/// Why bytes cannot be turned into a value.
pub(crate) type ReadError = DeserializerError<UnexpectedEnd, Infallible>;

pub(crate) fn stored_entry(entry: RaftEntry) -> Result<Entry, WriteError> {
    let (kind, payload) = match entry.payload {
        EntryPayload::Blank => (EntryKind::Blank, Bytes::new()),
        EntryPayload::Membership(membership) => {
            (EntryKind::Membership, postcard::to_vec(&membership)?.into())
        }
        EntryPayload::Normal(CommandBatch { at, batch }) => {
            let mut bytes = BytesMut::with_capacity(batch.len().saturating_add(8));
            bytes.put_u64_le(at);
            bytes.put_slice(&batch);
            (EntryKind::Normal, bytes.freeze())
        }
    };
    Ok(Entry { id: id_of(entry.log_id), kind, payload })
}

pub(crate) fn raft_entry(mut entry: Entry) -> Result<RaftEntry, ReadError> {
    let payload = match entry.kind {
        EntryKind::Blank => EntryPayload::Blank,
        EntryKind::Membership => EntryPayload::Membership(postcard::from_bytes(&entry.payload)?),
        EntryKind::Normal => {
            let at = entry.payload.try_get_u64_le();
            let at = at.map_err(|_| ReadError::Decode(DecodeError::Pop(UnexpectedEnd)))?;
            EntryPayload::Normal(CommandBatch { at, batch: entry.payload })
        }
    };
    Ok(RaftEntry { log_id: log_id_of(entry.id), payload })
}

/// What tells an entry from one of another history with the same id.
/// `None` for an entry without commands, which two histories may well share.
pub(crate) fn digest(entry: &RaftEntry) -> Option<u64> {
    let EntryPayload::Normal(commands) = &entry.payload else { return None };
    Some(xxhash_rust::xxh3::xxh3_64_with_seed(&commands.batch, commands.at))
}
