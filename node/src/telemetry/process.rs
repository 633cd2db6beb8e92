//! Process statistics from procfs.

/// The kernel counts CPU time in hundredths of a second (`USER_HZ`).
const TICK_US: u64 = 10_000;

/// The resources that this process uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ProcessStats {
    /// User and system CPU time.
    pub(super) cpu_us: u64,
    pub(super) memory_bytes: u64,
    pub(super) files: u64,
    pub(super) files_max: u64,
}

impl ProcessStats {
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
            cpu_us: fields.split_whitespace().skip(11).take(2).map(number).sum::<u64>() * TICK_US,
            memory_bytes: after(status, "VmRSS:") * 1024,
            files: 0,
            files_max: after(limits, "Max open files"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::ProcessStats;

    #[test]
    fn what_the_kernel_writes_is_read() {
        let stat = "7 (st) oa) S 1 7 7 0 -1 4194560 100 0 0 0 250 50 0 0 20 0 9 0 1 2 3\n";
        let status = "Name:\tstoa\nVmRSS:\t   2048 kB\n";
        let limits = "Limit  Soft Limit  Hard Limit  Units\nMax open files            20000                20000                files\n";
        let read = ProcessStats::parse(stat, status, limits);
        let expected =
            ProcessStats { cpu_us: 3_000_000, memory_bytes: 2 << 20, files: 0, files_max: 20_000 };
        assert_eq!(read, expected);
    }
}
