//! File permissions: what the program writes is its owner's alone, except for exports.
//!
//! The program narrows its umask when it starts, so the rule needs no care where files are created,
//! and holds in libraries and child processes too.

use std::{
    fs::{self, Permissions},
    io,
    os::unix::fs::{MetadataExt as _, PermissionsExt as _},
    path::{Path, PathBuf},
};

use parking_lot::Mutex;
use platform_runtime::conditions::Condition;
use rustix::{
    fs::Mode,
    process::{geteuid, umask},
};

/// The rights of the group and of all other users.
const NOT_OWNER: Mode = Mode::RWXG.union(Mode::RWXO);

const FOLDER_OPEN: Condition = Condition::new(
    "folderOpen",
    "Give it to the node's user, and restart the node.",
    "/docs/operating/install.html#if-it-does-not-work",
);

/// The umask that the program was started with, once it is replaced.
static INHERITED_UMASK: Mutex<Option<Mode>> = Mutex::new(None);

/// Makes all that this process and its children create from now on private to its owner.
pub fn restrict_umask() {
    let mut inherited = INHERITED_UMASK.lock();
    inherited.get_or_insert_with(|| umask(NOT_OWNER));
}

/// Runs one system call that creates a file or folder for other users, under the umask that the
/// program was started with.
///
/// A `chmod` afterwards would not do: it overrides a default ACL, and may cost a folder its setgid
/// bit. What another thread creates at the same moment gets that umask too, but lies in a folder
/// that [`close_folder`] has closed.
pub fn with_inherited_umask<T>(create: impl FnOnce() -> T) -> T {
    // Held to the end, so that no other export takes the inherited umask for the program's own.
    let guard = INHERITED_UMASK.lock();
    let Some(inherited) = *guard else { return create() };

    let own = umask(inherited);
    let created = create();
    umask(own);
    created
}

/// Closes an existing folder to other users, and with it all that it holds. Those of the `shared`
/// folders that lie in it stay within their reach. A failure is logged: the file system may have no
/// permissions at all.
pub fn close_folder(folder: &Path, shared: &[&Path]) {
    let shared: Vec<PathBuf> = shared.iter().filter_map(|path| path.canonicalize().ok()).collect();
    match folder.canonicalize().and_then(|folder| close(&folder, &shared)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            tracing::warn!(folder = %folder.display(), %error, "other users may read this folder");
            let folder = folder.display().to_string();
            FOLDER_OPEN.raise(&folder, format_args!("Other users may read {folder}: {error}"));
        }
        Ok(()) | Err(_) => {}
    }
}

fn close(folder: &Path, shared: &[PathBuf]) -> io::Result<()> {
    let metadata = fs::metadata(folder)?;
    let is_own = metadata.uid() == geteuid().as_raw();
    let holds_shared = |path: &Path| shared.iter().any(|shared| shared.starts_with(path));

    // Such as /tmp, which other programs need as it is.
    if Mode::from_raw_mode(metadata.mode()).contains(Mode::SVTX) {
        return Err(io::Error::other("it has the sticky bit, so its mode is left as it is"));
    }
    if shared.iter().any(|shared| shared == folder) {
        return Err(io::Error::other("it is one of `library.sources.folders`"));
    }
    if is_own && !holds_shared(folder) {
        return keep_to_owner(folder, metadata.mode());
    }

    // The folder must stay open, or is the root of a volume that only its owner may change.
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let metadata = fs::symlink_metadata(&path)?;
        if metadata.uid() == geteuid().as_raw() && !metadata.is_symlink() && !holds_shared(&path) {
            keep_to_owner(&path, metadata.mode())?;
        }
    }
    Ok(())
}

fn keep_to_owner(path: &Path, mode: u32) -> io::Result<()> {
    let mode = Mode::from_raw_mode(mode);
    if mode.intersects(NOT_OWNER) {
        fs::set_permissions(path, Permissions::from_mode((mode & Mode::RWXU).as_raw_mode()))?;
        tracing::info!(path = %path.display(), "closed to other users");
    }
    Ok(())
}
