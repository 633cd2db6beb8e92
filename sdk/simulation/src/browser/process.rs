//! The Node.js process in which the browsers of a thread run, one script after the other.

use std::{
    cell::RefCell,
    io::{self, BufRead as _, BufReader, Write as _},
    process::{Child, Command, Stdio},
};

use serde_json::Value;

/// From the crate's folder, in which cargo runs its tests.
const PROGRAM: &str = "../../web/im/tests/simulated/main.mjs";
const NEEDS: &str = "browsers need Node.js on the PATH, and `npm ci` in web/";

thread_local! {
    static PROCESS: RefCell<Option<Process>> = const { RefCell::new(None) };
}

/// Sends a command, and waits for its response: one line of JSON each.
pub(super) fn ask(command: &Value) -> io::Result<Value> {
    PROCESS.with_borrow_mut(|slot| {
        // One that fails is not used again.
        let mut process = slot.take().map_or_else(Process::start, Ok)?;
        let response = process.ask(command)?;
        *slot = Some(process);
        Ok(response)
    })
}

struct Process(Child);

impl Process {
    fn start() -> io::Result<Self> {
        let mut node = Command::new("node");
        let child = node.arg(PROGRAM).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        child.map(Self).map_err(|error| io::Error::other(format!("{NEEDS}: {error}")))
    }

    fn ask(&mut self, command: &Value) -> io::Result<Value> {
        let ended = || io::Error::other(format!("Node.js has ended; {NEEDS}"));
        let input = self.0.stdin.as_mut().ok_or_else(ended)?;
        input.write_all(format!("{command}\n").as_bytes()).map_err(|_| ended())?;

        // Nothing follows the line, so the buffer loses nothing.
        let mut line = String::new();
        if BufReader::new(self.0.stdout.as_mut().ok_or_else(ended)?).read_line(&mut line)? == 0 {
            return Err(ended());
        }
        Ok(serde_json::from_str(&line)?)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // This closes its input, which ends it.
        let _ = self.0.wait();
    }
}
