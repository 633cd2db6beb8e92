//! Unpacks wheels, the zip files of PyPI. As with conda's packages, only the files that the catalog
//! lists are taken, and they go where the catalog says. Its licence texts are among them.

use std::{fs::File, io, path::Path};

use flate2::read::DeflateDecoder;
use zip::{CompressionMethod, ZipArchive};

use crate::engines::{Error, catalog::Package, error::AtPath as _, files};

/// Unpacks into an engine's folder. Blocks.
pub(crate) fn unpack(archive: &Path, package: &Package, folder: &Path) -> Result<(), Error> {
    let mut zip = ZipArchive::new(File::open(archive).at(archive)?).at(archive)?;

    for (source, target) in &package.files {
        let wanted = source.as_os_str().as_encoded_bytes();
        let Some(index) = zip.file_names_raw().position(|name| name == wanted) else {
            let cause = format_args!("it lacks {}", source.display());
            return Err(Error::content(&package.pin.name, cause));
        };

        // The crate zip is built without codecs. The archive's SHA-256 stands in for its CRCs.
        let entry = zip.by_index_raw(index).at(archive)?;
        let target = folder.join(target);
        match entry.compression() {
            CompressionMethod::STORE => files::write(&target, entry, 0o644)?,
            CompressionMethod::DEFLATE => files::write(&target, DeflateDecoder::new(entry), 0o644)?,
            _ => return Err(io::ErrorKind::Unsupported).at(archive),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    use serde_json::{Value, json};

    use super::unpack;
    use crate::engines::{Error, files};

    /// By Python's `zipfile`: `tool/lib.so` is deflated, `tool/LICENSE` is stored, and
    /// `../escaped` is a path out of the folder.
    const WHEEL: &str = "\
        504b030414000000080000002100c1bffb7b0c000000f40100000b000000746f6f6c2f6c69622e736f4bce4f\
        4955481e2546120100504b03041400000000000000210020a6beca03000000030000000c000000746f6f6c2f\
        4c4943454e53454d4954504b0304140000000000000021008316dc8c01000000010000000a0000002e2e2f65\
        73636170656478504b0102140314000000080000002100c1bffb7b0c000000f40100000b0000000000000000\
        000000800100000000746f6f6c2f6c69622e736f504b010214031400000000000000210020a6beca03000000\
        030000000c0000000000000000000000800135000000746f6f6c2f4c4943454e5345504b0102140314000000\
        0000000021008316dc8c01000000010000000a00000000000000000000008001620000002e2e2f6573636170\
        6564504b05060000000003000300ab0000008b0000000000";

    fn unpack_files(root: &Path, files: &Value) -> Result<(), Error> {
        let archive = root.join("tool.whl");
        fs::write(&archive, hex::decode(WHEEL).unwrap()).unwrap();
        let package = json!({ "name": "tool.whl", "origin": "pypi", "path": "", "bytes": 0,
            "sha256": "", "license": "MIT", "unpacked_bytes": 0, "files": files });

        unpack(&archive, &serde_json::from_value(package).unwrap(), &root.join("engine"))
    }

    #[test]
    fn only_the_listed_files_are_taken_whether_deflated_or_stored() {
        let root = tempfile::tempdir().unwrap();
        let listed = json!({ "tool/lib.so": "lib/lib.so", "tool/LICENSE": "licenses/tool.txt" });
        unpack_files(root.path(), &listed).unwrap();

        let read = |path| fs::read_to_string(root.path().join("engine").join(path)).unwrap();
        assert_eq!(read("lib/lib.so"), "code ".repeat(100));
        assert_eq!(read("licenses/tool.txt"), "MIT");
        assert_eq!(files::walk(root.path()).unwrap().len(), 3, "these two and the archive");
    }

    #[test]
    fn a_file_that_the_wheel_lacks_is_named() {
        let root = tempfile::tempdir().unwrap();
        let error = unpack_files(root.path(), &json!({ "tool/gone.so": "lib/gone.so" }));

        let expected = "tool.whl cannot be used: it lacks tool/gone.so";
        assert_eq!(error.unwrap_err().to_string(), expected);
    }
}
