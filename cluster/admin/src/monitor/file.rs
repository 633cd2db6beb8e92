//! The file in which a node's figures outlast a restart: one sample a line, as JSON.
//!
//! Figures are not worth a sync, so a power cut may take the last ones.

use std::{
    fs::{self, File},
    io::{self, BufRead as _, BufReader, Write as _},
    path::{Path, PathBuf},
};

use cluster_health::figures::{History, Sample};

/// After this many new lines, the file is written anew without what has been folded or dropped.
const APPENDED_MAX: usize = 360;

/// The file `figures.jsonl` in the data folder.
#[derive(Debug)]
pub(super) struct FiguresFile {
    path: PathBuf,
    /// Lines since the file was last written whole; `None` while its end may be torn.
    appended: Option<usize>,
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
        (Self { path, appended: None }, history)
    }

    /// Keeps the newest sample. `all` gives the whole history, which includes it.
    pub(super) fn add(
        &mut self,
        newest: &Sample,
        all: impl FnOnce() -> Vec<Sample>,
    ) -> io::Result<()> {
        if let Some(appended) = self.appended.take().filter(|count| *count < APPENDED_MAX) {
            File::options().append(true).open(&self.path)?.write_all(&lines(&[*newest])?)?;
            self.appended = Some(appended + 1);
            return Ok(());
        }

        let draft = self.path.with_extension("new");
        let replaced =
            fs::write(&draft, lines(&all())?).and_then(|()| fs::rename(&draft, &self.path));
        if replaced.is_ok() {
            self.appended = Some(0);
        } else {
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
