//! Benchmark harness with three roles in one program: the coordinator, which prints, the server,
//! and the client with its many connections. They talk by lines, over pipes between processes, or
//! over channels when datagrams pass through memory.

mod client;
mod count;
mod memory;
mod naive;
mod net;
mod role;
mod run;
mod serve;

use std::{
    io::{BufRead as _, Write as _},
    sync::mpsc::{Receiver, SyncSender, sync_channel},
    time::Instant,
};

use self::{
    client::Transport,
    serve::{Endpoint, Engine},
};

/// What the publisher sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    /// Frames of nine packets, 30 a second: about 2.5 Mbit/s.
    Video,
    /// A packet every 20 ms, as Opus at 32 kbit/s has them.
    Audio,
}

impl Content {
    pub(crate) fn named(word: &str) -> Self {
        if word == "audio" { Self::Audio } else { Self::Video }
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Video => "video",
            Self::Audio => "audio",
        }
    }

    /// Packets of one frame.
    pub(crate) const fn packets(self) -> u64 {
        match self {
            Self::Video => 9,
            Self::Audio => 1,
        }
    }

    /// Frames a second.
    pub(crate) const fn frames_per_second(self) -> u64 {
        match self {
            Self::Video => 30,
            Self::Audio => 50,
        }
    }
}

/// Lines that wait for a role at most.
pub(crate) const LINES_MAX: usize = 4096;

/// Names of the threads that are measured: the shard's, and the plain loop's.
pub(crate) const MEDIA_THREADS: [&str; 2] = ["shard-0", "naive"];

#[expect(clippy::disallowed_methods, reason = "the benchmark's only clock")]
pub(crate) fn now() -> Instant {
    Instant::now()
}

/// Plays the role that the command line names. `options` come before those of the command line.
pub(crate) fn main(options: &[&str]) {
    // As the product does; what it starts inherits it.
    rustix::thread::disable_transparent_huge_pages(true).unwrap();
    let args: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = args.iter().map(String::as_str).collect();
    match words.as_slice() {
        ["serve", engine, bwe, content, ip] => {
            let endpoint = Endpoint::Socket((*ip).to_owned());
            let engine = Engine::start(engine, *bwe == "on", Content::named(content), endpoint);
            serve::run(engine, &Lines::stdio());
        }
        ["client", content, ip, subscribers] => {
            let way = Transport::sockets(ip);
            let subscribers = subscribers.parse().unwrap();
            client::run(way, Content::named(content), subscribers, &Lines::stdio());
        }
        ["memory", row @ ..] => memory::run(row),
        _ => run::main(&[options, words.as_slice()].concat()),
    }
}

/// A role's input and output lines.
pub(crate) struct Lines {
    pub(crate) heard: Receiver<String>,
    /// Standard output, if it is none of ours.
    voice: Option<SyncSender<String>>,
}

impl Lines {
    pub(crate) fn new(heard: Receiver<String>, voice: SyncSender<String>) -> Self {
        Self { heard, voice: Some(voice) }
    }

    /// Lines of standard input, from a thread of their own.
    fn stdio() -> Self {
        let (sender, heard) = sync_channel(LINES_MAX);
        std::thread::spawn(move || {
            for line in std::io::stdin().lock().lines().map_while(Result::ok) {
                if sender.send(line).is_err() {
                    return;
                }
            }
        });
        Self { heard, voice: None }
    }

    pub(crate) fn say(&self, line: &str) {
        match &self.voice {
            Some(voice) => voice.send(line.to_owned()).unwrap(),
            None => say(line),
        }
    }
}

/// Prints a line at once.
pub(crate) fn say(line: &str) {
    println!("{line}");
    std::io::stdout().flush().unwrap();
}

/// A description as one word.
pub(crate) fn pack(sdp: &str) -> String {
    sdp.replace("\r\n", "\u{1}").replace(' ', "\u{2}")
}

/// The description of a word.
pub(crate) fn unpack(word: &str) -> String {
    word.replace('\u{1}', "\r\n").replace('\u{2}', " ")
}

/// Processor time of the thread that calls, in microseconds.
pub(crate) fn own_cpu() -> u64 {
    cpu_total(std::path::Path::new("/proc/thread-self"))
}

fn cpu_total(task: &std::path::Path) -> u64 {
    let total = std::fs::read_to_string(task.join("schedstat")).unwrap();
    total.split_whitespace().next().unwrap().parse::<u64>().unwrap() / 1000
}

/// Memory of this process, in KiB.
fn resident_kib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let resident = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();
    resident.split_whitespace().next().unwrap().parse().unwrap()
}

/// Processor time of a thread.
#[derive(Clone, Copy, Default)]
pub(crate) struct Cpu {
    /// By the scheduler, exact.
    pub(crate) us: u64,
    /// In user mode and in the kernel, in hundredths of a second; the kernel samples where the
    /// thread is.
    pub(crate) ticks: (u64, u64),
}

/// Processor time of the media thread of this process.
pub(crate) fn media_cpu() -> Cpu {
    for entry in std::fs::read_dir("/proc/self/task").unwrap().flatten() {
        let path = entry.path();
        let comm = std::fs::read_to_string(path.join("comm")).unwrap_or_default();
        if !MEDIA_THREADS.contains(&comm.trim()) {
            continue;
        }
        let stat = std::fs::read_to_string(path.join("stat")).unwrap();
        let fields = stat.rsplit_once(')').unwrap().1;
        let ticks: Vec<u64> =
            fields.split_whitespace().skip(11).take(2).map(|f| f.parse().unwrap()).collect();
        return Cpu { us: cpu_total(&path), ticks: (ticks[0], ticks[1]) };
    }
    Cpu::default()
}
