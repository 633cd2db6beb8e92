//! The processes `stoa-mixer phone`. A start takes long enough to delay a call's first words, so
//! one process with room for the next call is always running. Any other ends with its last call.

use std::{
    collections::HashMap,
    io,
    path::PathBuf,
    process::Stdio,
    sync::{Arc, Weak},
};

use bytes::BytesMut;
use live_core::{
    phone_protocol::{PhoneAction, PhoneFrame, ToPhoneWorker},
    worker_protocol,
};
use parking_lot::Mutex;
use platform_runtime::spawn;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    process::{Child, ChildStderr, ChildStdin, ChildStdout},
    sync::mpsc,
};
use tokio_util::sync::CancellationToken;

use crate::service::count_dropped;

/// Calls of one process, which has one thread.
const CALLS_MAX: usize = 32;
/// Messages that wait for a process: a second of all its calls.
const INPUT_MAX: usize = 8_192;
/// Frames that wait for a call.
const FRAMES_MAX: usize = 64;
/// What is logged of a process's errors.
const ERROR_BYTES_MAX: u64 = 16 * 1024;

type FrameSenders = Arc<Mutex<HashMap<u64, mpsc::Sender<PhoneFrame>>>>;

/// The running processes.
pub(crate) struct Workers {
    program: PathBuf,
    running: Mutex<Vec<Weak<Worker>>>,
    /// Keeps the process for the next call alive.
    spare: Mutex<Option<Arc<Worker>>>,
}

struct Worker {
    input: mpsc::Sender<ToPhoneWorker>,
    calls: FrameSenders,
    kill: CancellationToken,
}

/// A call's place in a process.
pub(crate) struct WorkerSeat {
    worker: Arc<Worker>,
    call: u64,
    /// Ends when the process does.
    pub(crate) frames: mpsc::Receiver<PhoneFrame>,
}

impl Workers {
    pub(crate) fn new(program: PathBuf) -> Self {
        let workers = Self { program, running: Mutex::default(), spare: Mutex::default() };
        workers.keep_spare(&mut workers.running.lock());
        workers
    }

    pub(crate) fn seat(&self) -> io::Result<WorkerSeat> {
        let mut running = self.running.lock();
        let worker = self.with_room(&mut running)?;
        let call = rand::random();
        let (sender, frames) = mpsc::channel(FRAMES_MAX);
        worker.calls.lock().insert(call, sender);

        self.keep_spare(&mut running);
        Ok(WorkerSeat { worker, call, frames })
    }

    /// If none starts, the next call tries again, and reports the error.
    fn keep_spare(&self, running: &mut Vec<Weak<Worker>>) {
        *self.spare.lock() = self.with_room(running).ok();
    }

    fn with_room(&self, running: &mut Vec<Weak<Worker>>) -> io::Result<Arc<Worker>> {
        running.retain(|worker| worker.upgrade().is_some_and(|it| !it.kill.is_cancelled()));
        let mut workers = running.iter().filter_map(Weak::upgrade);
        if let Some(worker) = workers.find(|it| it.calls.lock().len() < CALLS_MAX) {
            return Ok(worker);
        }
        let worker = Arc::new(self.start()?);
        running.push(Arc::downgrade(&worker));
        Ok(worker)
    }

    fn start(&self) -> io::Result<Worker> {
        let mut command = platform_runtime::worker::mixer_command(&self.program);
        let child = command.arg("phone").stdin(Stdio::piped()).spawn()?;
        let (input, queue) = mpsc::channel(INPUT_MAX);
        let worker = Worker { input, calls: Arc::default(), kill: CancellationToken::new() };
        spawn::task(serve(child, queue, Arc::clone(&worker.calls), worker.kill.clone()));
        Ok(worker)
    }
}

impl WorkerSeat {
    pub(crate) fn send(&self, action: PhoneAction) {
        if self.worker.input.try_send(ToPhoneWorker { call: self.call, action }).is_err() {
            count_dropped("audio");
        }
    }

    /// Ends a process that hangs. Its other calls find another too.
    pub(crate) fn kill_worker(&self) {
        self.worker.kill.cancel();
    }
}

impl Drop for WorkerSeat {
    fn drop(&mut self) {
        self.worker.calls.lock().remove(&self.call);
        let _ = self
            .worker
            .input
            .try_send(ToPhoneWorker { call: self.call, action: PhoneAction::Close });
    }
}

/// Dropping the child kills it.
async fn serve(
    mut child: Child,
    queue: mpsc::Receiver<ToPhoneWorker>,
    calls: FrameSenders,
    kill: CancellationToken,
) {
    if let (Some(stdin), Some(stdout), Some(stderr)) =
        (child.stdin.take(), child.stdout.take(), child.stderr.take())
    {
        spawn::task(log_errors(stderr));
        let ended = tokio::select! {
            written = write(stdin, queue) => written,
            read = read(stdout, &calls) => read,
            () = kill.cancelled() => Err(io::ErrorKind::TimedOut.into()),
        };
        if let Err(error) = ended {
            // No finding: the calls start another worker.
            tracing::warn!(%error, "the worker of telephone calls has failed");
        }
    }
    kill.cancel();
    calls.lock().clear();
}

async fn write(mut stdin: ChildStdin, mut queue: mpsc::Receiver<ToPhoneWorker>) -> io::Result<()> {
    let mut messages = Vec::new();
    let mut bytes = Vec::new();
    while queue.recv_many(&mut messages, INPUT_MAX).await > 0 {
        for message in messages.drain(..) {
            worker_protocol::write(&message, &mut bytes).map_err(io::Error::other)?;
        }
        stdin.write_all(&bytes).await?;
        bytes.clear();
    }
    Ok(())
}

async fn read(mut stdout: ChildStdout, calls: &FrameSenders) -> io::Result<()> {
    let mut buffer = BytesMut::new();
    loop {
        buffer.reserve(16 * 1024);
        if stdout.read_buf(&mut buffer).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        while let Some(frame) =
            worker_protocol::read::<PhoneFrame>(&mut buffer).map_err(io::Error::other)?
        {
            if calls.lock().get(&frame.call).is_some_and(|call| call.try_send(frame).is_err()) {
                count_dropped("audio");
            }
        }
    }
}

async fn log_errors(mut stderr: ChildStderr) {
    let mut lines = BufReader::new((&mut stderr).take(ERROR_BYTES_MAX)).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        // No finding: the calls start another worker.
        tracing::warn!(line, "the worker of telephone calls reports");
    }
    let _ = tokio::io::copy(&mut stderr, &mut tokio::io::sink()).await;
}
