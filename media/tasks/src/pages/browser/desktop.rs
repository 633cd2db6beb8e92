//! A private display, audio server and home folder, and the process group that runs in them.

use std::{
    collections::VecDeque,
    env,
    ffi::OsStr,
    fs, io,
    os::unix::fs::{DirBuilderExt as _, chown},
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use media_model::{Fault, FaultKind};
use platform_runtime::spawn;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, BufReader},
    net::UnixStream,
    process::{Child, Command},
    task::JoinHandle,
    time::{sleep, timeout},
};

use super::Programs;
use crate::pages::request::Format;

/// Leads the group. When its standard input closes, as it does however the node ends, it ends the
/// group and deletes the folder.
const KEEPER: &str = r#"trap '' TERM; read -r _; kill -TERM 0; sleep 1
rm -rf -- "$1" || { sleep 1; rm -rf -- "$1"; }; kill -KILL 0"#;
const AUDIO_SOCKET: &str = "audio.socket";
/// What the encoder listens to.
pub(super) const AUDIO_SOURCE: &str = "page.monitor";
const LOG_LINES_MAX: usize = 20;
const LINE_BYTES_MAX: u64 = 1_024;

/// Dropping it ends every program in it.
#[derive(Debug)]
pub(crate) struct Desktop {
    pub(super) programs: Programs,
    pub(super) format: Format,
    /// Such as `:3`.
    pub(super) display: String,
    home: PathBuf,
    keeper: Child,
}

impl Desktop {
    pub(super) async fn start(programs: Programs, format: Format) -> Result<Self, Fault> {
        // The data folder is closed to the browser's user.
        let home = env::temp_dir().join(format!("stoa-page-{:016x}", rand::random::<u64>()));
        fs::DirBuilder::new().mode(0o700).create(&home)?;
        let keeper = keep(&programs, &home).map_err(|error| {
            let _ = fs::remove_dir_all(&home);
            let cause =
                format!("nothing can run as the browser's user (media.pages.user): {error}");
            Fault::new(FaultKind::NotInstalled, cause)
        })?;
        let mut desktop = Self { programs, format, display: String::new(), home, keeper };
        (desktop.display, ()) = tokio::try_join!(desktop.start_display(), desktop.start_audio())?;
        Ok(desktop)
    }

    /// A program in the group, with pipes for all three streams.
    pub(super) fn spawn(
        &self,
        program: &Path,
        arguments: impl IntoIterator<Item: AsRef<OsStr>>,
    ) -> Result<Process, Fault> {
        let group = self.keeper.id().ok_or_else(Fault::cancelled)?;
        let mut command = command(&self.programs, program, &self.home);
        command.args(arguments).process_group(group.cast_signed()).env("DISPLAY", &self.display);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().map_err(|error| {
            let cause = format!("{} did not start: {error}", program.display());
            Fault::new(FaultKind::WorkerDied, cause)
        })?;
        Ok(Process { log: spawn::task(last_lines(child.stderr.take())), child })
    }

    async fn start_display(&self) -> Result<String, Fault> {
        let Format { width, height, .. } = self.format;
        // An abstract socket alone, so that no file is left behind.
        let arguments = format!(
            "-displayfd 1 -screen 0 {width}x{height}x24 -auth authority -nolisten tcp \
             -nolisten unix -nocursor -noreset -s 0 -extension GLX"
        );
        let mut server = self.spawn(&self.programs.display, arguments.split(' '))?;
        let mut number = String::new();
        if let Some(stdout) = server.child.stdout.take() {
            BufReader::new(stdout).take(16).read_line(&mut number).await?;
        }
        match number.trim().parse::<u32>() {
            Ok(number) => Ok(format!(":{number}")),
            Err(_) => Err(server.fault("Xvfb did not start").await),
        }
    }

    async fn start_audio(&self) -> Result<(), Fault> {
        let socket = self.home.join(AUDIO_SOCKET);
        let options = "-n --daemonize=no --exit-idle-time=-1 --use-pid-file=no --disable-shm=yes \
                       --realtime=no --high-priority=no --log-level=error";
        let modules = [
            // Without rewinds the sink never works seconds ahead.
            "--load=module-null-sink sink_name=page rate=48000 channels=2 norewinds=1".to_owned(),
            format!("--load=module-native-protocol-unix auth-anonymous=1 socket={socket:?}"),
        ];
        let arguments = options.split(' ').map(str::to_owned).chain(modules);
        let mut server = self.spawn(&self.programs.audio, arguments)?;
        while UnixStream::connect(&socket).await.is_err() {
            if server.child.try_wait()?.is_some() {
                return Err(server.fault("PulseAudio did not start").await);
            }
            sleep(Duration::from_millis(20)).await;
        }
        Ok(())
    }
}

/// Hands the folder to the user, with a cookie for the display, and starts the group's keeper.
fn keep(programs: &Programs, home: &Path) -> io::Result<Child> {
    // Xauthority: any address and display, then the scheme and the cookie behind their lengths.
    let entry = b"\xff\xff\0\0\0\0\0\x12MIT-MAGIC-COOKIE-1\0\x10";
    let authority = home.join("authority");
    fs::write(&authority, [&entry[..], &rand::random::<[u8; 16]>()].concat())?;
    if let Some(user) = programs.user {
        for path in [&authority, home] {
            chown(path, Some(user.uid), Some(user.gid))?;
        }
    }
    let mut keeper = command(programs, Path::new("/bin/sh"), home);
    keeper.args(["-c", KEEPER, "stoa-page"]).arg(home).process_group(0);
    keeper.stdout(Stdio::null()).stderr(Stdio::null()).spawn()
}

fn command(programs: &Programs, program: &Path, home: &Path) -> Command {
    let mut command = Command::new(program);
    command.env_clear().env("PATH", "/usr/local/bin:/usr/bin:/bin").env("LC_ALL", "C.UTF-8");
    command.envs(["HOME", "TMPDIR", "XDG_RUNTIME_DIR"].map(|name| (name, home)));
    command.env("XAUTHORITY", home.join("authority")).env("PULSE_SERVER", home.join(AUDIO_SOCKET));
    command.env("DBUS_SESSION_BUS_ADDRESS", "disabled:").current_dir(home).stdin(Stdio::piped());
    if let Some(user) = programs.user {
        command.uid(user.uid).gid(user.gid);
    }
    command
}

/// A program of a desktop. It runs on when this is dropped.
#[derive(Debug)]
pub(super) struct Process {
    pub(super) child: Child,
    log: JoinHandle<Vec<String>>,
}

impl Process {
    /// The fault of one that has exited, with its last lines.
    pub(super) async fn fault(&mut self, message: &str) -> Fault {
        // Its children may keep the pipe open.
        let log = timeout(Duration::from_secs(1), &mut self.log).await;
        let log = log.ok().and_then(Result::ok).unwrap_or_default();
        Fault { log, ..Fault::new(FaultKind::WorkerDied, message) }
    }
}

async fn last_lines(stream: Option<impl AsyncRead + Unpin>) -> Vec<String> {
    let (mut lines, mut line) = (VecDeque::new(), Vec::new());
    let Some(mut stream) = stream.map(BufReader::new) else { return Vec::new() };
    while let Ok(1..) = (&mut stream).take(LINE_BYTES_MAX).read_until(b'\n', &mut line).await {
        if lines.len() == LOG_LINES_MAX {
            lines.pop_front();
        }
        lines.push_back(String::from_utf8_lossy(&line).trim_end().to_owned());
        line.clear();
    }
    lines.into()
}
