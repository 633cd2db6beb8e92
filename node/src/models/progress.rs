//! What an installation shows on standard error: lines for a log, and on a terminal one line that
//! changes in place.

use std::{
    io::{IsTerminal as _, Write as _, stderr},
    sync::atomic::{AtomicU64, Ordering},
};

use media_sandbox::engines::{Event, Pin, megabytes};
use platform_telemetry::logging::Escaped;

/// A log gets a line whenever so much more of a file has come.
const LOG_STEP_BYTES: u64 = 50_000_000;
const TERMINAL_STEP_BYTES: u64 = 1_000_000;
/// Back to the beginning of the line, and nothing of what stood there.
const ERASE: &str = "\r\x1b[K";

/// A closed standard error is ignored.
#[derive(Debug)]
pub(super) struct Progress {
    is_terminal: bool,
    /// The steps of the current file that have been shown.
    steps: AtomicU64,
}

impl Default for Progress {
    fn default() -> Self {
        Self { is_terminal: stderr().is_terminal(), steps: AtomicU64::new(0) }
    }
}

impl Progress {
    pub(super) fn show(&self, event: Event<'_>) {
        match event {
            Event::Waiting => self.line("waiting for another installation in this folder"),
            Event::Planned(pins) => {
                for Pin { name, bytes, license, .. } in pins {
                    self.line(&format!("  {:>7}  {name} ({license})", megabytes(*bytes)));
                }
            }
            Event::Progress(pin, bytes) => self.advance(pin, bytes),
            Event::Retrying(error) => self.line(&format!("  {error}; trying again")),
            Event::Unpacking => self.line("  unpacking"),
        }
    }

    pub(super) fn line(&self, text: &str) {
        self.clear();
        let _closed = writeln!(stderr(), "{}", Escaped(text));
    }

    pub(super) fn clear(&self) {
        if self.is_terminal {
            let _closed = write!(stderr(), "{ERASE}");
        }
    }

    fn advance(&self, pin: &Pin, bytes: u64) {
        let step = if self.is_terminal { TERMINAL_STEP_BYTES } else { LOG_STEP_BYTES };
        let is_whole = bytes == pin.bytes;
        let steps = if is_whole { 0 } else { bytes / step };
        if self.steps.swap(steps, Ordering::Relaxed) == steps && !is_whole {
            return;
        }

        let percent = 100 * bytes / pin.bytes.max(1);
        let text = format!("  downloading {}: {percent} % of {}", pin.name, megabytes(pin.bytes));
        if self.is_terminal {
            let _closed = write!(stderr(), "{ERASE}{text}");
        } else {
            self.line(&text);
        }
    }
}
