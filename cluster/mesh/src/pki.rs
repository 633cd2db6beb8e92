//! Cluster PKI: one certificate authority, and one certificate per node, named after its id.

use std::{fs, io, os::unix::fs::OpenOptionsExt, path::Path};

use proto::id::NodeId;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PublicKeyData as _,
};
use rustls::{
    pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, pem::PemObject},
    server::ParsedCertificate,
};

/// Why certificates cannot be made or read.
#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    /// The disk failed, or a file is missing.
    #[error("certificate file")]
    Io(#[from] io::Error),
    /// A certificate cannot be made.
    #[error("certificate")]
    Certificate(#[from] rcgen::Error),
    /// A file holds no certificate or key.
    #[error("a certificate file cannot be read")]
    Pem(#[source] rustls::pki_types::pem::Error),
}

/// The authority of a cluster. Whoever has its key can act as any node whose key is not pinned.
pub struct Authority {
    /// The certificate, PEM.
    pub certificate: String,
    /// The key, PEM.
    pub key: String,
}

/// A node's certificate and key, and the authority it trusts.
pub struct Identity {
    pub(crate) authority: CertificateDer<'static>,
    pub(crate) certificate: CertificateDer<'static>,
    pub(crate) key: PrivateKeyDer<'static>,
}

/// The key pair of a node that has no certificate yet.
pub struct NodeKey(KeyPair);

impl NodeKey {
    /// Makes a new one.
    ///
    /// # Errors
    /// [`PkiError::Certificate`].
    pub fn generate() -> Result<Self, PkiError> {
        Ok(Self(KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?))
    }

    /// Its public key, as a DER `SubjectPublicKeyInfo`.
    #[must_use]
    pub fn public_key(&self) -> Vec<u8> {
        self.0.subject_public_key_info()
    }
}

/// The public key in a certificate, as a DER `SubjectPublicKeyInfo`.
pub(crate) fn public_key_of(certificate: &CertificateDer<'_>) -> Option<Vec<u8>> {
    Some(ParsedCertificate::try_from(certificate).ok()?.subject_public_key_info().to_vec())
}

impl Clone for Identity {
    fn clone(&self) -> Self {
        Self {
            authority: self.authority.clone(),
            certificate: self.certificate.clone(),
            key: self.key.clone_key(),
        }
    }
}

/// The text of a PEM file, laid out as parsers expect it. They skip a block without a word if its
/// first line is indented, or follows the previous block's end without a newline.
///
/// Also mends byte order marks, UTF-16, and line breaks that became spaces or a literal `\n`.
#[must_use]
pub fn tidy_pem(file: &[u8]) -> String {
    const DASHES: &str = "-----";
    // PEM is ASCII, so this leaves the same text of UTF-8 and UTF-16.
    let ascii = file.iter().filter(|byte| byte.is_ascii() && **byte != 0);
    let text: String = ascii.map(|byte| char::from(*byte)).collect();
    let text = text.replace("\\r", "\n").replace("\\n", "\n");

    let mut tidy = String::new();
    for block in text.split("-----BEGIN ").skip(1) {
        let (label, rest) = block.split_once(DASHES).unwrap_or((block, ""));
        let (body, end) = rest.split_once("-----END ").unwrap_or((rest, ""));
        let body = body.split_whitespace().collect::<Vec<_>>().join("\n");
        // A block that was cut off gets an end that fits no beginning, so that it is an error.
        let end = end.split_once(DASHES).map_or("", |(label, _)| label);
        tidy.push_str(&format!("-----BEGIN {label}-----\n{body}\n-----END {end}-----\n"));
    }
    tidy
}

/// The name in a node's certificate.
#[must_use]
pub fn node_name(node: NodeId) -> String {
    format!("node-{}.stoa", node.0)
}

impl Authority {
    /// Makes a new authority.
    ///
    /// # Errors
    /// [`PkiError::Certificate`].
    pub fn generate() -> Result<Self, PkiError> {
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let mut params = CertificateParams::new(Vec::new())?;
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        params.distinguished_name.push(DnType::CommonName, "stoa cluster");
        let certificate = params.self_signed(&key)?;
        Ok(Self { certificate: certificate.pem(), key: key.serialize_pem() })
    }

    /// Makes a node's certificate and key, both PEM.
    ///
    /// # Errors
    /// [`PkiError::Certificate`].
    pub fn issue(&self, node: NodeId) -> Result<(String, String), PkiError> {
        self.certify(node, &NodeKey::generate()?)
    }

    /// Makes a node's certificate for a key, and returns both as PEM.
    ///
    /// # Errors
    /// [`PkiError::Certificate`].
    pub fn certify(
        &self,
        node: NodeId,
        NodeKey(key): &NodeKey,
    ) -> Result<(String, String), PkiError> {
        let issuer = Issuer::from_ca_cert_pem(&self.certificate, KeyPair::from_pem(&self.key)?)?;
        let mut params = CertificateParams::new(vec![node_name(node)])?;
        params.distinguished_name.push(DnType::CommonName, node_name(node));
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        let certificate = params.signed_by(key, &issuer)?;
        Ok((certificate.pem(), key.serialize_pem()))
    }

    /// Writes the authority to a folder.
    ///
    /// # Errors
    /// [`PkiError::Io`].
    pub fn save(&self, dir: &Path) -> Result<(), PkiError> {
        fs::create_dir_all(dir)?;
        fs::write(dir.join("ca.pem"), &self.certificate)?;
        write_secret(&dir.join("ca.key"), &self.key)
    }

    /// Reads the authority from a folder.
    ///
    /// # Errors
    /// [`PkiError::Io`].
    pub fn load(dir: &Path) -> Result<Self, PkiError> {
        let certificate = read_pem(&dir.join("ca.pem"))?;
        Ok(Self { certificate, key: read_pem(&dir.join("ca.key"))? })
    }

    /// Makes a node's folder: the authority's certificate, the node's, and its key.
    ///
    /// # Errors
    /// [`PkiError`].
    pub fn issue_into(&self, node: NodeId, dir: &Path) -> Result<(), PkiError> {
        let (certificate, key) = self.issue(node)?;
        Identity::save_pem(dir, &self.certificate, &certificate, &key)
    }
}

impl Identity {
    /// The certificate of its authority, DER.
    #[must_use]
    pub fn authority(&self) -> &[u8] {
        &self.authority
    }

    /// Writes a node's folder from PEM.
    ///
    /// # Errors
    /// [`PkiError::Io`].
    pub fn save_pem(
        dir: &Path,
        authority: &str,
        certificate: &str,
        key: &str,
    ) -> Result<(), PkiError> {
        fs::create_dir_all(dir)?;
        fs::write(dir.join("ca.pem"), authority)?;
        fs::write(dir.join("node.pem"), certificate)?;
        write_secret(&dir.join("node.key"), key)
    }

    /// Reads a node's folder, see [`Authority::issue_into`].
    ///
    /// # Errors
    /// [`PkiError`].
    pub fn load(dir: &Path) -> Result<Self, PkiError> {
        let read = |name: &str| read_pem(&dir.join(name));
        Self::from_pem(&read("ca.pem")?, &read("node.pem")?, &read("node.key")?)
    }

    /// Reads an identity from PEM.
    ///
    /// # Errors
    /// [`PkiError::Pem`].
    pub fn from_pem(authority: &str, certificate: &str, key: &str) -> Result<Self, PkiError> {
        let certificate_of =
            |pem: &str| CertificateDer::from_pem_slice(pem.as_bytes()).map_err(PkiError::Pem);
        let key = PrivatePkcs8KeyDer::from_pem_slice(key.as_bytes()).map_err(PkiError::Pem)?;
        Ok(Self {
            authority: certificate_of(authority)?,
            certificate: certificate_of(certificate)?,
            key: key.into(),
        })
    }
}

fn read_pem(path: &Path) -> io::Result<String> {
    Ok(tidy_pem(&fs::read(path)?))
}

fn write_secret(path: &Path, text: &str) -> Result<(), PkiError> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    io::Write::write_all(&mut options.open(path)?, text.as_bytes())?;
    Ok(())
}
