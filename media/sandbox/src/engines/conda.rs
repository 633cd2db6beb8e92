//! Unpacks conda packages: a zip file with two tar archives in Zstandard, `pkg-*` for the files
//! and `info-*` for their description.
//!
//! Only the regular files that the catalog lists are taken, and they go where the catalog says. No
//! path in an archive is ever written to and no link is made, so nothing can leave the folder.

use std::{
    fs::File,
    io::{self, Read},
    path::Path,
};

use crate::engines::{Error, catalog::Package, error::AtPath as _, files};

/// Where packages have their licence texts. Those of GCC use the second.
const LICENSE_FOLDERS: [&str; 2] = ["info/licenses", "share/licenses"];
/// The licence texts of one package together.
const LICENSE_BYTES_MAX: u64 = 8 << 20;

/// Unpacks into an engine's folder, and stores the licence texts in its `licenses`. Blocks.
pub(crate) fn unpack(archive: &Path, package: &Package, folder: &Path) -> Result<(), Error> {
    let mut lacking = package.files.clone();
    let mut texts = format!("{}: {}\n", package.pin.name, package.pin.license).into_bytes();

    // Which of the two archives has the licences depends on the tool that built the package.
    for prefix in ["pkg-", "info-"] {
        each_file(archive, prefix, |path, content| {
            if let Some(target) = lacking.remove(path) {
                return files::write(&folder.join(target), content, 0o755);
            }
            if let Some(name) = LICENSE_FOLDERS.iter().find_map(|it| path.strip_prefix(it).ok()) {
                texts.extend(format!("\n==> {} <==\n", name.display()).bytes());
                let room = LICENSE_BYTES_MAX.saturating_sub(texts.len() as u64);
                content.take(room).read_to_end(&mut texts).at(archive)?;
            }
            Ok(())
        })?;
    }
    if let Some(path) = lacking.keys().next() {
        return Err(Error::content(&package.pin.name, format_args!("it lacks {}", path.display())));
    }

    let target = folder.join("licenses").join(&package.pin.name).with_extension("txt");
    files::write(&target, texts.as_slice(), 0o644)
}

/// Gives `take` the regular files of the inner archive whose name begins with `prefix`.
fn each_file(
    archive: &Path,
    prefix: &str,
    mut take: impl FnMut(&Path, &mut dyn Read) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut zip = zip::ZipArchive::new(File::open(archive).at(archive)?).at(archive)?;
    let index = zip.file_names_raw().position(|name| name.starts_with(prefix.as_bytes()));
    let index = index.ok_or(io::ErrorKind::InvalidData).at(archive)?;

    let inner = zstd::Decoder::new(zip.by_index(index).at(archive)?).at(archive)?;
    for entry in tar::Archive::new(inner).entries().at(archive)? {
        let mut entry = entry.at(archive)?;
        if entry.header().entry_type().is_file() {
            let path = entry.path().at(archive)?.into_owned();
            take(&path, &mut entry)?;
        }
    }
    Ok(())
}
