//! The file of rows, and the objects that it names.

use std::{fmt, fs::File, io::Write as _, path::Path};

use anyhow::Context as _;
use reqwest::Method;
use state_machine::objects::{self, Collection, Object, Part, PartName};

use crate::{
    client::Client,
    output::{Progress, megabytes, quantity},
};

/// A file of rows that has arrived whole.
pub(super) struct Download {
    pub(super) bytes: u64,
    /// The last entry of the log that it covers.
    pub(super) index: Option<u64>,
}

impl Download {
    pub(super) fn extent(&self) -> String {
        self.index
            .map_or_else(|| "up to nothing".to_owned(), |index| format!("up to entry {index}"))
    }
}

/// Writes a consistent snapshot of the rows to a file, which is removed if that fails.
pub(super) async fn download(target: &Client, path: &Path) -> anyhow::Result<Download> {
    let mut file = File::create(path).with_context(|| format!("making {}", path.display()))?;
    let written = receive(target, &mut file, path).await;
    if written.is_err() {
        // Half a backup is worth nothing, and why it broke off is what there is to say.
        let _stays = std::fs::remove_file(path);
    }
    written
}

async fn receive(target: &Client, file: &mut File, path: &Path) -> anyhow::Result<Download> {
    let progress = Progress::default();
    progress.update("the node is exporting its state");
    let mut answer = target.ask(Method::GET, "/v1/backup", None, None).await?;

    let mut bytes = 0_u64;
    while let Some(piece) = answer.chunk().await.context("the backup was interrupted")? {
        file.write_all(&piece).with_context(|| format!("writing {}", path.display()))?;
        bytes += piece.len() as u64;
        progress.update(&format!("{} MB received", bytes / 1_000_000));
    }

    progress.update("checking it");
    file.sync_all()?;
    let index = cluster_raft::verify(path).context("the backup is truncated")?;
    Ok(Download { bytes, index })
}

/// The objects that the rows of a backup need.
pub(super) struct Inventory(Vec<Object>);

impl Inventory {
    /// Reads a file of rows to its end.
    pub(super) fn read(path: &Path) -> anyhow::Result<Self> {
        let prefixes = objects::row_prefixes();
        let is_wanted = |key: &[u8]| prefixes.iter().any(|prefix| key.starts_with(prefix));
        let rows = cluster_raft::read_rows(path, is_wanted)
            .with_context(|| format!("reading the backup {}", path.display()))?;

        let pages =
            Collection::ALL.map(|collection| objects::page(&rows, collection, None, usize::MAX));
        let all = pages.into_iter().flat_map(|page| page.objects);
        Ok(Self(all.filter(|object| object.is_in_use).collect()))
    }

    pub(super) fn objects(&self) -> &[Object] {
        &self.0
    }

    /// Each part with its object and its name.
    pub(super) fn parts(&self) -> impl Iterator<Item = (&Object, &Part, PartName)> {
        self.0.iter().flat_map(|object| {
            object.parts.iter().map(move |part| (object, part, object.id.part(part.variant)))
        })
    }
}

impl fmt::Display for Inventory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [files, library, recordings] = Collection::ALL.map(|collection| {
            self.0.iter().filter(|object| object.id.collection() == collection).count()
        });
        let [files, library] = [files, library].map(|count| quantity(count, "file"));
        let recordings = match recordings {
            1 => "1 recording or screenshot".to_owned(),
            count => format!("{count} recordings and screenshots"),
        };
        let size = megabytes(self.0.iter().map(Object::bytes).sum());
        write!(f, "{files} in chat, {library} of the library and {recordings} ({size})")
    }
}
