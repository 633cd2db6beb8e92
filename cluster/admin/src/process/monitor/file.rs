//! The file in which a node's figures outlast a restart: one sample a line, as JSON.
//!
//! Figures are not worth a sync, so a power cut may take the last ones.

use std::{
    fs::{self, File},
    io::{self, BufRead as _, BufReader, Write as _},
    path::{Path, PathBuf},
};

use cluster_raft::{DataFault, ScrubReport};

use crate::health::figures::{History, Sample};

/// After this many new lines, the file is written anew without what has been folded or dropped.
const APPENDED_MAX: usize = 360;
/// After a failure, so many samples pass before the disk is tried again.
const SKIPPED_MAX: usize = 60;

/// The file `figures.jsonl` in the data folder.
#[derive(Debug)]
pub(super) struct FiguresFile {
    path: PathBuf,
    state: State,
}

/// Unless the file is sound, its end may be torn, and the next write replaces it.
#[derive(Clone, Copy, Debug)]
enum State {
    Found,
    Sound { appended: usize },
    Failed { skipped: usize },
}

impl FiguresFile {
    /// Reads what there is, and skips lines that are damaged.
    pub(super) fn open(data: &Path) -> (Self, History) {
        let path = data.join("figures.jsonl");
        let mut history = History::default();
        if let Ok(file) = File::open(&path) {
            let lines = BufReader::new(file).split(b'\n').map_while(Result::ok);
            for sample in lines.filter_map(|line| serde_json::from_slice(&line).ok()) {
                history.push(sample);
            }
        }
        (Self { path, state: State::Found }, history)
    }

    /// Keeps the newest sample. `all` gives the whole history, which includes it.
    pub(super) fn add(
        &mut self,
        newest: &Sample,
        all: impl FnOnce() -> Vec<Sample>,
    ) -> io::Result<()> {
        let (written, next) = match self.state {
            State::Failed { skipped } if skipped < SKIPPED_MAX => {
                (Ok(()), State::Failed { skipped: skipped + 1 })
            }
            State::Sound { appended } if appended < APPENDED_MAX => {
                (self.append(newest), State::Sound { appended: appended + 1 })
            }
            _ => (self.replace(&all()), State::Sound { appended: 0 }),
        };
        self.state = if written.is_ok() { next } else { State::Failed { skipped: 0 } };
        written
    }

    /// Reads the file, and rewrites it from `all`: a wrong digit would not show.
    pub(super) fn scrub(&mut self, all: &[Sample]) -> io::Result<ScrubReport> {
        let text = fs::read(&self.path).ok();
        let is_sample = |line: &[u8]| serde_json::from_slice::<Sample>(line).is_ok();
        let is_whole = |text: &Vec<u8>| text.split_inclusive(|byte| *byte == b'\n').all(is_sample);
        let is_damaged =
            matches!(self.state, State::Sound { .. }) && !text.as_ref().is_some_and(is_whole);

        self.replace(all)?;
        self.state = State::Sound { appended: 0 };
        let what = format!("{} was damaged or missing", self.path.display());
        Ok(ScrubReport {
            bytes: text.map_or(0, |text| text.len() as u64),
            faults: is_damaged.then_some(DataFault::Mended { what }).into_iter().collect(),
        })
    }

    fn append(&self, sample: &Sample) -> io::Result<()> {
        File::options().append(true).open(&self.path)?.write_all(&lines(&[*sample])?)
    }

    fn replace(&self, samples: &[Sample]) -> io::Result<()> {
        let draft = self.path.with_extension("new");
        let replaced =
            fs::write(&draft, lines(samples)?).and_then(|()| fs::rename(&draft, &self.path));
        if replaced.is_err() {
            // On a full disk, the log needs the room more.
            let _was_not_made = fs::remove_file(&draft);
        }
        replaced
    }
}

fn lines(samples: &[Sample]) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    for sample in samples {
        serde_json::to_writer(&mut bytes, sample)?;
        bytes.push(b'\n');
    }
    Ok(bytes)
}
