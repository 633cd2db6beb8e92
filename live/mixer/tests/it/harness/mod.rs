//! Test harness: a fake node whose participants each send one colour and one tone.
//!
//! The mixer's output drives time: senders are paced by the frames that come back.

pub(crate) mod output;
pub(crate) mod person;

use std::{
    io::{Read as _, Write as _},
    process::{Child, ChildStdin, Command, ExitStatus, Stdio},
    sync::mpsc::{Receiver, sync_channel},
    thread,
    time::Duration,
};

use bytes::BytesMut;
use live_core::worker_protocol::{self, FromMixer, ToMixer};

/// Longest wait for a message: the mixer sends statistics every second.
const SILENT_MAX: Duration = Duration::from_secs(20);

/// A running mixer.
pub(crate) struct Mixer {
    /// Its process.
    pub(crate) child: Child,
    input: Option<ChildStdin>,
    output: Receiver<FromMixer>,
}

impl Mixer {
    /// Starts the program at `path`.
    pub(crate) fn start(path: &str) -> Self {
        let mut child = Command::new(path)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the mixer starts");
        let mut from = child.stdout.take().unwrap();
        let (to, output) = sync_channel(100_000);
        thread::spawn(move || {
            let (mut buffer, mut chunk) = (BytesMut::new(), vec![0; 65_536]);
            while let Some(count) = from.read(&mut chunk).ok().filter(|count| *count > 0) {
                buffer.extend_from_slice(&chunk[..count]);
                while let Some(message) =
                    worker_protocol::read(&mut buffer).expect("the mixer speaks our language")
                {
                    to.send(message).ok();
                }
            }
        });
        let input = child.stdin.take();
        Self { child, input, output }
    }

    /// Sends messages to the mixer, in one go as a node does.
    pub(crate) fn tell(&mut self, messages: impl IntoIterator<Item = ToMixer>) {
        let mut bytes = Vec::new();
        for message in messages {
            worker_protocol::write(&message, &mut bytes).unwrap();
        }
        self.input.as_mut().unwrap().write_all(&bytes).expect("the mixer reads");
    }

    /// The next thing it says; `None`: it has ended.
    pub(crate) fn next(&self) -> Option<FromMixer> {
        match self.output.recv_timeout(SILENT_MAX) {
            Ok(message) => Some(message),
            Err(std::sync::mpsc::RecvTimeoutError::Disconnected) => None,
            Err(error) => panic!("the mixer is silent: {error}"),
        }
    }

    /// Closes its input.
    pub(crate) fn hang_up(&mut self) {
        self.input = None;
    }

    /// Waits for its end.
    pub(crate) fn wait(mut self) -> ExitStatus {
        while self.next().is_some() {}
        self.child.wait().unwrap()
    }
}
