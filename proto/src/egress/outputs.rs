//! Egress outputs: recording files and thumbnails.

use alloc::{format, string::String, vec::Vec};
use core::time::Duration;

use serde::{Deserialize, Serialize};

use super::Egress;
use crate::{id::NodeId, time::LogTime};

/// Most files that are remembered of one egress: six days at 90 minutes each. The oldest are
/// forgotten first.
pub const FILES_MAX: usize = 100;
/// An ended egress is waited for this long until all its files are where they stay.
pub const FINALIZE_TIMEOUT: Duration = Duration::from_mins(5);

/// Begins the name of a gap. No file's name has it.
const GAP_PREFIX: char = '#';
/// Begins the name of the note about a file that is replaced, whose key follows.
const REPLACED_PREFIX: &str = "##";
/// A longer pause between two files is a gap. Their start times are whole seconds.
pub const PAUSE_MAX: Duration = Duration::from_secs(3);
/// The same before the first file, which waits for a worker and a key frame, and after the last.
pub const EDGE_MAX: Duration = Duration::from_secs(10);

/// The outputs of an egress so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EgressOutputs {
    /// Finished files, [gaps](File::gap) and [replaced files](File::replaced); at most
    /// [`FILES_MAX`].
    pub files: Vec<File>,
    /// Thumbnails that were taken, as far as nodes that ended with the egress have counted them.
    pub thumbnails: Thumbnails,
    /// What an ended egress waits for before its end is announced.
    pub waits: Option<PendingOutput>,
}

/// A finished file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// What it is called.
    pub name: String,
    /// Its length in bytes.
    pub bytes: u64,
    pub began_at: LogTime,
    /// Its length in milliseconds.
    pub duration_ms: u32,
    /// Its URL on the node that has it (only a path if that node has no public address), or in
    /// object storage.
    pub location: String,
    /// Whether its upload is still pending.
    pub is_uploading: bool,
}

/// A summary of the thumbnails taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thumbnails {
    pub count: u32,
    /// When the first was taken.
    pub first_at: LogTime,
    /// When the last was taken.
    pub last_at: LogTime,
}

/// What an ended egress waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PendingOutput {
    /// This node, which made it last, finishes its files.
    Files(NodeId),
    /// Files are being uploaded.
    Store,
    /// The pieces of its recording are all there, and are being exported.
    Export,
}

impl EgressOutputs {
    /// The files that the egress has made.
    pub fn finished_files(&self) -> impl Iterator<Item = &File> {
        self.files.iter().filter(|file| !file.is_gap() && file.replaced_key().is_none())
    }

    /// The keys of the older files that it replaces. The first file of a series stands for all.
    pub fn replaced_keys(&self) -> impl Iterator<Item = &str> {
        self.files.iter().filter_map(File::replaced_key)
    }
}

impl Egress {
    /// What its recording lacks, in sentences. Files that may still arrive are left out.
    #[must_use]
    pub fn recording_gaps(&self) -> Vec<String> {
        let second = |at: LogTime| at.since(self.created_at).as_secs();
        let is_final = !self.runs() && self.outputs.waits.is_none();

        let noted = self.outputs.files.iter().filter(|file| file.is_gap());
        let noted = noted.filter(|gap| is_final || !gap.is_uploading).map(|gap| {
            format!("the recording breaks off at {} s: {}", second(gap.began_at), gap.location)
        });

        // An export has closed its pauses, and noted them as gaps.
        let has_pauses = is_final && !self.spec.exports.needs_recording();
        let pauses = if has_pauses { self.times_without_file() } else { Vec::new() };
        let pauses = pauses.into_iter().map(|(from, to)| {
            format!("no file has the time from {} s to {} s", second(from), second(to))
        });
        noted.chain(pauses).collect()
    }

    /// The spans of an ended egress that its files leave out. These show at every feature level.
    fn times_without_file(&self) -> Vec<(LogTime, LogTime)> {
        let is_recorded = self.spec.recording.is_some();
        // A full list has forgotten its first files.
        let is_whole = is_recorded && self.outputs.files.len() < FILES_MAX;
        let mut files: Vec<&File> = self.outputs.finished_files().collect();
        files.sort_by_key(|file| file.began_at);

        let mut spans = Vec::new();
        let mut covered = is_whole.then_some((self.created_at, EDGE_MAX));
        for file in files {
            let pause = covered.filter(|(end, max)| file.began_at.since(*end) > *max);
            spans.extend(pause.map(|(end, _)| (end, file.began_at)));
            let end = file.began_at + Duration::from_millis(file.duration_ms.into());
            covered = Some((end, PAUSE_MAX));
        }
        let rest = covered.filter(|(end, _)| is_recorded && self.since.since(*end) > EDGE_MAX);
        spans.extend(rest.map(|(end, _)| (end, self.since)));
        spans
    }
}

impl File {
    /// Notes that a recording lacks what follows `from`. The layout of an egress is stored, also in
    /// webhooks that wait, so a gap is an entry of the file list with its cause as the location.
    #[must_use]
    pub fn gap(id: u64, from: LogTime, cause: String) -> Self {
        Self { name: Self::gap_name(id), began_at: from, location: cause, ..Self::default() }
    }

    /// The name of the gap with this id.
    #[must_use]
    pub fn gap_name(id: u64) -> String {
        format!("{GAP_PREFIX}{id:016x}")
    }

    /// Whether this is a [gap](Self::gap) and no file.
    #[must_use]
    pub fn is_gap(&self) -> bool {
        self.name.starts_with(GAP_PREFIX) && self.replaced_key().is_none()
    }

    /// Notes that the egress replaces an older file. Like a gap, this is an entry of the file list.
    #[must_use]
    pub fn replaced(key: &str) -> Self {
        Self { name: format!("{REPLACED_PREFIX}{key}"), ..Self::default() }
    }

    fn replaced_key(&self) -> Option<&str> {
        self.name.strip_prefix(REPLACED_PREFIX)
    }
}

impl Thumbnails {
    /// These and `later` ones. Those that are not later have been counted.
    #[must_use]
    pub fn and(self, later: Self) -> Self {
        if later.count == 0 || self.count > 0 && later.first_at <= self.last_at {
            return self;
        }
        let first_at = if self.count == 0 { later.first_at } else { self.first_at };
        Self { count: self.count.saturating_add(later.count), first_at, last_at: later.last_at }
    }
}
