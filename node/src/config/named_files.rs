//! The files of secrets and certificates that keys name. A reload compares their contents, because
//! an operator replaces a secret in its file and leaves the path as it is.

use std::{collections::BTreeMap, fs, path::Path};

use aws_lc_rs::digest::{Context, SHA256};
use serde_json::{Value, to_value};

use super::{Config, changes::pointer};

/// The keys that name such a file or folder. The entries of `keys_file` are compared as `keys`.
/// The carriers of `sms` are a list, and each compares its own file.
const KEYS: [&str; 8] = [
    "cluster.certificates",
    "cluster.secret_file",
    "push.apns.key_file",
    "push.ca_file",
    "push.fcm.service_account_file",
    "sip.ca_file",
    "tls.certificate",
    "tls.key",
];
/// What a node reads at its start in the folder `cluster.certificates`.
const CERTIFICATE_FILES: [&str; 3] = ["ca.pem", "node.key", "node.pem"];

/// The SHA-256 of each named file at one moment, by its key.
#[derive(Clone, Default)]
pub(super) struct FileDigests(BTreeMap<&'static str, Vec<u8>>);

impl FileDigests {
    /// The keys whose files have other contents in `next`.
    pub(super) fn changes(&self, next: &Self) -> impl Iterator<Item = String> {
        KEYS.into_iter().filter(|key| self.0.get(key) != next.0.get(key)).map(str::to_owned)
    }
}

impl std::fmt::Debug for FileDigests {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}

impl Config {
    /// Notes what the named files hold now, for [`Self::changes`].
    pub(crate) fn with_file_digests(mut self) -> serde_json::Result<Self> {
        let values = to_value(&self)?;
        let digest_of = |key: &'static str| {
            let path = values.pointer(&pointer(key)).and_then(Value::as_str)?;
            (!path.is_empty()).then(|| (key, digest(Path::new(path))))
        };
        self.source.digests = FileDigests(KEYS.into_iter().filter_map(digest_of).collect());
        Ok(self)
    }
}

/// A file that cannot be read counts as empty. The check of its key reports that.
fn digest(path: &Path) -> Vec<u8> {
    let mut files = vec![path.to_owned()];
    files.extend(CERTIFICATE_FILES.map(|name| path.join(name)));

    let mut digest = Context::new(&SHA256);
    for file in files.iter().filter(|file| file.is_file()) {
        digest.update(&fs::read(file).unwrap_or_default());
    }
    digest.finish().as_ref().to_vec()
}

#[cfg(test)]
mod tests {
    use super::{Config, KEYS, fs, pointer, to_value};

    #[test]
    fn new_contents_of_each_named_file_are_a_change_of_its_key() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("file");
        for key in KEYS {
            let mut values = to_value(Config::default()).unwrap();
            *values.pointer_mut(&pointer(key)).expect(key) = file.to_str().into();
            let config: Config = crate::config::reader::read(&values).expect(key);

            let [before, same, after] = ["leaked", "leaked", "new"].map(|text| {
                fs::write(&file, text).unwrap();
                config.clone().with_file_digests().unwrap()
            });
            assert_eq!(before.changes(&same).unwrap(), [""; 0]);
            assert_eq!(before.changes(&after).unwrap(), [key]);
        }
    }
}
