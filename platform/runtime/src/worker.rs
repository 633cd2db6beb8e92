//! The start of `stoa-mixer`, the child process in which codecs run for streams and for chat's
//! files.

use std::{env, path::Path, process::Stdio};

use tokio::process::Command;

/// What a worker needs of the node's environment. `PATH` finds one that is named without a folder.
const INHERITED: [&str; 3] = ["MIXER_SANDBOX", "LD_LIBRARY_PATH", "PATH"];

/// The command for every start of `stoa-mixer`, with its output and errors on pipes. The process is
/// killed when it is dropped.
///
/// It decodes untrusted media, so it inherits only the variables that it needs, and not the
/// capability to bind low ports. For that, spawn it on the calling thread.
#[must_use]
pub fn mixer_command(program: &Path) -> Command {
    // The set is this thread's, and only matters to `exec`. Kernels without one refuse.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::clear_ambient_capability_set();

    let inherited = INHERITED.iter().filter_map(|name| Some((name, env::var_os(name)?)));
    let mut command = Command::new(program);
    command.env_clear().envs(inherited);
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    command
}
