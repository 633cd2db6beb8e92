//! RSA certificates of DTLS clients, such as GStreamer's.
//!
//! dimpl's `CertificateRequest` (RFC 5246 section 7.4.4) names ECDSA alone and cannot be
//! configured, so a client with an RSA key presents no certificate. The request therefore gets RSA
//! added on its way out. Both ends must hash and sign what was really sent, and so dimpl's crypto
//! provider makes the same addition to the handshake's transcript.
//!
//! No check is left out: the client's signature and both `Finished` messages cover the messages as
//! they were on the wire, and str0m compares the certificate with its fingerprint. If wire and
//! transcript ever differed, the handshake would fail.

use std::{borrow::Cow, ops::Range, sync::LazyLock};

use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey};
use dimpl::{
    CryptoError,
    crypto::{
        Buf, CryptoProvider, HashAlgorithm, HashContext, HashProvider, SignatureAlgorithm,
        SignatureVerifier, aws_lc_rs::default_provider,
    },
};
use x509_parser::{oid_registry::OID_PKCS1_RSAENCRYPTION, parse_x509_certificate};

/// How a handshake record of epoch 0 begins: type, version and epoch (RFC 6347 section 4.1).
const PLAIN_HANDSHAKE: [u8; 5] = [22, 0xfe, 0xfd, 0, 0];
/// A record's header without the two bytes of its length.
const RECORD_HEAD_BYTES: usize = 11;
/// A handshake message's header (RFC 6347 section 4.2.2).
const MESSAGE_HEADER_BYTES: usize = 12;
const CERTIFICATE_REQUEST: u8 = 13;
/// The `ClientCertificateType` of RSA.
const RSA_SIGN: u8 = 1;
/// RSASSA-PKCS1-v1_5 with SHA-256, which every DTLS 1.2 client with an RSA key can sign with.
const RSA_SHA256: [u8; 2] = [0x04, 0x01];

/// The crypto provider of a DTLS server whose datagrams pass [`datagram_with_rsa`].
pub(super) fn server_provider() -> CryptoProvider {
    static ADAPTER: LazyLock<Adapter> = LazyLock::new(|| Adapter(default_provider()));
    CryptoProvider {
        hash_provider: &*ADAPTER,
        signature_verification: &*ADAPTER,
        ..default_provider()
    }
}

/// A server's datagram with RSA added to its `CertificateRequest`; `None` if it has none.
pub(super) fn datagram_with_rsa(datagram: &[u8]) -> Option<Vec<u8>> {
    let mut rest = datagram;
    while rest.starts_with(&PLAIN_HANDSHAKE) {
        let (length, body) = rest.get(RECORD_HEAD_BYTES..)?.split_first_chunk()?;
        let before = datagram.get(..datagram.len() - rest.len() + RECORD_HEAD_BYTES)?;
        let (message, after) = body.split_at_checked(u16::from_be_bytes(*length).into())?;
        if let Some(request) = request_with_rsa(message) {
            let length = u16::try_from(request.len()).ok()?.to_be_bytes();
            return Some([before, &length, &request, after].concat());
        }
        rest = after;
    }
    None
}

/// A server's transcript as it was on the wire.
fn transcript_with_rsa(transcript: &[u8]) -> Cow<'_, [u8]> {
    let changed = find_request(transcript).and_then(|place| {
        let before = transcript.get(..place.start)?;
        let after = transcript.get(place.end..)?;
        Some([before, &request_with_rsa(transcript.get(place)?)?, after].concat())
    });
    changed.map_or(Cow::Borrowed(transcript), Cow::Owned)
}

/// Goes from message to message, so that no bytes inside a client's message pass for the request.
fn find_request(transcript: &[u8]) -> Option<Range<usize>> {
    let mut start = 0;
    loop {
        let &[kind, high, middle, low] = transcript.get(start..)?.first_chunk()?;
        let length = usize::try_from(u32::from_be_bytes([0, high, middle, low])).ok()?;
        let end = start + MESSAGE_HEADER_BYTES + length;
        if kind == CERTIFICATE_REQUEST {
            return Some(start..end);
        }
        start = end;
    }
}

/// `None` unless `message` is a whole `CertificateRequest`. RSA comes last in both of its lists, so
/// that a client with both kinds of keys stays with ECDSA.
fn request_with_rsa(message: &[u8]) -> Option<Vec<u8>> {
    let (header, body) = message.split_first_chunk::<MESSAGE_HEADER_BYTES>()?;
    let &[CERTIFICATE_REQUEST, 0, 0, length, seq_high, seq_low, 0, 0, 0, 0, 0, part] = header
    else {
        return None;
    };
    if part != length {
        return None;
    }

    let (&types_len, rest) = body.split_first()?;
    let (types, rest) = rest.split_at_checked(types_len.into())?;
    let (algorithms_len, rest) = rest.split_first_chunk()?;
    let algorithms_len = u16::from_be_bytes(*algorithms_len);
    let (algorithms, authorities) = rest.split_at_checked(algorithms_len.into())?;

    let mut longer = vec![types_len.checked_add(1)?];
    longer.extend(types);
    longer.push(RSA_SIGN);
    longer.extend(algorithms_len.checked_add(2)?.to_be_bytes());
    longer.extend(algorithms);
    longer.extend(RSA_SHA256);
    longer.extend(authorities);

    let length = u8::try_from(longer.len()).ok()?;
    let header = [CERTIFICATE_REQUEST, 0, 0, length, seq_high, seq_low, 0, 0, 0, 0, 0, length];
    Some([header.as_slice(), &longer].concat())
}

/// Stands between dimpl and its own provider.
#[derive(Debug)]
struct Adapter(CryptoProvider);

impl HashProvider for Adapter {
    fn create_hash(&self, algorithm: HashAlgorithm) -> Box<dyn HashContext> {
        Box::new(TranscriptHash(self.0.hash_provider.create_hash(algorithm)))
    }
}

impl SignatureVerifier for Adapter {
    fn verify_signature(
        &self,
        certificate: &[u8],
        transcript: &[u8],
        signature: &[u8],
        hash: HashAlgorithm,
        algorithm: SignatureAlgorithm,
    ) -> Result<(), CryptoError> {
        let signed = transcript_with_rsa(transcript);
        if algorithm == SignatureAlgorithm::RSA && hash == HashAlgorithm::SHA256 {
            return verify_rsa(certificate, &signed, signature);
        }
        let verifier = self.0.signature_verification;
        verifier.verify_signature(certificate, &signed, signature, hash, algorithm)
    }
}

/// Verifies a signature by a certificate's RSA key, which must have 2048 to 8192 bits.
fn verify_rsa(certificate: &[u8], signed: &[u8], signature: &[u8]) -> Result<(), CryptoError> {
    let (_, certificate) =
        parse_x509_certificate(certificate).map_err(|_| CryptoError::CertificateParseFailed)?;
    let key = certificate.public_key();
    if key.algorithm.algorithm != OID_PKCS1_RSAENCRYPTION {
        return Err(CryptoError::UnsupportedPublicKeyAlgorithm);
    }

    // dimpl's error for a wrong signature needs an elliptic curve.
    UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, &*key.subject_public_key.data)
        .verify(signed, signature)
        .map_err(|_| CryptoError::InvalidSignatureFormat)
}

/// dimpl's DTLS 1.2 hashes nothing but its transcript, and that in one piece.
#[derive(Debug)]
struct TranscriptHash(Box<dyn HashContext>);

impl HashContext for TranscriptHash {
    fn update(&mut self, transcript: &[u8]) {
        self.0.update(&transcript_with_rsa(transcript));
    }

    fn clone_and_finalize(&self, out: &mut Buf) {
        self.0.clone_and_finalize(out);
    }
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::{
        encoding::AsDer as _,
        rand::SystemRandom,
        rsa::{KeyPair, KeySize},
        signature::RSA_PKCS1_SHA256,
    };

    use super::*;

    const ECDSA_ONLY: &[u8] = &[1, 64, 0, 4, 4, 3, 5, 3, 0, 0];
    const WITH_RSA: &[u8] = &[2, 64, 1, 0, 6, 4, 3, 5, 3, 4, 1, 0, 0];

    fn message(kind: u8, body: &[u8]) -> Vec<u8> {
        let length = u8::try_from(body.len()).unwrap();
        [&[kind, 0, 0, length, 0, 3, 0, 0, 0, 0, 0, length], body].concat()
    }

    /// A handshake whose `ClientHello` has the bytes of a request in it.
    fn messages(request: &[u8]) -> [Vec<u8>; 3] {
        let hello = message(1, &message(CERTIFICATE_REQUEST, ECDSA_ONLY));
        [hello, message(CERTIFICATE_REQUEST, request), message(14, &[])]
    }

    fn certificate_of(key: &KeyPair) -> Vec<u8> {
        let key = rcgen::KeyPair::try_from(key.as_der().unwrap().as_ref()).unwrap();
        rcgen::CertificateParams::default().self_signed(&key).unwrap().der().to_vec()
    }

    #[test]
    fn datagram_and_transcript_get_rsa_in_the_request_and_nowhere_else() {
        let datagram = |request| {
            let record = |message: Vec<u8>| {
                let length = u16::try_from(message.len()).unwrap().to_be_bytes();
                [PLAIN_HANDSHAKE.as_slice(), &[0; 6], &length, &message].concat()
            };
            messages(request).map(record).concat()
        };
        assert_eq!(datagram_with_rsa(&datagram(ECDSA_ONLY)), Some(datagram(WITH_RSA)));

        let transcript = messages(ECDSA_ONLY).concat();
        assert_eq!(*transcript_with_rsa(&transcript), *messages(WITH_RSA).concat());
    }

    #[test]
    fn only_the_certificates_key_signs_and_only_what_was_on_the_wire() {
        let key = KeyPair::generate(KeySize::Rsa2048).unwrap();
        let other_key = KeyPair::generate(KeySize::Rsa2048).unwrap();
        let certificate = certificate_of(&key);
        let is_accepted = |signer: &KeyPair, request, hash| {
            let signed = messages(request).concat();
            let mut signature = vec![0; signer.public_modulus_len()];
            signer.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), &signed, &mut signature).unwrap();

            let transcript = messages(ECDSA_ONLY).concat();
            let verifier = server_provider().signature_verification;
            let rsa = SignatureAlgorithm::RSA;
            verifier.verify_signature(&certificate, &transcript, &signature, hash, rsa).is_ok()
        };

        assert!(is_accepted(&key, WITH_RSA, HashAlgorithm::SHA256));
        assert!(!is_accepted(&other_key, WITH_RSA, HashAlgorithm::SHA256));
        assert!(!is_accepted(&key, ECDSA_ONLY, HashAlgorithm::SHA256));
        assert!(!is_accepted(&key, WITH_RSA, HashAlgorithm::SHA384));
    }
}
