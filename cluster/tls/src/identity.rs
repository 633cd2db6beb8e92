//! A certificate chain with its matching private key.

use std::{fs, path::Path, sync::Arc};

use anyhow::{Context as _, Result, anyhow, ensure};
use cluster_mesh::pki::tidy_pem;
use proto::time::LogTime;
use rustls::{
    crypto::aws_lc_rs::sign::any_supported_type,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _},
    sign::CertifiedKey,
};
use x509_parser::{extensions::GeneralName, parse_x509_certificate};

/// What a server presents.
#[derive(Debug)]
pub(crate) struct Identity {
    pub(crate) certified: Arc<CertifiedKey>,
    pub(crate) leaf: Leaf,
}

impl Identity {
    pub(crate) fn new(
        chain: Vec<CertificateDer<'static>>,
        key: &PrivateKeyDer<'_>,
    ) -> Result<Self> {
        let leaf = Leaf::of(&chain)?;
        let certified = CertifiedKey::new(chain, any_supported_type(key)?);
        certified.keys_match().context("the key does not fit the first certificate")?;
        Ok(Self { certified: Arc::new(certified), leaf })
    }

    /// Reads two PEM files, which may be the same.
    pub(crate) fn read(certificate: &Path, key: &Path) -> Result<Self> {
        let name_chain = || format!("tls.certificate {}", certificate.display());
        let name_key = || format!("tls.key {}", key.display());
        let chain = read_chain(certificate).with_context(name_chain)?;
        // The parser's error may quote the file.
        let key = PrivateKeyDer::from_pem_slice(read_text(key).with_context(name_key)?.as_bytes())
            .map_err(|_| anyhow!("{}: no unencrypted PEM private key", name_key()))?;
        Self::new(chain, &key).with_context(|| format!("{} with {}", name_chain(), name_key()))
    }
}

/// The facts of a chain's first certificate.
#[derive(Debug)]
pub(crate) struct Leaf {
    pub(crate) names: Vec<String>,
    pub(crate) expires_at: LogTime,
    /// The same as a date, for the log.
    pub(crate) expires: String,
}

impl Leaf {
    pub(crate) fn of(chain: &[CertificateDer<'_>]) -> Result<Self> {
        let parsed = chain.first().and_then(|leaf| parse_x509_certificate(leaf).ok());
        let (_, leaf) = parsed.context("the first certificate is malformed")?;
        let extension = leaf.subject_alternative_name().ok().flatten();
        let names = extension.iter().flat_map(|names| &names.value.general_names);
        let names = names.filter_map(|name| match name {
            GeneralName::DNSName(name) => Some((*name).to_owned()),
            _ => None,
        });
        let end = leaf.validity().not_after;
        let expires_at = from_unix(end.timestamp());
        Ok(Self { names: names.collect(), expires_at, expires: end.to_string() })
    }
}

pub(crate) fn from_unix(seconds: i64) -> LogTime {
    LogTime(u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000))
}

pub(crate) fn read_chain(path: &Path) -> Result<Vec<CertificateDer<'static>>> {
    parse_chain(&read_text(path)?)
}

pub(crate) fn parse_chain(pem: &str) -> Result<Vec<CertificateDer<'static>>> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    let chain = chain.map_err(|_| anyhow!("the PEM text is malformed or cut off"))?;
    ensure!(!chain.is_empty(), "no PEM certificate");
    Ok(chain)
}

fn read_text(path: &Path) -> Result<String> {
    Ok(tidy_pem(&fs::read(path)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pair() -> (String, String) {
        let made = rcgen::generate_simple_self_signed(["a.test".to_owned()]).unwrap();
        (made.cert.pem(), made.signing_key.serialize_pem())
    }

    fn read(chain: &str, key: &str) -> Result<Identity> {
        let folder = tempfile::tempdir().unwrap();
        let paths = (folder.path().join("c"), folder.path().join("k"));
        fs::write(&paths.0, chain).and_then(|()| fs::write(&paths.1, key)).unwrap();
        Identity::read(&paths.0, &paths.1)
    }

    #[test]
    fn one_file_from_a_windows_editor_may_hold_both() {
        let (chain, key) = pair();
        let both = format!("\u{feff}{key}\u{feff}{chain}").replace('\n', "\r\n");
        assert_eq!(read(&both, &both).unwrap().leaf.names, ["a.test"]);
    }

    #[test]
    fn a_chain_is_read_whole_however_it_was_saved() {
        let (leaf, key) = pair();
        let issuer = pair().0;
        let both = format!("{leaf}{issuer}");
        for chain in [
            format!("{}{}", leaf.trim_end(), issuer.trim_end()),
            format!("subject=CN = a.test\n{leaf}Bag Attributes {issuer}"),
            both.replace('\n', "\n    "),
            both.replace('\n', " "),
            both.replace('\n', "\r"),
            both.replace('\n', "\\n"),
            // UTF-16.
            both.chars().flat_map(|letter| [letter, '\0']).collect(),
        ] {
            assert_eq!(read(&chain, &key).unwrap().certified.cert.len(), 2, "{chain}");
        }
    }

    #[test]
    fn only_a_whole_matching_pair_is_read() {
        let (chain, key) = pair();
        for (chain, key, words) in [
            (&chain, &pair().1, "does not fit"),
            (&key, &chain, "no PEM certificate"),
            (&chain, &chain, "no unencrypted PEM private key"),
            (&format!("{chain}{}", &chain[..100]), &key, "cut off"),
            (&format!("{chain}{}{chain}", &chain[..92]), &key, "cut off"),
        ] {
            assert!(format!("{:#}", read(chain, key).unwrap_err()).contains(words), "{words}");
        }
    }
}
