//! What the devices of a run share.

use crate::{Violation, agenda::Agenda, ledger::Ledger, server::Server};

/// How a script is run.
#[derive(Clone, Copy, Debug, Default)]
pub struct RunOptions {
    /// The output with this number, counted from 0 over all cores, is not carried out. Its
    /// application is killed instead.
    pub kill_at: Option<u64>,
    /// Whether the report lists all steps and frames.
    pub trace: bool,
}

/// All that is outside the devices.
#[derive(Debug)]
pub(crate) struct Environment {
    pub(crate) agenda: Agenda,
    pub(crate) server: Server,
    pub(crate) ledger: Ledger,
    /// When a client last did more than keep its socket alive.
    pub(crate) active_at_ms: u64,
    options: RunOptions,
    pub(crate) outputs: u64,
    pub(crate) trace: Vec<String>,
}

impl Environment {
    pub(crate) fn new(options: RunOptions) -> Result<Self, Violation> {
        let agenda = Agenda::default();
        Ok(Self {
            server: Server::new(&agenda)?,
            agenda,
            ledger: Ledger::default(),
            active_at_ms: 0,
            options,
            outputs: 0,
            trace: Vec::new(),
        })
    }

    /// Counts an output, and returns whether it is the one at which to kill.
    pub(crate) fn is_time_to_kill(&mut self) -> bool {
        self.outputs += 1;
        self.options.kill_at == Some(self.outputs - 1)
    }

    pub(crate) fn trace(&mut self, line: impl FnOnce() -> String) {
        if self.options.trace {
            self.trace.push(format!("{:>6} {}", self.agenda.now_ms, line()));
        }
    }
}
