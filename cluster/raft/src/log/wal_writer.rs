//! Write-ahead log writer thread with group commit: one write and one fsync per group, then
//! callbacks in order.

use std::{io, os::unix::fs::FileExt, path::PathBuf, sync::Arc};

use bytes::Bytes;
use platform_runtime::background;
use proto::cluster::ClusterId;
use tokio::sync::mpsc;

use super::{
    DurableCallback, Entry, EntryId, LogInner, LogLock, Options, Request, Vote,
    record::{HEADER_BYTES, Kind, Record},
    recover,
    segment::{self, Head, Segment},
    summary::{self, SegmentSummary},
};
use crate::{clock::TimeSource, queue_worker::QueueWorker};

/// A group ends when it has this many bytes, so that its first writers do not wait for its last.
const GROUP_BYTES_MAX: usize = 4 << 20;
/// Memory that is kept for the next group.
const BUFFER_BYTES_MAX: usize = 256 << 10;
/// Requests in a group.
const GROUP_MAX: usize = 1024;

impl Head {
    pub(super) fn purge(&mut self, upto: EntryId) {
        self.purged = self.purged.max(Some(upto));
        if self.last.is_none_or(|last| last.index < upto.index) {
            self.last = Some(upto);
        }
    }
}

/// What the disk knows, and the segment written to.
pub(super) struct Writer {
    pub(super) dir: PathBuf,
    pub(super) options: Options,
    pub(super) segment: Segment,
    /// How much of the segment is durable.
    pub(super) durable: usize,
    pub(super) head: Head,
    pub(super) cluster: Option<ClusterId>,
}

/// One thing to write, or to do when everything before it is written.
enum Step {
    Record { kind: Kind, id: EntryId, payload: Bytes },
    AppendEnds,
}

/// Requests that share a write and a sync.
#[derive(Default)]
struct Group {
    requests: usize,
    steps: Vec<Step>,
    bytes: usize,
    callbacks: Vec<DurableCallback>,
    must_sync: bool,
    /// It begins a new segment.
    rolls: bool,
    /// It writes even if it has no records.
    probes: bool,
    cluster: Option<ClusterId>,
    closes: bool,
}

pub(super) struct WalWriter {
    shared: Arc<LogInner>,
    queue: mpsc::Receiver<Request>,
    writer: Writer,
    /// Where a group's records are put together. Kept: fresh memory of this size costs more than
    /// writing into it.
    buffer: Vec<u8>,
    lock: LogLock,
}

/// Runs until the log is dropped or closed, or a write fails.
impl QueueWorker for WalWriter {
    type Task = Request;

    fn queue(&mut self) -> &mut mpsc::Receiver<Request> {
        &mut self.queue
    }

    fn work(mut self, first: Request) -> Option<Self> {
        let (Group { callbacks, closes, .. }, outcome) = self.write_group(first);
        if let Err(error) = outcome {
            // No finding: the node stops.
            tracing::error!(%error, "write-ahead log write failed; stopping the node");
            self.fail(callbacks, &error);
            return None;
        }

        // A writer that closes is dropped here, so the folder is free before the caller hears of
        // it.
        let next = (!closes).then_some(self);
        callbacks.into_iter().for_each(|done| done(Ok(())));
        next
    }
}

impl WalWriter {
    pub(super) const fn new(
        shared: Arc<LogInner>,
        queue: mpsc::Receiver<Request>,
        writer: Writer,
        lock: LogLock,
    ) -> Self {
        Self { shared, queue, writer, buffer: Vec::new(), lock }
    }

    /// Fails the pending requests and all later ones, until the queue closes.
    fn fail(mut self, callbacks: Vec<DurableCallback>, error: &io::Error) {
        // As after a close, the folder is free before any caller hears of it.
        drop(self.lock);
        let failed = || Err(io::Error::new(error.kind(), error.to_string()));
        callbacks.into_iter().for_each(|done| done(failed()));
        self.queue.close();
        while let Some(request) = self.queue.blocking_recv() {
            match request {
                Request::Append { done, .. }
                | Request::Vote { done, .. }
                | Request::Truncate { done, .. }
                | Request::Purge { done, .. }
                | Request::Roll { done }
                | Request::Close { done } => done(failed()),
                Request::Committed | Request::Claim(_) | Request::Probe => {}
            }
        }
    }

    fn write_group(&mut self, first: Request) -> (Group, io::Result<()>) {
        let mut group = Group::default();
        let mut head = self.writer.head;
        // Looked at first: what is committed by now was appended before, so it is in this group or
        // an earlier one.
        let committed = {
            let mut index = self.shared.index();
            index.writing_since = Some(TimeSource::Machine.monotonic());
            index.committed
        };
        group.take(first, &mut head);
        while !group.closes
            && group.requests < GROUP_MAX
            && group.bytes < GROUP_BYTES_MAX
            && let Ok(next) = self.queue.try_recv()
        {
            group.take(next, &mut head);
        }
        group.note_committed(committed, &mut head);
        let outcome = self.write(&group).map(|offsets| {
            self.writer.head = head;
            self.writer.cluster = group.cluster.or(self.writer.cluster);
            self.finish(&group, &offsets);
        });
        (group, outcome)
    }

    /// Writes and syncs; returns where each record begins.
    fn write(&mut self, group: &Group) -> io::Result<Vec<u32>> {
        // A probe writes a zero behind the last record, where there is one already.
        let group_bytes = group.bytes.max(usize::from(group.probes));
        let end = self.writer.segment.position.saturating_add(group_bytes);
        if group.rolls || end > self.writer.segment.size {
            self.roll(group.bytes)?;
        }
        let writer = &mut self.writer;
        let base = writer.segment.position;
        let synced = u32::try_from(writer.durable).map_err(io::Error::other)?;
        let bytes = &mut self.buffer;
        bytes.clear();
        bytes.shrink_to(BUFFER_BYTES_MAX);
        bytes.reserve(group.bytes);
        let mut offsets = Vec::with_capacity(group.steps.len());
        for step in &group.steps {
            if let Step::Record { kind, id, payload } = step {
                let offset = base.saturating_add(bytes.len());
                offsets.push(u32::try_from(offset).map_err(io::Error::other)?);
                Record { kind: *kind, id: *id, synced, payload }.encode(bytes);
            }
        }
        bytes.resize(group_bytes, 0);
        let began_at = TimeSource::Machine.monotonic();
        writer.segment.file.write_all_at(bytes, base as u64)?;
        writer.segment.position = base.saturating_add(group.bytes);
        if group.must_sync {
            writer.segment.file.sync_data()?;
            writer.durable = writer.segment.position;

            let now = TimeSource::Machine.monotonic();
            self.shared.sync_times.record(now - began_at, 1);
            let mut slow_syncs = self.shared.slow_syncs.lock();
            slow_syncs.on_sync(now, now - began_at);
            if slow_syncs.is_suspected() {
                self.shared.disk_suspected.notify_one();
            }
        }
        Ok(offsets)
    }

    /// Ends the segment, whose bytes must all be durable before a later segment exists, and begins
    /// the next.
    fn roll(&mut self, group_bytes: usize) -> io::Result<()> {
        let writer = &mut self.writer;
        writer.segment.file.sync_data()?;
        let size = segment::size_for(&writer.dir, writer.options.segment_bytes, group_bytes);
        let number = writer.segment.number.saturating_add(1);
        let first_records = segment::first_records(&writer.head, writer.cluster)?;
        let next = Segment::create(&writer.dir, number, size, &first_records)?;
        let full = std::mem::replace(&mut writer.segment, next);
        writer.durable = writer.segment.position;

        let mut index = self.shared.index();
        let summary = index.segments.back().map(|listed| SegmentSummary {
            offsets: listed.offsets.clone(),
            bytes: listed.bytes,
            end: writer.head,
        });
        index.segments.push_back(recover::listed(&writer.segment));
        drop(index);

        if let Some(Err(error)) = summary.map(|summary| summary.write(&full.path)) {
            // No finding: a start reads the segment instead.
            tracing::warn!(%error, "could not write the summary of a log segment");
        }
        Ok(())
    }

    /// Updates the index to match the disk, and unlinks obsolete segments.
    fn finish(&self, group: &Group, offsets: &[u32]) {
        let mut gone = Vec::new();
        let mut offsets = offsets.iter();
        let mut index = self.shared.index();
        for step in &group.steps {
            let Step::Record { kind, id, .. } = step else {
                index.append_written(self.writer.options.recent_bytes);
                continue;
            };
            let offset = offsets.next().copied().unwrap_or_default();
            match kind {
                Kind::Blank | Kind::Normal | Kind::Membership => {
                    index.wrote(id.index, offset);
                    index.metrics.entries = index.metrics.entries.saturating_add(1);
                }
                Kind::Truncate => index.disk_truncate(id.index),
                Kind::Purge => gone.extend(index.disk_forget(id.index)),
                Kind::Head | Kind::Vote | Kind::Committed | Kind::Cluster => {}
            }
        }
        if let Some(purged) = self.writer.head.purged.filter(|_| group.rolls) {
            gone.extend(index.disk_forget(purged.index));
        }
        index.writing_since = None;
        index.metrics.syncs = index.metrics.syncs.saturating_add(u64::from(group.must_sync));
        index.metrics.bytes = index.metrics.bytes.saturating_add(group.bytes as u64);
        if let Some(last) = index.segments.back_mut() {
            last.bytes = self.writer.segment.position as u64;
        }
        drop(index);
        for segment in gone {
            // A file that stays is found and removed when the log is next opened.
            let _stays = background::remove_file(&summary::path(&segment.path));
            if let Err(error) = background::remove_file(&segment.path) {
                // No finding: it only takes space, until the next start.
                tracing::warn!(%error, path = %segment.path.display(), "could not remove an old log segment");
            }
        }
    }
}

impl Group {
    fn take(&mut self, request: Request, head: &mut Head) {
        self.requests = self.requests.saturating_add(1);
        match request {
            Request::Append { entries, done } => {
                for Entry { id, kind, payload } in entries {
                    self.record(segment::record_kind(kind), id, payload);
                    head.last = Some(id);
                }
                self.steps.push(Step::AppendEnds);
                self.durably(done);
            }
            Request::Vote { vote, done } => {
                self.record(Kind::Vote, vote.to_id(), Bytes::new());
                head.vote = Some(Vote::from_id(vote.to_id()));
                self.durably(done);
            }
            // Every group has it.
            Request::Committed => {}
            Request::Truncate { since, last, done } => {
                let payload = postcard::to_vec(&last).unwrap_or_default();
                let since = EntryId { index: since, ..EntryId::default() };
                self.record(Kind::Truncate, since, payload.into());
                head.last = last;
                self.durably(done);
            }
            Request::Purge { upto, done } => {
                self.record(Kind::Purge, upto, Bytes::new());
                head.purge(upto);
                self.durably(done);
            }
            Request::Claim(cluster) => {
                self.record(Kind::Cluster, EntryId::default(), cluster.0.to_vec().into());
                self.cluster = Some(cluster);
                self.must_sync = true;
            }
            Request::Roll { done } => {
                self.rolls = true;
                self.durably(done);
            }
            Request::Probe => {
                self.probes = true;
                self.must_sync = true;
            }
            Request::Close { done } => {
                self.closes = true;
                self.durably(done);
            }
        }
    }

    fn note_committed(&mut self, committed: Option<EntryId>, head: &mut Head) {
        if let Some(id) = committed.filter(|id| head.committed != Some(*id)) {
            self.record(Kind::Committed, id, Bytes::new());
            head.committed = committed;
        }
    }

    fn record(&mut self, kind: Kind, id: EntryId, payload: Bytes) {
        self.bytes = self.bytes.saturating_add(HEADER_BYTES).saturating_add(payload.len());
        self.steps.push(Step::Record { kind, id, payload });
    }

    fn durably(&mut self, done: DurableCallback) {
        self.must_sync = true;
        self.callbacks.push(done);
    }
}
