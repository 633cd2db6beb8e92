//! Seccomp sandbox: once started, the worker can only compute and use its existing pipes.
//!
//! It decodes untrusted input with decoders written in C. An attacker who compromises one cannot
//! open files or sockets, or run programs.

use std::collections::BTreeMap;

use anyhow::Context as _;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule,
};

/// Bytes of data that the process may have: twenty times what a mix of 25 participants takes.
const DATA_BYTES_MAX: u64 = 2 * 1024 * 1024 * 1024;

/// What may be called with any arguments.
const ALLOWED: &[i64] = &[
    // The pipes, and what is asked about them.
    libc::SYS_read,
    libc::SYS_readv,
    libc::SYS_write,
    libc::SYS_writev,
    libc::SYS_close,
    libc::SYS_fstat,
    libc::SYS_ppoll,
    // An uploaded file, which is the standard input for thumbnails.
    libc::SYS_lseek,
    // Memory.
    libc::SYS_brk,
    libc::SYS_mmap,
    libc::SYS_munmap,
    libc::SYS_mremap,
    libc::SYS_mprotect,
    libc::SYS_madvise,
    // Threads and their locks.
    libc::SYS_futex,
    libc::SYS_set_robust_list,
    libc::SYS_rseq,
    libc::SYS_sched_getaffinity,
    libc::SYS_sched_yield,
    libc::SYS_gettid,
    libc::SYS_getpid,
    libc::SYS_exit,
    libc::SYS_exit_group,
    libc::SYS_restart_syscall,
    // Signals, as a fault raises them.
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_sigaltstack,
    // Time and randomness.
    libc::SYS_clock_gettime,
    libc::SYS_clock_nanosleep,
    libc::SYS_nanosleep,
    libc::SYS_getrandom,
];

/// Bounds memory and sandboxes the process, with all threads it will have. Must be called before
/// there is another thread.
///
/// # Errors
/// The kernel refuses: it is too old, or built without seccomp filters.
pub(crate) fn enter() -> anyhow::Result<()> {
    lower_limit(Resource::Data, DATA_BYTES_MAX).context("cannot bound memory")?;
    lower_limit(Resource::Core, 0).context("cannot forbid core dumps")?;
    apply_seccomp()
}

/// Whether the worker must not run unconfined. `setting` is the variable `MIXER_SANDBOX`, and only
/// the value `optional` waives the sandbox, for emulators that lack seccomp.
pub(crate) fn is_required(setting: Option<&str>) -> bool {
    setting.is_none_or(|value| !value.trim().eq_ignore_ascii_case("optional"))
}

/// A hard limit that is lower already stays: raising it would fail.
pub(crate) fn lower_limit(resource: Resource, max: u64) -> rustix::io::Result<()> {
    let max = Some(getrlimit(resource).maximum.map_or(max, |hard| hard.min(max)));
    setrlimit(resource, Rlimit { current: max, maximum: max })
}

/// Applies the seccomp filter to this thread and those it starts. This also sets `no_new_privs`.
fn apply_seccomp() -> anyhow::Result<()> {
    let only_if = |argument, mask: u64, value| {
        let is = SeccompCmpOp::MaskedEq(mask);
        SeccompRule::new(vec![SeccompCondition::new(argument, SeccompCmpArgLen::Qword, is, value)?])
    };
    let thread = u64::try_from(libc::CLONE_THREAD)?;
    let name = u64::try_from(libc::PR_SET_NAME)?;
    let mut rules: BTreeMap<_, _> = ALLOWED.iter().map(|call| (*call, Vec::new())).collect();
    rules.insert(libc::SYS_clone, vec![only_if(0, thread, thread)?]);
    rules.insert(libc::SYS_prctl, vec![only_if(0, u64::MAX, name)?]);
    // Signals only to itself, as when it aborts: the node is another process of the same user.
    let own = u64::from(std::process::id());
    rules.insert(libc::SYS_tgkill, vec![only_if(0, u64::from(u32::MAX), own)?]);
    // Flags of the pipes, but not whom they send signals to.
    let last = u64::try_from(libc::F_SETFL)?;
    let flags = SeccompCondition::new(1, SeccompCmpArgLen::Dword, SeccompCmpOp::Le, last)?;
    rules.insert(libc::SYS_fcntl, vec![SeccompRule::new(vec![flags])?]);
    // Not "forbidden" but "unknown": libraries then do without, as on an older kernel.
    let otherwise = SeccompAction::Errno(u32::try_from(libc::ENOSYS)?);
    let here = std::env::consts::ARCH.try_into()?;
    let filter = SeccompFilter::new(rules, otherwise, SeccompAction::Allow, here)?;
    let filter: BpfProgram = filter.try_into()?;
    seccompiler::apply_filter(&filter).context("kernel rejected the seccomp filter")
}

#[cfg(test)]
mod tests {
    use std::{fs::File, net::TcpListener, process::Command, thread};

    use super::{apply_seccomp, is_required};

    #[test]
    fn the_sandbox_is_required_unless_it_is_waived_in_so_many_words() {
        let settings = [None, Some(""), Some("required"), Some("optinal"), Some("Optional")];
        assert_eq!(settings.map(is_required), [true, true, true, true, false]);
    }

    #[test]
    fn whoever_is_shut_in_computes_and_finds_no_files_sockets_or_programs() {
        let tries = || {
            let file = File::open("/etc/passwd").map(drop);
            let socket = TcpListener::bind("127.0.0.1:0").map(drop);
            let program = Command::new("/bin/true").spawn().map(drop);
            let sum = thread::spawn(|| vec![1_u8; 1 << 24].iter().map(|one| u64::from(*one)).sum());
            ([file, socket, program].map(|tried| tried.is_ok()), sum.join().unwrap())
        };
        assert_eq!(tries(), ([true; 3], 1_u64 << 24), "all of it works outside");
        // Only the thread is sandboxed, and what it starts.
        let inside = thread::spawn(move || apply_seccomp().map(|()| tries())).join().unwrap();
        assert_eq!(inside.unwrap(), ([false; 3], 1 << 24));
    }
}
