//! A folder that others write to as well. All of it blocks.
//!
//! Each name of a path is opened relative to the one before, and no link is followed, so nothing
//! leads outside, whatever is renamed meanwhile.

use std::{
    fs::File,
    io,
    os::fd::{AsFd as _, OwnedFd},
    path::Path,
};

use platform_files::permissions::with_inherited_umask;
use rustix::{
    fs::{self, AtFlags, Dir, FileType, Mode, OFlags, Stat},
    io::Errno,
};

use super::{Entry, OBJECTS_MAX, Skipped, path::InnerPath};

/// Names that a listing looks at, of any kind.
const NAMES_MAX: usize = 4 * OBJECTS_MAX;
const FOLDER: OFlags = OFlags::RDONLY.union(OFlags::DIRECTORY).union(OFlags::CLOEXEC);

/// A location's folder, opened.
pub(super) struct Root(OwnedFd);

/// A file that others do not see yet. It is removed unless it is published.
pub(super) struct Draft {
    folder: OwnedFd,
    name: String,
    pub(super) file: File,
}

impl Root {
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        Ok(Self(fs::open(path, FOLDER, Mode::empty())?))
    }

    /// Opens a regular file.
    pub(super) fn read(self, path: &InnerPath) -> io::Result<File> {
        let (name, folders) = path.names().split_last().ok_or(io::ErrorKind::IsADirectory)?;
        // A named pipe would wait for a writer.
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let file =
            File::from(fs::openat(self.descend(folders, false)?, name, flags, Mode::empty())?);
        if file.metadata()?.is_file() { Ok(file) } else { Err(io::ErrorKind::IsADirectory.into()) }
    }

    /// Begins a file in a folder, which is created if need be.
    pub(super) fn draft(self, folders: &[String]) -> io::Result<Draft> {
        let folder = self.descend(folders, true)?;
        let name = format!(".stoa-{:016x}.part", rand::random::<u64>());
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        let create = || fs::openat(&folder, &name, flags, Mode::from_raw_mode(0o666));
        let file = with_inherited_umask(create)?.into();
        Ok(Draft { folder, name, file })
    }

    /// The files below a path that were last changed at `settled_ms` or before; `None` if there are
    /// too many.
    pub(super) fn list(
        self,
        path: &InnerPath,
        settled_ms: u64,
    ) -> io::Result<Option<(Vec<Entry>, Skipped)>> {
        let mut walk =
            Walk { settled_ms, names: 0, found: Vec::new(), skipped: Skipped::default() };
        match self.descend(path.names(), false) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            folder => walk.visit(&folder?, path)?,
        }
        Ok((walk.names <= NAMES_MAX).then_some((walk.found, walk.skipped)))
    }

    fn descend(self, folders: &[String], creates: bool) -> io::Result<OwnedFd> {
        folders.iter().try_fold(self.0, |parent, name| {
            if creates {
                match with_inherited_umask(|| {
                    fs::mkdirat(&parent, name, Mode::from_raw_mode(0o777))
                }) {
                    Err(Errno::EXIST) => {}
                    made => made.and_then(|()| fs::fsync(&parent))?,
                }
            }
            open_child(&parent, name)
        })
    }
}

impl Draft {
    /// Gives it its name, durably.
    pub(super) fn publish(self, name: &str, path: &InnerPath) -> io::Result<Entry> {
        self.file.sync_all()?;
        fs::renameat(&self.folder, &self.name, &self.folder, name)?;
        fs::fsync(&self.folder)?;
        describe(&self.file, path)
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        let _ = fs::unlinkat(&self.folder, &self.name, AtFlags::empty());
    }
}

struct Walk {
    settled_ms: u64,
    names: usize,
    found: Vec<Entry>,
    skipped: Skipped,
}

impl Walk {
    /// What vanishes meanwhile is left out. What cannot be read or named is noted as skipped.
    fn visit(&mut self, folder: &OwnedFd, path: &InnerPath) -> io::Result<()> {
        for entry in Dir::read_from(folder)? {
            let entry = entry?;
            self.names += 1;
            if self.names > NAMES_MAX {
                break;
            }
            // Only root may read the `lost+found` of a mounted disk.
            let name = entry.file_name();
            if name.to_bytes().starts_with(b".") || name.to_bytes() == b"lost+found" {
                continue;
            }
            let shown = || format!("{path}/{}", name.to_string_lossy());
            let Ok(name) = name.to_str() else {
                self.skipped.add(&shown(), "has a name that is not UTF-8");
                continue;
            };
            let path = match InnerPath::parse(&shown()) {
                Ok(path) => path,
                Err(cause) => {
                    self.skipped.add(&shown(), cause);
                    continue;
                }
            };
            let stat = match fs::statat(folder, name, AtFlags::SYMLINK_NOFOLLOW) {
                Ok(stat) => stat,
                Err(error) => {
                    self.skip_unreadable(&path, &error.into());
                    continue;
                }
            };
            match FileType::from_raw_mode(stat.st_mode) {
                FileType::Directory => {
                    let visited = open_child(folder, name).and_then(|it| self.visit(&it, &path));
                    if let Err(error) = visited {
                        self.skip_unreadable(&path, &error);
                    }
                }
                // Copying programs set the time of modification back, but not that of the change.
                FileType::RegularFile
                    if ms(stat.st_ctime, stat.st_ctime_nsec) <= self.settled_ms =>
                {
                    self.found.push(entry_of(&stat, &path));
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn skip_unreadable(&mut self, path: &InnerPath, error: &io::Error) {
        if error.kind() != io::ErrorKind::NotFound {
            self.skipped.add(&path.to_string(), &format!("cannot be read: {}", error.kind()));
        }
    }
}

pub(super) fn describe(file: &File, path: &InnerPath) -> io::Result<Entry> {
    Ok(entry_of(&fs::fstat(file.as_fd())?, path))
}

/// Whether an error means that a path has a link, or a file where a folder should be.
pub(super) fn is_link(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::LOOP | Errno::NOTDIR))
}

fn open_child(parent: &OwnedFd, name: &str) -> io::Result<OwnedFd> {
    Ok(fs::openat(parent, name, FOLDER | OFlags::NOFOLLOW, Mode::empty())?)
}

fn entry_of(stat: &Stat, path: &InnerPath) -> Entry {
    Entry {
        name: path.to_string(),
        bytes: stat.st_size.try_into().unwrap_or(0),
        tag: format!("{:x}-{:x}-{:x}", stat.st_size, stat.st_mtime, stat.st_mtime_nsec),
        modified_ms: ms(stat.st_ctime, stat.st_ctime_nsec),
    }
}

/// The types of these fields differ between architectures.
fn ms(seconds: impl TryInto<u64>, nanoseconds: impl TryInto<u64>) -> u64 {
    let (seconds, nanoseconds) =
        (seconds.try_into().unwrap_or(0), nanoseconds.try_into().unwrap_or(0));
    seconds.saturating_mul(1_000).saturating_add(nanoseconds / 1_000_000)
}

#[cfg(test)]
mod tests {
    use std::{fs, io::Write as _, os::unix::fs::symlink};

    use super::{InnerPath, Root, Skipped, is_link};

    fn path(text: &str) -> InnerPath {
        InnerPath::parse(text).unwrap()
    }

    #[test]
    fn no_link_leads_out_of_a_folder() {
        let [inside, outside] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        fs::write(outside.path().join("secret"), "x").unwrap();
        symlink(outside.path(), inside.path().join("door")).unwrap();
        symlink(outside.path().join("secret"), inside.path().join("file")).unwrap();
        let root = || Root::open(inside.path()).unwrap();
        for text in ["door/secret", "file"] {
            assert!(is_link(&root().read(&path(text)).unwrap_err()), "{text}");
        }
        assert!(root().draft(path("door").names()).is_err());
        assert_eq!(
            root().list(&path(""), u64::MAX).unwrap(),
            Some((Vec::new(), Skipped::default()))
        );
        root().draft(&[]).unwrap().publish("file", &path("file")).unwrap();
        assert_eq!(fs::read(outside.path().join("secret")).unwrap(), b"x");
    }

    #[test]
    fn a_file_is_listed_when_it_is_whole_and_has_settled() {
        let folder = tempfile::tempdir().unwrap();
        let root = || Root::open(folder.path()).unwrap();
        let list = |settled_ms| root().list(&path("a"), settled_ms).unwrap().unwrap().0;
        drop(root().draft(path("a/b").names()).unwrap());
        assert_eq!(fs::read_dir(folder.path().join("a/b")).unwrap().count(), 0);
        let mut draft = root().draft(path("a/b").names()).unwrap();
        draft.file.write_all(b"film").unwrap();
        assert_eq!(list(u64::MAX), []);
        let written = draft.publish("c.mp4", &path("a/b/c.mp4")).unwrap();
        assert_eq!(list(written.modified_ms - 1), []);
        assert_eq!(list(u64::MAX), [written]);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_listing_says_what_it_cannot_name_or_read() {
        use std::{
            ffi::OsStr,
            os::unix::{ffi::OsStrExt as _, fs::PermissionsExt as _},
        };

        let folder = tempfile::tempdir().unwrap();
        let list = || Root::open(folder.path()).unwrap().list(&path(""), u64::MAX).unwrap();
        for name in [b"caf\xe9.mp4".as_slice(), b".caf\xe9.mp4", b"talk.mp4"] {
            fs::write(folder.path().join(OsStr::from_bytes(name)), "film").unwrap();
        }
        let (found, skipped) = list().unwrap();
        assert_eq!((found.len(), skipped.count), (1, 1));
        assert_eq!(skipped.example, "\"caf\u{fffd}.mp4\" has a name that is not UTF-8");

        let closed = folder.path().join("archive");
        fs::create_dir(&closed).unwrap();
        fs::set_permissions(&closed, fs::Permissions::from_mode(0o000)).unwrap();
        let (is_root, (_, skipped)) = (fs::read_dir(&closed).is_ok(), list().unwrap());
        fs::set_permissions(&closed, fs::Permissions::from_mode(0o700)).unwrap();
        assert!(is_root || skipped.example == "\"archive\" cannot be read: permission denied");
    }
}
