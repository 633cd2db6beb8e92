//! Which files reports hold.
//!
//! A report does not keep a file from being deleted or from expiring, which would tell its owner of
//! the report. The file is *withheld* instead: it is gone for users and back ends, but its row and
//! its bytes stay for the links in the reports. It stays charged to its owner, so that reports are
//! no way around the quota.

use alloc::{collections::BTreeSet, vec::Vec};

use proto::{im::Profile, level::Rule, store::View};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{
    File, FileId, Files, Tombstone, delete, destroy,
    references::{named_by, named_in},
    report, rows, scan,
};
use crate::{
    callbacks::Kind,
    model::{Content, MessageOptions},
};

/// Most files of one report, unless the forms of its message show more than that.
const FILES_PER_REPORT_MAX: usize = 200;

/// By id.
const EVIDENCE: Table<Evidence> = Table::of::<Files>(20);

/// A file that reports hold.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Evidence {
    reports: u32,
    is_withheld: bool,
}

/// Whether a file was deleted or has expired, and is only kept for a report.
#[must_use]
pub fn is_withheld(rows: &dyn View, id: FileId) -> bool {
    EVIDENCE.get(rows, &id.0).is_some_and(|evidence| evidence.is_withheld)
}

/// Holds the files of a message in all its `forms`, and returns them.
pub fn hold_of_message(
    tx: &mut Transaction<'_>,
    forms: &[&Content],
    options: &MessageOptions,
) -> Vec<FileId> {
    // Attachments come first, so that ids in an application's data cannot crowd them out.
    let attached = forms.iter().flat_map(|content| named_in(content));
    let named =
        forms.iter().flat_map(|content| named_by(Rule::ReportEvidence.level(), content, options));
    let shown = forms.iter().map(|content| named_in(content).count()).sum();
    hold(tx, attached.chain(named), FILES_PER_REPORT_MAX.max(shown))
}

/// Holds the files of a profile, and returns them.
pub fn hold_of_profile(tx: &mut Transaction<'_>, profile: &Profile) -> Vec<FileId> {
    let avatar = scan::ids_in([profile.avatar.as_bytes()]);
    let custom = scan::ids_in(profile.custom.values().map(|field| field.value.as_bytes()));
    hold(tx, avatar.into_iter().chain(custom), FILES_PER_REPORT_MAX)
}

/// Lets go of the files of one report. A withheld file ends with its last one.
pub fn release(tx: &mut Transaction<'_>, files: &[FileId]) {
    for id in files {
        let Some(evidence) = EVIDENCE.get(tx, &id.0) else { continue };
        if evidence.reports > 1 {
            EVIDENCE.put(tx, &id.0, &Evidence { reports: evidence.reports - 1, ..evidence });
            continue;
        }

        EVIDENCE.remove(tx, &id.0);
        if let Some(file) = rows::get(tx, *id).filter(|_| evidence.is_withheld) {
            destroy(tx, &file, Tombstone::Deleted);
        }
    }
}

/// Deletes a file, or withholds it if a report holds it.
pub(super) fn discard(tx: &mut Transaction<'_>, file: &File) {
    let Some(evidence) = EVIDENCE.get(tx, &file.id.0) else {
        return delete(tx, file, Tombstone::Deleted);
    };

    rows::update(tx, file, |file| file.expires_at = None);
    if !evidence.is_withheld {
        EVIDENCE.put(tx, &file.id.0, &Evidence { is_withheld: true, ..evidence });
        report(tx, Kind::FileDeleted, file);
    }
}

fn hold(
    tx: &mut Transaction<'_>,
    named: impl Iterator<Item = FileId>,
    limit: usize,
) -> Vec<FileId> {
    let mut seen = BTreeSet::new();
    let is_stored = |id: &FileId| rows::get(tx, *id).is_some_and(|file| file.stored().is_some());
    let stored = named.filter(|id| seen.insert(*id)).filter(is_stored);
    let held: Vec<FileId> = stored.take(limit).collect();

    for id in &held {
        let before = EVIDENCE.get(tx, &id.0).unwrap_or_default();
        EVIDENCE.put(tx, &id.0, &Evidence { reports: before.reports + 1, ..before });
    }
    held
}
