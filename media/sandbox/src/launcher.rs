//! Confinement: resource limits, Landlock for files, and seccomp for everything else.

use std::{
    collections::BTreeMap,
    env,
    error::Error,
    ffi::OsString,
    io::{self, Write as _},
    os::unix::process::CommandExt as _,
    path::{Path, PathBuf},
    process::{Command, ExitCode, Stdio},
};

use landlock::{
    ABI, Access as _, AccessFs, CompatLevel, Compatible as _, Ruleset, RulesetAttr as _,
    RulesetCreatedAttr as _, RulesetStatus, Scope, path_beneath_rules,
};
use rustix::{
    process::{self, Resource, Rlimit, Signal},
    thread::{CapabilitySet, CapabilitySets},
};
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};
use serde::{Deserialize, Serialize};

use crate::faces;

/// The name under which the program is the launcher.
pub const NAME: &str = "stoa-media";
/// Its exit status if it could not become the worker.
pub(crate) const FAILED: u8 = 125;
/// The argument with which it only tells, by its exit status, whether Landlock works.
const PROBE: &str = "probe";

/// Programs, libraries, fonts, and what tells the number of processors.
const SYSTEM_PATHS: &[&str] = &[
    "/bin",
    "/dev/urandom",
    "/etc/alternatives",
    "/etc/fonts",
    "/etc/ld.so.cache",
    "/lib",
    "/lib64",
    "/proc/cpuinfo",
    "/sys/devices/system",
    "/usr",
    "/var/cache/fontconfig",
];

/// Networks, other processes, and the changes to files that Landlock does not govern.
const DENIED_CALLS: &[i64] = &[
    libc::SYS_bpf,
    libc::SYS_fchmod,
    libc::SYS_fchmodat,
    libc::SYS_fchown,
    libc::SYS_fchownat,
    libc::SYS_io_uring_setup,
    libc::SYS_keyctl,
    libc::SYS_kill,
    libc::SYS_lsetxattr,
    libc::SYS_mount,
    libc::SYS_pidfd_open,
    libc::SYS_process_vm_readv,
    libc::SYS_process_vm_writev,
    libc::SYS_ptrace,
    libc::SYS_setns,
    libc::SYS_setpgid,
    libc::SYS_setsid,
    libc::SYS_setxattr,
    libc::SYS_socket,
    libc::SYS_truncate,
    libc::SYS_unshare,
    libc::SYS_utimensat,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_chmod,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_chown,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_lchown,
];

/// A worker's open files. Joins read many at once.
const FILES_MAX: u64 = 512;

/// A worker that is a function of this program.
#[derive(Clone, Copy, Debug)]
pub struct BuiltIn {
    /// What stands for the path of a program.
    pub name: &'static str,
    /// Takes the arguments, once the process is confined.
    #[expect(clippy::type_complexity, reason = "it is that of a main function")]
    pub work: fn(&[OsString]) -> Result<(), Box<dyn Error>>,
}

/// The launcher's first argument, as JSON. The worker's command follows it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Confinement {
    /// What it may read beside the system and its working folder.
    pub(crate) readable: Vec<PathBuf>,
    pub(crate) memory_bytes: u64,
    pub(crate) file_bytes: u64,
    /// Whether Landlock works here. Otherwise its files are not confined.
    pub(crate) has_landlock: bool,
    /// How a built-in worker lowers its priority. Others are started by a command that does.
    pub(crate) yielding: Option<Yielding>,
}

/// How the launcher lowers its own priority.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Yielding {
    /// What puts it into the idle class. Without, it is only nice.
    pub(crate) chrt: Option<PathBuf>,
}

/// Whether this process was started as the launcher.
#[must_use]
pub fn is_requested() -> bool {
    env::args_os().next().is_some_and(|name| name == NAME)
}

/// Confines this process and replaces it with the worker. It returns only on failure, from a
/// probe, or from a built-in worker. `built_in` has those of other crates.
pub fn launch(built_in: &[BuiltIn]) -> ExitCode {
    if env::args_os().nth(1).is_some_and(|argument| argument == PROBE) {
        let strict = Ruleset::default().set_compatibility(CompatLevel::HardRequirement);
        let ruleset = strict.handle_access(AccessFs::from_all(ABI::V1)).and_then(Ruleset::create);
        return if ruleset.is_ok() { ExitCode::SUCCESS } else { ExitCode::from(FAILED) };
    }
    let Err(error) = confine_and_work(built_in) else { return ExitCode::SUCCESS };
    let _ = writeln!(io::stderr(), "{NAME}: {error}");
    ExitCode::from(FAILED)
}

/// Whether workers can use Landlock. A child finds out, because a service manager's filter of
/// system calls kills the process that asks.
pub(crate) fn has_landlock(launcher: &Path) -> io::Result<bool> {
    let mut command = Command::new(launcher);
    command.arg0(NAME).arg(PROBE).env_clear();
    Ok(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status()?.success())
}

fn confine_and_work(built_in: &[BuiltIn]) -> Result<(), Box<dyn Error>> {
    let mut arguments = env::args_os().skip(1);
    let mut next = || arguments.next().ok_or("only a node starts this program");
    let confinement: Confinement = serde_json::from_slice(next()?.as_encoded_bytes())?;
    let worker = next()?;
    process::set_parent_process_death_signal(Some(Signal::KILL))?;
    confinement.yielding.iter().try_for_each(lower_priority)?;
    limit_resources(&confinement)?;
    if confinement.has_landlock {
        restrict_files(&confinement)?;
    }
    deny_calls()?;
    if worker == faces::NAME {
        return faces::work(arguments);
    }
    if let Some(found) = built_in.iter().find(|built_in| worker == built_in.name) {
        return (found.work)(&arguments.collect::<Vec<_>>());
    }
    Err(Command::new(worker).args(arguments).exec().into())
}

fn lower_priority(yielding: &Yielding) -> Result<(), Box<dyn Error>> {
    let Some(chrt) = &yielding.chrt else { return Ok(process::nice(10).map(drop)?) };
    let mut command = Command::new(chrt);
    command.args(["--idle", "--pid", "0", &std::process::id().to_string()]).stdin(Stdio::null());
    if command.status()?.success() { Ok(()) } else { Err("chrt failed".into()) }
}

fn limit_resources(confinement: &Confinement) -> io::Result<()> {
    for (resource, limit) in [
        (Resource::Core, 0),
        (Resource::Data, confinement.memory_bytes),
        (Resource::Fsize, confinement.file_bytes),
        (Resource::Nofile, FILES_MAX),
    ] {
        let limit = Some(limit.min(process::getrlimit(resource).maximum.unwrap_or(u64::MAX)));
        process::setrlimit(resource, Rlimit { current: limit, maximum: limit })?;
    }
    // Root keeps the right to read what the node may read; Landlock narrows it.
    let permitted = rustix::thread::capabilities(None)?.permitted;
    let kept = permitted & CapabilitySet::DAC_READ_SEARCH;
    if kept != permitted {
        let inheritable = CapabilitySet::empty();
        let sets = CapabilitySets { effective: kept, permitted: kept, inheritable };
        rustix::thread::set_capabilities(None, sets)?;
    }
    Ok(())
}

fn restrict_files(confinement: &Confinement) -> Result<(), Box<dyn Error>> {
    let abi = ABI::V5;
    let given = confinement.readable.iter().map(PathBuf::as_path);
    let readable = SYSTEM_PATHS.iter().map(Path::new).chain(given);
    // No links: the node reads the results, and would follow them.
    let writing = AccessFs::ReadFile
        | AccessFs::ReadDir
        | AccessFs::WriteFile
        | AccessFs::Truncate
        | AccessFs::MakeReg
        | AccessFs::MakeDir
        | AccessFs::RemoveFile;
    let status = Ruleset::default()
        .handle_access(AccessFs::from_all(abi))?
        .scope(Scope::Signal)?
        .create()?
        .add_rules(path_beneath_rules(readable, AccessFs::from_read(abi)))?
        .add_rules(path_beneath_rules([".", "/dev/null"], writing))?
        .restrict_self()?;
    if status.ruleset == RulesetStatus::NotEnforced {
        return Err("the kernel has no Landlock".into());
    }
    Ok(())
}

fn deny_calls() -> Result<(), Box<dyn Error>> {
    let rules: BTreeMap<_, _> = DENIED_CALLS.iter().map(|call| (*call, Vec::new())).collect();
    let denied = SeccompAction::Errno(libc::EPERM.cast_unsigned());
    let filter =
        SeccompFilter::new(rules, SeccompAction::Allow, denied, env::consts::ARCH.try_into()?)?;
    Ok(seccompiler::apply_filter(&BpfProgram::try_from(filter)?)?)
}
