//! The file of rows, whether it is current, and the objects that it names.

use std::{
    fmt,
    fs::File,
    io::{self, Write as _},
    os::unix::fs::FileExt as _,
    path::Path,
};

use anyhow::{Context as _, ensure};
use platform_runtime::background::PacedWriter;
use reqwest::Method;
use state_cluster::objects::{self, Collection, Object, Part, PartName};

use super::{encoding::Encoding, local_file::LocalFile, position::Position, reader::SharedFile};
use crate::{
    client::Client,
    model::CONFIRMED_HEADER,
    output::{Progress, megabytes, quantity},
};

/// Follows the end of rows that no leader has confirmed. It goes wherever the file is copied, and
/// programs that do not know it stop reading before it.
pub(super) const UNCONFIRMED_TRAILER: &[u8] = b"\nnot confirmed by a leader\n";

/// A plain file of rows that was read to its end.
pub(super) struct Rows {
    pub(super) file: LocalFile,
    pub(super) position: Position,
    pub(super) inventory: Inventory,
    pub(super) is_unconfirmed: bool,
}

impl Rows {
    pub(super) fn read(file: LocalFile) -> anyhow::Result<Self> {
        // In this order, the rows of a later program are refused as such, and not as damaged.
        let inventory = Inventory::read(file.path()).context("its rows cannot be read")?;
        let summary = cluster_raft::describe(File::open(file.path())?).context("it is damaged")?;
        let is_unconfirmed = ends_with_trailer(file.path())?;
        Ok(Self { file, position: Position::of(&summary), inventory, is_unconfirmed })
    }
}

/// Takes a consistent snapshot of the rows.
///
/// # Errors
/// It broke off, or no leader confirms it and `without_leader` is not set.
pub(super) async fn download(
    target: &Client,
    into: LocalFile,
    without_leader: bool,
) -> anyhow::Result<Rows> {
    let path = into.path().to_owned();
    let mut file =
        PacedWriter::create(&path).with_context(|| format!("making {}", path.display()))?;
    let progress = Progress::default();
    progress.update("the node is exporting its state");

    let route = if without_leader { "/v1/backup?withoutLeader=true" } else { "/v1/backup" };
    let mut answer = target.ask(Method::GET, route, None, None).await?;
    let is_confirmed = answer.headers().get(CONFIRMED_HEADER).is_some_and(|value| value == "true");

    let mut bytes = 0_u64;
    while let Some(piece) = answer.chunk().await.context("the backup was interrupted")? {
        file.write_all(&piece).with_context(|| format!("writing {}", path.display()))?;
        bytes += piece.len() as u64;
        progress.update(&format!("{} MB received", bytes / 1_000_000));
    }

    progress.update("checking it");
    let mut rows = Rows::read(into).context("the backup did not arrive whole")?;
    if !is_confirmed {
        ensure!(
            without_leader,
            "no leader confirms that the node at {} has every write. Ask another node, or take what this one has with --without-leader",
            target.url
        );
        file.write_all(UNCONFIRMED_TRAILER)?;
        rows.is_unconfirmed = true;
    }
    Ok(rows)
}

fn ends_with_trailer(path: &Path) -> io::Result<bool> {
    let file = File::open(path)?;
    let mut end = [0; UNCONFIRMED_TRAILER.len()];
    let Some(from) = file.metadata()?.len().checked_sub(end.len() as u64) else { return Ok(false) };
    file.read_exact_at(&mut end, from)?;
    Ok(end == UNCONFIRMED_TRAILER)
}

/// The objects that the rows of a backup need.
#[derive(Default)]
pub(super) struct Inventory(Vec<Object>);

impl Inventory {
    /// Reads a file of rows to its end.
    fn read(path: &Path) -> anyhow::Result<Self> {
        let prefixes = objects::row_prefixes();
        let is_wanted = |key: &[u8]| prefixes.iter().any(|prefix| key.starts_with(prefix));
        let rows = cluster_raft::read_rows(path, is_wanted)?;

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

    pub(super) fn shared_files(&self, encoding: &Encoding) -> impl Iterator<Item = SharedFile> {
        self.parts().map(|(_, part, name)| SharedFile::of_part(&name, part, encoding))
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
