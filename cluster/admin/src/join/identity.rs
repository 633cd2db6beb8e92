//! The folder `identity` beside the log: a node's id, its certificate and the CA. It is prepared
//! under another name, so that it is whole or absent.

use std::{
    fs::{self, DirBuilder, File},
    io,
    os::unix::fs::DirBuilderExt as _,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use cluster_mesh::pki::{Authority, Identity, PkiError};
use proto::id::NodeId;

use crate::join::credential::random;

pub(crate) fn folder(dir: &Path) -> PathBuf {
    dir.join("identity")
}

pub(crate) fn load(folder: &Path) -> anyhow::Result<Identity> {
    Identity::load(folder)
        .with_context(|| format!("reading the certificates in {}", folder.display()))
}

/// The id of a node that has an identity.
pub(crate) fn node(dir: &Path) -> anyhow::Result<Option<NodeId>> {
    let folder = folder(dir);
    cluster_raft::owner_of(&folder).with_context(|| format!("reading {}", folder.display()))
}

/// The random value by which the cluster recognises a retry. It leaves with the staging folder, so
/// a node that has used an id cannot ask for it again.
pub(crate) fn attempt(dir: &Path) -> anyhow::Result<[u8; 16]> {
    let staging = staging(dir)?;
    let file = staging.join("attempt");
    if let Some(known) = fs::read(&file).ok().and_then(|bytes| bytes.try_into().ok()) {
        return Ok(known);
    }
    let attempt = random()?;
    let written = fs::write(&file, attempt).and_then(|()| sync_files(&staging));
    written.with_context(|| format!("writing {}", file.display()))?;
    File::open(dir)?.sync_all()?;
    Ok(attempt)
}

/// Whether the node has the CA's key in its own folder.
pub(crate) fn has_authority(dir: &Path) -> bool {
    Authority::load(&folder(dir)).is_ok()
}

/// Stores the CA with its key, and a certificate from it.
pub(crate) fn install(dir: &Path, node: NodeId, authority: &Authority) -> anyhow::Result<()> {
    install_with(dir, node, |staging| {
        authority.save(staging)?;
        authority.issue_into(node, staging)
    })
}

/// Stores the certificates that `save` writes into the folder that it is given.
pub(crate) fn install_with(
    dir: &Path,
    node: NodeId,
    save: impl FnOnce(&Path) -> Result<(), PkiError>,
) -> anyhow::Result<()> {
    let staging = staging(dir)?;
    let write = || -> anyhow::Result<()> {
        save(&staging)?;
        fs::write(staging.join("node"), format!("{}\n", node.0))?;
        sync_files(&staging)?;
        fs::rename(&staging, folder(dir))?;
        Ok(File::open(dir)?.sync_all()?)
    };
    write().with_context(|| format!("writing {}", folder(dir).display()))
}

fn staging(dir: &Path) -> anyhow::Result<PathBuf> {
    let staging = dir.join("identity.new");
    let made = DirBuilder::new().recursive(true).mode(0o700).create(&staging);
    made.with_context(|| format!("creating {}", staging.display()))?;
    Ok(staging)
}

fn sync_files(folder: &Path) -> io::Result<()> {
    for file in fs::read_dir(folder)? {
        File::open(file?.path())?.sync_all()?;
    }
    File::open(folder)?.sync_all()
}
