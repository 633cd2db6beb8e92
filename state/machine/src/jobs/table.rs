//! The jobs in memory, with indexes, so that neither a command nor a tick looks at all of them.

use alloc::string::String;
use core::iter;

use proto::{id::NodeId, store::View, time::LogTime};
use state_rooms::shared::{SharedMap, SharedSet};

use super::{JOBS, Job, JobId};

/// Every job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobTable {
    jobs: SharedMap<JobId, Job>,
    /// By kind; never zero.
    counts: SharedMap<String, usize>,
    /// By the node that holds the lease, and queued jobs under `None`.
    unfinished: SharedSet<(Option<NodeId>, JobId)>,
    expiries: SharedSet<(LogTime, JobId)>,
}

impl JobTable {
    pub(crate) fn read(rows: &dyn View) -> Self {
        let mut table = Self::default();
        for job in JOBS.list(rows, &[], usize::MAX) {
            table.insert(job);
        }
        table
    }

    /// A job.
    #[must_use]
    pub fn get(&self, id: &JobId) -> Option<&Job> {
        self.jobs.get(id)
    }

    /// Every job, by kind and name.
    pub fn all(&self) -> impl Iterator<Item = &Job> {
        self.jobs.values()
    }

    /// The jobs of a kind, by name.
    pub fn of_kind<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a Job> {
        let from_first = self.jobs.range(first_id(kind)..).map(|(_, job)| job);
        from_first.take_while(move |job| job.id.kind == kind)
    }

    /// The number of jobs of a kind, finished ones included.
    #[must_use]
    pub fn count(&self, kind: &str) -> usize {
        self.counts.get(kind).copied().unwrap_or(0)
    }

    /// The jobs of a kind that wait for a node, by name.
    pub fn queued<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a Job> {
        self.unfinished_from(None, first_id(kind)).take_while(move |job| job.id.kind == kind)
    }

    /// The jobs of a kind whose lease a node holds, by name.
    pub fn held_by<'a>(&'a self, node: NodeId, kind: &'a str) -> impl Iterator<Item = &'a Job> {
        self.unfinished_from(Some(node), first_id(kind)).take_while(move |job| job.id.kind == kind)
    }

    /// The jobs of all kinds whose lease a node holds.
    pub(super) fn all_held_by(&self, node: NodeId) -> impl Iterator<Item = &Job> {
        self.unfinished_from(Some(node), first_id(""))
    }

    /// The nodes that hold any lease.
    pub(super) fn holders(&self) -> impl Iterator<Item = NodeId> {
        let first_from =
            move |node| self.unfinished.range((Some(NodeId(node)), first_id(""))..).next()?.0;
        iter::successors(first_from(0), move |node| first_from(node.0.checked_add(1)?))
    }

    /// The jobs whose deadline has passed, or whose result was kept long enough.
    pub(super) fn expired(&self, now: LogTime) -> impl Iterator<Item = &JobId> {
        self.expiries.iter().take_while(move |(at, _)| *at <= now).map(|(_, id)| id)
    }

    pub(super) fn insert(&mut self, job: Job) {
        self.remove(&job.id);

        self.counts.insert(job.id.kind.clone(), self.count(&job.id.kind) + 1);
        if !job.is_finished() {
            self.unfinished.insert((holder(&job), job.id.clone()));
        }
        if let Some(at) = job.expires_at() {
            self.expiries.insert((at, job.id.clone()));
        }
        self.jobs.insert(job.id.clone(), job);
    }

    pub(super) fn remove(&mut self, id: &JobId) {
        let Some(job) = self.jobs.remove(id) else { return };

        match self.count(&id.kind) - 1 {
            0 => self.counts.remove(&id.kind),
            left => self.counts.insert(id.kind.clone(), left),
        };
        self.unfinished.remove(&(holder(&job), id.clone()));
        if let Some(at) = job.expires_at() {
            self.expiries.remove(&(at, job.id));
        }
    }

    fn unfinished_from(&self, holder: Option<NodeId>, first: JobId) -> impl Iterator<Item = &Job> {
        let entries = self.unfinished.range((holder, first)..);
        entries.take_while(move |(node, _)| *node == holder).filter_map(|(_, id)| self.get(id))
    }
}

/// No id of the kind sorts before this one.
fn first_id(kind: &str) -> JobId {
    JobId { kind: kind.into(), name: String::new() }
}

fn holder(job: &Job) -> Option<NodeId> {
    job.lease().map(|lease| lease.node)
}
