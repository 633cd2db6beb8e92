//! The master key, under which the cluster's secrets are sealed, and the ways to it.
//!
//! The key is random, and in no row. A node has two ways to it:
//!
//! - Its own copy, the file `master.key` in its data folder. So a node may restart with other API
//!   keys.
//! - A *wrap*: the key sealed under an API key of the files that operates the cluster. Wraps are in
//!   the rows, so a new node and a restored backup need only one of those API keys.
//!
//! A node that has neither is *locked*. It refuses the stored keys, signs as a cluster without a
//! vault does, and leaves the vault alone, so that a mistyped key destroys nothing.

use std::{
    fs::{self, File},
    io::{self, Write as _},
    path::Path,
};

use platform_auth::secret::Secret;
use proto::error::{ErrorCode, NodeError};
use state_machine::api_key_table::{ApiKeyTable, Fingerprint, Vault};

/// The name of a node's copy, in its data folder.
pub(crate) const FILE: &str = "master.key";
const WRAP: &str = "master key";

/// The master key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MasterKey(Secret);

impl MasterKey {
    pub(crate) fn random() -> Self {
        Self(Secret::from(rand::random::<[u8; 32]>()))
    }

    /// A node's copy. One that is damaged or another cluster's fails [`Self::opens`].
    pub(crate) fn read(data: &Path) -> Option<Self> {
        fs::read(data.join(FILE)).ok().map(|bytes| Self(Secret::from(bytes)))
    }

    /// Replaces a node's copy.
    pub(crate) fn write(&self, data: &Path) -> io::Result<()> {
        let draft = data.join(format!("{FILE}.new"));
        let mut file = File::create(&draft)?;
        file.write_all(self.0.bytes())?;
        file.sync_all()?;

        fs::rename(&draft, data.join(FILE))?;
        File::open(data)?.sync_all()
    }

    /// The key of the cluster's vault, from any wrap that one of these secrets opens.
    pub(crate) fn unwrapped(table: &ApiKeyTable, secrets: &[String]) -> Option<Self> {
        let vault = table.vault()?;
        let mut wraps = table.nodes().values().flat_map(|node| &node.wraps);
        wraps.find_map(|wrap| {
            let opened = secrets.iter().find_map(|secret| Secret::from(secret).open(WRAP, wrap))?;
            Some(Self(Secret::from(opened))).filter(|master| master.opens(vault))
        })
    }

    /// A wrap for each of these secrets.
    pub(crate) fn wraps(&self, secrets: &[String]) -> Vec<Vec<u8>> {
        secrets
            .iter()
            .filter_map(|secret| Secret::from(secret).seal(WRAP, self.0.bytes()))
            .collect()
    }

    pub(crate) fn opens(&self, vault: &Vault) -> bool {
        self.fingerprint() == vault.master
    }

    pub(crate) fn fingerprint(&self) -> Fingerprint {
        fingerprint(&self.0, &[])
    }

    /// Tells whether two texts are the same, to those who have this key.
    pub(crate) fn fingerprint_of(&self, text: &str) -> Fingerprint {
        fingerprint(&self.0, &[text.as_bytes()])
    }

    pub(crate) fn seal(&self, sealed: Sealed<'_>, text: &str) -> Result<Vec<u8>, NodeError> {
        Ok(self.0.seal(&sealed.purpose(), text.as_bytes()).ok_or(ErrorCode::Internal)?)
    }

    pub(crate) fn open(&self, sealed: Sealed<'_>, bytes: &[u8]) -> Option<String> {
        String::from_utf8(self.0.open(&sealed.purpose(), bytes)?).ok()
    }

    /// A secret for one purpose, which depends on all `parts`.
    pub(crate) fn derive(&self, purpose: &str, parts: &[&[u8]]) -> Secret {
        Secret::from(self.0.mac(purpose, parts))
    }
}

/// What a sealed value is. It opens only as that, so no row can be passed off as another.
#[derive(Clone, Copy)]
pub(crate) enum Sealed<'a> {
    /// A secret of this API key.
    Secret(&'a str),
    /// The webhook addresses of this application, one on each line.
    WebhookUrls(&'a str),
    /// [`Vault::inherited`].
    Inherited,
    /// A [`crate::KeptSetting`].
    Setting,
}

impl Sealed<'_> {
    /// Stored values depend on these texts.
    fn purpose(self) -> String {
        match self {
            Self::Secret(key) => format!("API key {key}"),
            Self::WebhookUrls(application) => format!("webhooks of {application}"),
            Self::Inherited => "inherited secrets".to_owned(),
            Self::Setting => "kept setting".to_owned(),
        }
    }
}

/// Tells whether two secrets with their `details` are the same.
pub(crate) fn fingerprint(secret: &Secret, details: &[&[u8]]) -> Fingerprint {
    let mac = secret.mac("fingerprint", details);
    std::array::from_fn(|index| mac.get(index).copied().unwrap_or_default())
}
