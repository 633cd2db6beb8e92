//! The output of operator commands.

use std::io::{IsTerminal as _, Write as _};

use cluster_store::CollectionStatus;
use platform_telemetry::logging::Escaped;
use proto::id::NodeId;

use crate::model::{Advice, Job, LastBackup, LevelStatus, Status};

/// A progress line, shown only on a terminal.
#[derive(Debug, Default)]
pub(crate) struct Progress(std::cell::RefCell<String>);

impl Progress {
    pub(crate) fn update(&self, what: &str) {
        let mut err = std::io::stderr();
        if err.is_terminal() && *self.0.borrow() != what {
            // Back to the beginning of the line, and nothing of what stood there.
            let _closed = write!(err, "\r\x1b[K{}", Escaped(what));
            what.clone_into(&mut self.0.borrow_mut());
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if !self.0.borrow().is_empty() {
            let _closed = write!(std::io::stderr(), "\r\x1b[K");
        }
    }
}

/// Shows a status. `base` is the URL of the node that has sent it.
pub(crate) fn show(status: &Status, base: &str) -> anyhow::Result<()> {
    // Scripts count the columns, so the region comes last, and only in a cluster that has any.
    let mut processes = status.nodes.iter().filter_map(|node| node.process.as_ref());
    let region = if processes.any(|process| process.region.is_some()) { "region" } else { "" };
    let head =
        [" node", "role", "state", "address", "http", "program", "levels", "applied", region];
    let rows = status.nodes.iter().map(|node| {
        let state = match (node.leads, node.linked) {
            (true, _) => "leads",
            (false, true) => "follows",
            (false, false) => "not reached",
        };
        let role = match (node.standby, node.never_votes) {
            (true, _) => "standby",
            (false, true) => "learner (never votes)",
            (false, false) => node.role.as_str(),
        };
        let held = if node.holds == Some(true) { ",held" } else { "" };
        let levels = node
            .levels
            .as_ref()
            .map(|levels| format!("{}-{}{held}", levels.lowest, levels.highest));
        let given = |text: &str| or_dash(Some(text).filter(|text| !text.is_empty()));
        [
            format!("{:>5}", node.node),
            role.to_owned(),
            state.to_owned(),
            given(&node.address),
            given(&node.http),
            or_dash(node.program.as_ref()),
            or_dash(levels),
            or_dash(node.applied),
            node.process.as_ref().and_then(|process| process.region.clone()).unwrap_or_default(),
        ]
    });
    table(head, rows)?;
    if let Some(id) = &status.cluster_id {
        say(&format!("cluster {id}"))?;
    }
    show_level(status)?;
    if !status.storage.collections.is_empty() {
        show_storage(&status.storage)?;
    }
    show_last_backup(status)?;
    for node in &status.nodes {
        if let Some(process) = &node.process
            && let Some(next) = process.version_on_disk.as_ref().filter(|v| **v != process.version)
        {
            say(&format!("node {} has {next} on disk: see `stoa cluster upgrade`", node.node))?;
        }
        if let Some(trouble) = &node.trouble {
            say(&format!("node {} is not reached: {trouble}", node.node))?;
        }
    }
    if status.leader.is_none() {
        // The findings say what that means.
        say("nobody leads")?;
    }
    show_findings(status, base)?;
    say(&format!(
        "seen by node {}: term {}, applied {} of {}, snapshot {}, log {} bytes, rows {} bytes, version {}",
        status.node,
        status.term,
        or_dash(status.applied),
        or_dash(status.last),
        or_dash(status.snapshot),
        status.log_bytes,
        status.store_bytes,
        if status.version.is_empty() { "unknown" } else { &status.version }
    ))
}

/// Scripts look for lines that begin with `warning:`, so critical findings begin like that too.
fn show_findings(status: &Status, base: &str) -> anyhow::Result<()> {
    for Advice { name, severity, text, action, manual } in &status.findings {
        say(&format!("warning: {text} {action}"))?;
        say(&format!("  {name} ({}): {base}{manual}", severity.name()))?;
    }
    say(&format!("health: {}", status.health.name()))
}

fn show_storage(storage: &cluster_store::Status) -> anyhow::Result<()> {
    let sum =
        |count: fn(&CollectionStatus) -> u64| storage.collections.iter().map(count).sum::<u64>();
    say(&format!(
        "storage: {} objects, {}; {} lack a copy, {} unavailable, {} lost",
        sum(|collection| collection.objects),
        megabytes(sum(|collection| collection.bytes)),
        sum(|collection| collection.under_replicated),
        sum(|collection| collection.unavailable),
        sum(|collection| collection.lost),
    ))
}

fn show_last_backup(status: &Status) -> anyhow::Result<()> {
    if status.may_be_clone {
        say(
            "clone: this node may be a copy of another; if it is the only one, run `stoa cluster take-over`",
        )?;
    }
    if status.trial {
        say("trial: this cluster was restored with --trial, and reaches nobody outside")?;
    }

    match &status.last_backup {
        Some(LastBackup { age_seconds, index, .. }) => {
            let (hours, minutes) = (age_seconds / 3_600, age_seconds / 60 % 60);
            say(&format!("last backup: {hours} h {minutes} min ago, up to entry {index}"))
        }
        // A cluster without an id keeps no record, however many backups it has.
        None if status.cluster_id.is_none() => Ok(()),
        None => say("last backup: none is recorded"),
    }
}

pub(crate) fn show_level(status: &Status) -> anyhow::Result<()> {
    let LevelStatus { current, highest, waits_for } = &status.level;
    let reason = waits_for.as_deref().unwrap_or("no node knows a higher level");
    say(&format!("level {current} of {highest}: {reason}"))
}

pub(crate) fn show_jobs(jobs: &[Job]) -> anyhow::Result<()> {
    let head = ["kind", "name", "status", "node", "attempts", "last error"];
    table(
        head,
        jobs.iter().map(|job| {
            [
                job.kind.clone(),
                job.name.clone(),
                job.status.clone(),
                or_dash(job.node),
                job.attempts.to_string(),
                or_dash(job.last_error.as_ref()),
            ]
        }),
    )
}

/// A size in whole megabytes, rounded up.
/// Such as "1 file" or "2 files", for a noun with a regular plural.
pub(crate) fn quantity(count: usize, noun: &str) -> String {
    let ending = if count == 1 { "" } else { "s" };
    format!("{count} {noun}{ending}")
}

pub(crate) fn listed(nodes: &[NodeId]) -> String {
    let nodes: Vec<String> = nodes.iter().map(|node| node.0.to_string()).collect();
    nodes.join(", ")
}

pub(crate) fn megabytes(bytes: u64) -> String {
    format!("{} MB", bytes.div_ceil(1_000_000))
}

pub(crate) fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

/// Prints aligned columns. Cells may hold text of other servers, so control characters are dropped.
pub(crate) fn table<const N: usize>(
    head: [&str; N],
    rows: impl Iterator<Item = [String; N]>,
) -> anyhow::Result<()> {
    let rows: Vec<_> = std::iter::once(head.map(str::to_owned)).chain(rows).collect();
    let mut widths = [0; N];
    for row in &rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = cell.chars().count().max(*width);
        }
    }
    rows.iter().try_for_each(|row| {
        let cells = row.iter().zip(widths).map(|(cell, width)| format!("{cell:<width$}  "));
        say(cells.collect::<String>().replace(char::is_control, " ").trim_end())
    })
}

/// Prints one line. It may hold users' text, so line breaks and control characters are escaped.
///
/// # Errors
/// Standard output is closed.
pub fn say(line: &str) -> anyhow::Result<()> {
    writeln!(std::io::stdout(), "{}", Escaped(line))?;
    Ok(())
}
