//! Metrics of the cluster and the process that are read when they are asked for, under the names
//! and units that Prometheus recommends.

use std::{
    fmt::{self, Write},
    path::Path,
};

use cluster::{Handle, Status, WRITE_BOUNDS_US, WriteTimes, link::Peers};

/// The kernel counts CPU time in hundredths of a second (`USER_HZ`).
const TICKS_PER_SECOND: f64 = 100.0;

/// Writes every metric; `started_at` is in seconds since the Unix epoch.
pub(super) fn render(text: &mut String, log: &Handle, data: &Path, started_at: u64) {
    let status = log.status();
    // Writing to a string does not fail.
    let _ = render_cluster(text, &status, &log.peers().borrow())
        .and_then(|()| render_writes(text, &status.writes))
        .and_then(|()| render_process(text, data, started_at));
}

fn metric(text: &mut String, (name, kind, help): (&str, &str, &str), value: f64) -> fmt::Result {
    writeln!(text, "# HELP {name} {help}\n# TYPE {name} {kind}\n{name} {value}")
}

#[expect(clippy::cast_precision_loss, reason = "a gauge of a count")]
fn render_cluster(text: &mut String, status: &Status, linked: &Peers) -> fmt::Result {
    let flag = |is: bool| if is { 1.0 } else { 0.0 };
    let gauge = |name, help| (name, "gauge", help);
    let help =
        "1 while a majority follows a leader that this node knows; 0: nothing can be written.";
    metric(text, gauge("stoa_cluster_has_leader", help), flag(status.leader.is_some()))?;
    let leads = status.leader == Some(status.node);
    metric(text, gauge("stoa_cluster_is_leader", "1 while this node leads."), flag(leads))?;
    metric(text, gauge("stoa_cluster_term", "The term of the last election."), status.term as f64)?;
    let help = "How often another leader was seen.";
    let changes = ("stoa_cluster_leader_changes_total", "counter", help);
    metric(text, changes, status.leader_changes as f64)?;
    let head = status.committed_by_leader.max(status.committed).unwrap_or(0);
    let lag = head.saturating_sub(status.applied.unwrap_or(0));
    let help = "Committed entries of the log that are not applied here yet.";
    metric(text, gauge("stoa_cluster_apply_lag_entries", help), lag as f64)?;
    let peers: Vec<_> = status.nodes.keys().filter(|node| **node != status.node).collect();
    let reached = peers.iter().filter(|node| linked.contains_key(node)).count();
    let help = "Other nodes of the cluster.";
    metric(text, gauge("stoa_cluster_peers", help), peers.len() as f64)?;
    let help = "Other nodes of the cluster that this one has a link to.";
    metric(text, gauge("stoa_cluster_peers_reached", help), reached as f64)?;
    let name = "stoa_cluster_peer_reached";
    if !peers.is_empty() {
        writeln!(text, "# HELP {name} 1 while there is a link to a node.\n# TYPE {name} gauge")?;
    }
    for node in peers {
        writeln!(text, "{name}{{node=\"{}\"}} {}", node.0, flag(linked.contains_key(node)))?;
    }
    Ok(())
}

#[expect(clippy::cast_precision_loss, reason = "bounds of a few digits")]
fn render_writes(text: &mut String, times: &WriteTimes) -> fmt::Result {
    const NAME: &str = "stoa_log_write_seconds";
    writeln!(text, "# HELP {NAME} Until a command of this node is durable and applied.")?;
    writeln!(text, "# TYPE {NAME} histogram")?;
    let bounds = WRITE_BOUNDS_US.iter().map(|us| (*us as f64 / 1e6).to_string());
    let mut total = 0;
    for (bound, count) in bounds.chain(["+Inf".to_owned()]).zip(times.buckets) {
        total += count;
        writeln!(text, "{NAME}_bucket{{le=\"{bound}\"}} {total}")?;
    }
    writeln!(text, "{NAME}_sum {}\n{NAME}_count {total}", times.sum_us as f64 / 1e6)
}

#[expect(clippy::cast_precision_loss, reason = "a gauge of a count")]
fn render_process(text: &mut String, data: &Path, started_at: u64) -> fmt::Result {
    let gauge = |name, help| (name, "gauge", help);
    let (name, version) = ("stoa_build_info", super::version());
    writeln!(text, "# HELP {name} The version of the program.\n# TYPE {name} gauge")?;
    writeln!(text, "{name}{{version=\"{version}\"}} 1")?;
    let help = "Start time of the process since the Unix epoch in seconds.";
    metric(text, gauge("process_start_time_seconds", help), started_at as f64)?;
    let Process { ticks, memory_bytes, files, files_max } = Process::read();
    let help = "User and system CPU time of the process in seconds.";
    let cpu = ("process_cpu_seconds_total", "counter", help);
    metric(text, cpu, ticks as f64 / TICKS_PER_SECOND)?;
    let help = "Resident memory of the process in bytes.";
    metric(text, gauge("process_resident_memory_bytes", help), memory_bytes as f64)?;
    metric(text, gauge("process_open_fds", "Open files and sockets."), files as f64)?;
    let help = "Files and sockets that may be open.";
    metric(text, gauge("process_max_fds", help), files_max as f64)?;
    match cluster::free_bytes(data) {
        Ok(free) => {
            let help = "Free bytes where the node keeps its files; without any it stops.";
            metric(text, gauge("stoa_data_free_bytes", help), free as f64)
        }
        Err(_) => Ok(()),
    }
}

/// What the kernel knows of this process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Process {
    /// CPU time.
    pub(super) ticks: u64,
    pub(super) memory_bytes: u64,
    files: u64,
    files_max: u64,
}

impl Process {
    pub(super) fn read() -> Self {
        let read = |file: &str| std::fs::read_to_string(file).unwrap_or_default();
        let files = std::fs::read_dir("/proc/self/fd").map_or(0, Iterator::count);
        Self {
            // Reading the folder opens it.
            files: u64::try_from(files).unwrap_or_default().saturating_sub(1),
            ..Self::parse(
                &read("/proc/self/stat"),
                &read("/proc/self/status"),
                &read("/proc/self/limits"),
            )
        }
    }

    fn parse(stat: &str, status: &str, limits: &str) -> Self {
        // The name may hold spaces and brackets: fields are counted from its end.
        let fields = stat.rsplit_once(')').map_or("", |(_, rest)| rest);
        let number = |text: &str| text.parse::<u64>().unwrap_or_default();
        let after = |text: &str, name: &str| {
            let rest = text.lines().find_map(|line| line.strip_prefix(name));
            rest.and_then(|rest| rest.split_whitespace().next()).map_or(0, number)
        };
        Self {
            ticks: fields.split_whitespace().skip(11).take(2).map(number).sum(),
            memory_bytes: after(status, "VmRSS:") * 1024,
            files: 0,
            files_max: after(limits, "Max open files"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Process;

    #[test]
    fn what_the_kernel_writes_is_read() {
        let stat = "7 (st) oa) S 1 7 7 0 -1 4194560 100 0 0 0 250 50 0 0 20 0 9 0 1 2 3\n";
        let status = "Name:\tstoa\nVmRSS:\t   2048 kB\n";
        let limits = "Limit  Soft Limit  Hard Limit  Units\nMax open files            20000                20000                files\n";
        let read = Process::parse(stat, status, limits);
        let expected = Process { ticks: 300, memory_bytes: 2 << 20, files: 0, files_max: 20_000 };
        assert_eq!(read, expected);
    }
}
