//! A running worker: its progress, its suspension for calls, and its end.

use std::{fs, ops::Range, time::Duration};

use media_model::{Fault, FaultKind, task::WaitReason};
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader},
    process::{self, ChildStderr, ChildStdin, ChildStdout},
    sync::watch,
    time::{MissedTickBehavior, interval},
};
use tokio_util::sync::CancellationToken;

use crate::{Program, Sandbox, pressure::WorkerAllowance, priority, report::WorkerOutput};

/// Processor time without progress after which a worker is killed, in the kernel's ticks of 10 ms.
/// Encoders that look far ahead need minutes for their first frame of 4K.
const STALL_TICKS_MAX: u64 = 300 * 100;
/// Seconds without progress or processor time after which it is. At the idle priority it may be
/// kept waiting for long.
const STALL_S_MAX: u32 = 600;
/// Longer lines are split.
const LINE_BYTES_MAX: u64 = 4_096;

/// What a piece of work shares with its workers: the order to end, and how they get on.
#[derive(Clone, Debug)]
pub(crate) struct WorkControl {
    pub(crate) cancel: CancellationToken,
    pub(crate) progress: watch::Sender<f64>,
    pub(crate) waiting_for: watch::Sender<Option<WaitReason>>,
}

/// A running worker. Dropping it kills it.
#[derive(Debug)]
pub struct Child {
    process: process::Child,
    duration: Duration,
    share: Range<f64>,
    is_live: bool,
    control: WorkControl,
    /// Of a short step's worker: how much nicer than the node it is by now.
    niceness: Option<i32>,
    admission: watch::Receiver<WorkerAllowance>,
    sandbox: Sandbox,
}

impl Child {
    pub(crate) fn new(
        process: process::Child,
        program: &Program,
        sandbox: &Sandbox,
        control: WorkControl,
        niceness: Option<i32>,
    ) -> Self {
        Self {
            process,
            duration: program.duration,
            share: program.share.clone(),
            is_live: program.is_live,
            control,
            niceness,
            admission: sandbox.admission(),
            sandbox: sandbox.clone(),
        }
    }

    /// Its standard input. If it is not taken, [`Self::wait`] closes it.
    pub const fn take_stdin(&mut self) -> Option<ChildStdin> {
        self.process.stdin.take()
    }

    /// Its standard output, which must be read while [`Self::wait`] runs.
    pub const fn take_stdout(&mut self) -> Option<ChildStdout> {
        self.process.stdout.take()
    }

    /// Waits for its end. `on_log` gets the lines of standard error that are no progress reports.
    ///
    /// # Errors
    /// It failed, stalled, filled the disk or was cancelled. An exit that its log does not explain
    /// is [`FaultKind::Truncated`].
    pub async fn wait(mut self, mut on_log: impl FnMut(&str) + Send) -> Result<(), Fault> {
        self.read_until_exit(&mut on_log).await
    }

    /// Not generic, so that it is not compiled again for each caller.
    async fn read_until_exit(
        &mut self,
        on_log: &mut (dyn FnMut(&str) + Send),
    ) -> Result<(), Fault> {
        drop(self.take_stdin());
        let mut stderr = self.process.stderr.take().map(BufReader::new);
        let (mut report, mut watchdog, mut line) =
            (WorkerOutput::default(), Watchdog::default(), vec![]);
        let mut seconds = interval(Duration::from_secs(1));
        seconds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                () = self.control.cancel.cancelled() => return Err(Fault::cancelled()),
                is_open = read_line(stderr.as_mut(), &mut line), if stderr.is_some() => {
                    let text = String::from_utf8_lossy(&line);
                    if !text.trim().is_empty() && report.read(text.trim_end()) {
                        on_log(text.trim_end());
                    }
                    line.clear();
                    stderr = stderr.filter(|_| is_open);
                    self.publish_progress(&report);
                }
                status = self.process.wait(), if stderr.is_none() => {
                    let status = status?;
                    return if status.success() { Ok(()) } else { Err(report.explain(status)) };
                }
                _ = seconds.tick(), if !self.is_live => self.supervise(&report, &mut watchdog)?,
            }
        }
    }

    fn publish_progress(&self, report: &WorkerOutput) {
        if report.written_us > 0 && !self.duration.is_zero() {
            let done = Duration::from_micros(report.written_us).div_duration_f64(self.duration);
            let Range { start, end } = self.share;
            self.control.progress.send_replace(start + (end - start) * done.min(1.0));
        }
    }

    fn supervise(&mut self, report: &WorkerOutput, watchdog: &mut Watchdog) -> Result<(), Fault> {
        self.sandbox.require_room()?;

        let is_suspended = *self.admission.borrow() == WorkerAllowance::Suspended;
        if std::mem::replace(&mut watchdog.is_suspended, is_suspended) != is_suspended {
            self.signal(if is_suspended { Signal::STOP } else { Signal::CONT });
        }

        let ticks = self.processor_ticks();
        self.lower_priority(ticks);
        let is_starved =
            watchdog.is_slow(ticks) && self.process.id().is_some_and(priority::is_runnable);
        self.control.waiting_for.send_replace(if is_suspended {
            Some(WaitReason::Calls)
        } else {
            is_starved.then_some(WaitReason::Processor)
        });

        // Programs other than `ffmpeg` show their progress by printing.
        let position = if report.position() == 0 { report.lines } else { report.position() };
        if !is_suspended && watchdog.is_stalled(position, ticks) {
            return Err(report.fault(FaultKind::WorkerDied, "the worker made no progress"));
        }
        Ok(())
    }

    /// It is never raised again, which would take a privilege.
    fn lower_priority(&mut self, ticks: u64) {
        let due = priority::niceness(self.sandbox.has_calls(), ticks);
        if let Some(group) = self.group()
            && self.niceness.is_some_and(|niceness| niceness < due)
        {
            priority::lower(group, due);
            self.niceness = Some(due);
        }
    }

    /// User and system time, fields 14 and 15 in proc_pid_stat(5).
    fn processor_ticks(&self) -> u64 {
        let stat =
            self.process.id().and_then(|id| fs::read_to_string(format!("/proc/{id}/stat")).ok());
        let fields = stat.as_deref().and_then(|stat| stat.rsplit_once(") ")).unwrap_or_default().1;
        fields.split(' ').skip(11).take(2).filter_map(|ticks| ticks.parse::<u64>().ok()).sum()
    }

    /// Its process group. Once it is reaped it has no id, so no other group is hit.
    fn group(&self) -> Option<Pid> {
        self.process.id().and_then(|id| Pid::from_raw(id.cast_signed()))
    }

    fn signal(&self, signal: Signal) {
        if let Some(group) = self.group() {
            let _ = kill_process_group(group, signal);
        }
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
        self.control.waiting_for.send_replace(None);
    }
}

/// Appends to `line`, so that it can be cancelled. Returns whether more may follow.
async fn read_line(stderr: Option<&mut BufReader<ChildStderr>>, line: &mut Vec<u8>) -> bool {
    let Some(stderr) = stderr else { return false };
    stderr.take(LINE_BYTES_MAX).read_until(b'\n', line).await.is_ok_and(|bytes| bytes > 0)
}

#[derive(Debug, Default)]
struct Watchdog {
    is_suspended: bool,
    position: u64,
    ticks_at_position: u64,
    ticks: u64,
    idle_s: u32,
    has_looked: bool,
}

impl Watchdog {
    /// Whether the worker had next to no processor time since the last look, a second ago.
    const fn is_slow(&self, ticks: u64) -> bool {
        self.has_looked && ticks.saturating_sub(self.ticks) < priority::STARVED_TICKS
    }

    /// Takes the worker's position and processor time once a second.
    const fn is_stalled(&mut self, position: u64, ticks: u64) -> bool {
        self.has_looked = true;
        let is_idle = position == self.position && ticks == self.ticks;
        if position != self.position {
            (self.position, self.ticks_at_position) = (position, ticks);
        }
        (self.ticks, self.idle_s) = (ticks, if is_idle { self.idle_s + 1 } else { 0 });
        ticks.saturating_sub(self.ticks_at_position) > STALL_TICKS_MAX || self.idle_s > STALL_S_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::Watchdog;

    fn seconds_until_stalled(at: impl Fn(u64) -> (u64, u64)) -> Option<u64> {
        let mut watchdog = Watchdog::default();
        (1..10_000).find(|second| watchdog.is_stalled(at(*second).0, at(*second).1))
    }

    #[test]
    fn a_worker_that_spins_or_hangs_is_stalled_and_one_that_is_kept_waiting_is_not() {
        assert_eq!(seconds_until_stalled(|second| (0, second * 100)), Some(301));
        assert_eq!(seconds_until_stalled(|_| (0, 0)), Some(601));
        assert_eq!(seconds_until_stalled(|second| (0, second / 100)), None);
        assert_eq!(seconds_until_stalled(|second| (second, second * 100)), None);
    }
}
