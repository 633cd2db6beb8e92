//! Stored password hashes: our own, and those that accounts are imported with. Pure.
//!
//! Anybody can make a node compute an account's hash, so each scheme's cost is bounded to a few
//! seconds of one core. The defaults of the usual libraries are well below the bounds.

use std::num::NonZeroU32;

use argon2::{
    Argon2, Params,
    password_hash::{PasswordVerifier as _, phc},
};
use aws_lc_rs::{digest, pbkdf2};
use base64::{Engine as _, engine::general_purpose::STANDARD_NO_PAD};
use proto::im::account::CREDENTIAL_BYTES_MAX;

const BCRYPT_COST_MIN: u32 = 4;
const BCRYPT_COST_MAX: u32 = 15;
/// bcrypt ignores the rest of a password.
const BCRYPT_PASSWORD_BYTES_MAX: usize = 72;
const ARGON2_MEMORY_KIB_MAX: u32 = 256 * 1024;
/// Memory times passes.
const ARGON2_WORK_KIB_MAX: u32 = 1024 * 1024;
/// Iterations times the blocks of the output, for each of which they are repeated.
const PBKDF2_ITERATIONS_MAX: u32 = 5_000_000;
/// A shorter output is a hash that was cut off.
const PBKDF2_OUTPUT_BYTES_MIN: usize = 16;

/// A hash that passwords can be checked against at a bounded cost.
pub struct PasswordHash(Scheme);

enum Scheme {
    Argon2(Box<phc::PasswordHash>),
    Bcrypt(String),
    /// Django's bcrypt of the password's SHA-256 in hexadecimal.
    BcryptSha256(String),
    Pbkdf2(Pbkdf2Hash),
}

struct Pbkdf2Hash {
    algorithm: pbkdf2::Algorithm,
    iterations: NonZeroU32,
    salt: Vec<u8>,
    output: Vec<u8>,
}

/// Why a text is no usable hash. It never shows the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PasswordHashError {
    /// It begins like none of the supported schemes.
    #[error("this is no hash of bcrypt ($2a$, $2b$, $2y$), argon2 or PBKDF2")]
    UnknownScheme,
    /// It does not fit an account's row.
    #[error("this has more than {CREDENTIAL_BYTES_MAX} bytes")]
    TooLong,
    /// It begins like a hash of this scheme, but is none.
    #[error("this {0} hash is malformed or cut off")]
    Malformed(&'static str),
    /// PBKDF2 with another digest.
    #[error("PBKDF2 is supported with SHA-1, SHA-256, SHA-384 and SHA-512")]
    UnknownDigest,
    /// Checking a password would take too much time or memory.
    #[error("{parameter} is {value}, more than {limit}")]
    TooCostly {
        /// The scheme's parameter.
        parameter: &'static str,
        value: u64,
        /// Its highest allowed value.
        limit: u32,
    },
}

impl PasswordHash {
    /// Reads a hash as bcrypt, the PHC string format, passlib, Django or Werkzeug write it.
    ///
    /// # Errors
    /// [`PasswordHashError`].
    pub fn parse(text: &str) -> Result<Self, PasswordHashError> {
        if text.len() > CREDENTIAL_BYTES_MAX {
            return Err(PasswordHashError::TooLong);
        }
        // Django and Werkzeug put the name of their hasher before the first dollar sign.
        let (hasher, rest) = text.split_once('$').ok_or(PasswordHashError::UnknownScheme)?;
        let scheme = match hasher {
            "" | "argon2" if rest.starts_with("argon2") => read_argon2(&format!("${rest}"))?,
            "" if rest.starts_with("pbkdf2") => read_phc_pbkdf2(rest)?,
            "" => Scheme::Bcrypt(read_bcrypt(text)?),
            "bcrypt" => Scheme::Bcrypt(read_bcrypt(rest)?),
            "bcrypt_sha256" => Scheme::BcryptSha256(read_bcrypt(rest)?),
            _ if hasher.starts_with("pbkdf2_") => read_django_pbkdf2(text)?,
            _ if hasher.starts_with("pbkdf2:") => read_werkzeug_pbkdf2(text)?,
            _ => return Err(PasswordHashError::UnknownScheme),
        };
        Ok(Self(scheme))
    }

    /// Whether it has another scheme or other costs than our own hashes.
    pub fn is_imported(&self) -> bool {
        let Scheme::Argon2(hash) = &self.0 else { return true };
        let costs = |params: &Params| (params.m_cost(), params.t_cost(), params.p_cost());
        let has_own_costs =
            Params::try_from(&**hash).is_ok_and(|params| costs(&params) == costs(&Params::DEFAULT));
        hash.algorithm != argon2::ARGON2ID_IDENT || !has_own_costs
    }

    /// Whether a match proves that this is the whole password, and not only its beginning.
    pub const fn covers(&self, password: &str) -> bool {
        !matches!(self.0, Scheme::Bcrypt(_)) || password.len() < BCRYPT_PASSWORD_BYTES_MAX
    }

    /// Whether it is the hash of this password. This blocks for the hash's cost.
    pub(crate) fn matches(&self, password: &str) -> bool {
        let password = password.as_bytes();
        match &self.0 {
            Scheme::Argon2(hash) => Argon2::default().verify_password(password, &**hash).is_ok(),
            // To both, zero bytes look like the end of a password: "\0" would match the empty one.
            Scheme::Bcrypt(_) | Scheme::Pbkdf2(_) if password.contains(&0) => false,
            Scheme::Bcrypt(hash) => matches!(bcrypt::verify(password, hash), Ok(true)),
            Scheme::BcryptSha256(hash) => {
                let sum = digest::digest(&digest::SHA256, password);
                matches!(bcrypt::verify(hex::encode(sum), hash), Ok(true))
            }
            Scheme::Pbkdf2(Pbkdf2Hash { algorithm, iterations, salt, output }) => {
                pbkdf2::verify(*algorithm, *iterations, salt, password, output).is_ok()
            }
        }
    }
}

/// `$argon2id$v=19$m=KIB,t=PASSES,p=LANES$SALT$OUTPUT`.
fn read_argon2(text: &str) -> Result<Scheme, PasswordHashError> {
    let malformed = PasswordHashError::Malformed("argon2");
    let mut hash = phc::PasswordHash::new(text).map_err(|_| malformed)?;
    // The first version of the format had no field for it.
    let version = *hash.version.get_or_insert_with(|| argon2::Version::V0x10.into());
    let params = Params::try_from(&hash).map_err(|_| malformed)?;
    let is_whole = argon2::Algorithm::try_from(hash.algorithm.as_str()).is_ok()
        && argon2::Version::try_from(version).is_ok()
        && ["m", "t", "p"].into_iter().all(|name| hash.params.get(name).is_some())
        && hash.hash.is_some();
    if !is_whole {
        return Err(malformed);
    }

    let memory = u64::from(params.m_cost());
    check_cost("argon2's memory in KiB", memory, ARGON2_MEMORY_KIB_MAX)?;
    let work = memory * u64::from(params.t_cost());
    check_cost("argon2's memory in KiB times its passes", work, ARGON2_WORK_KIB_MAX)?;
    Ok(Scheme::Argon2(Box::new(hash)))
}

/// `$2b$COST$SALTOUTPUT`. `$2x$` marks the hashes of a faulty implementation.
fn read_bcrypt(text: &str) -> Result<String, PasswordHashError> {
    if !["$2a$", "$2b$", "$2y$"].iter().any(|prefix| text.starts_with(prefix)) {
        return Err(PasswordHashError::UnknownScheme);
    }
    let cost = text.parse::<bcrypt::HashParts>().ok().map(|parts| parts.get_cost());
    let cost = cost.filter(|cost| *cost >= BCRYPT_COST_MIN);
    let cost = cost.ok_or(PasswordHashError::Malformed("bcrypt"))?;
    check_cost("bcrypt's cost", cost.into(), BCRYPT_COST_MAX)?;
    Ok(text.to_owned())
}

/// `pbkdf2-sha256$i=ITERATIONS,l=BYTES$SALT$OUTPUT` in base64; passlib writes the iterations alone.
fn read_phc_pbkdf2(text: &str) -> Result<Scheme, PasswordHashError> {
    let [name, parameters, salt, output] = pbkdf2_fields(text, &['$'])?;
    let digest = if name == "pbkdf2" { "sha1" } else { name.trim_start_matches("pbkdf2-") };
    let parameter = |name: &str| parameters.split(',').find_map(|pair| pair.strip_prefix(name));
    let has_length =
        |output: &Vec<u8>| parameter("l=").is_none_or(|length| length.parse() == Ok(output.len()));
    let output = from_base64(output).filter(has_length);
    read_pbkdf2(digest, parameter("i=").unwrap_or(parameters), from_base64(salt), output)
}

/// `pbkdf2_sha256$ITERATIONS$SALT$OUTPUT`, with the salt as text and the output in base64.
fn read_django_pbkdf2(text: &str) -> Result<Scheme, PasswordHashError> {
    let [name, iterations, salt, output] = pbkdf2_fields(text, &['$'])?;
    let digest = name.trim_start_matches("pbkdf2_");
    let output = from_base64(output).filter(|output| is_one_block(digest, output));
    read_pbkdf2(digest, iterations, Some(salt.into()), output)
}

/// `pbkdf2:sha256:ITERATIONS$SALT$OUTPUT`, with the salt as text and the output in hexadecimal.
fn read_werkzeug_pbkdf2(text: &str) -> Result<Scheme, PasswordHashError> {
    let text = text.trim_start_matches("pbkdf2:");
    let [digest, iterations, salt, output] = pbkdf2_fields(text, &[':', '$'])?;
    let output = hex::decode(output).ok().filter(|output| is_one_block(digest, output));
    read_pbkdf2(digest, iterations, Some(salt.into()), output)
}

fn pbkdf2_fields<'a>(
    text: &'a str,
    separators: &[char],
) -> Result<[&'a str; 4], PasswordHashError> {
    let fields: Vec<&str> = text.split(separators).collect();
    fields.try_into().map_err(|_| PasswordHashError::Malformed("PBKDF2"))
}

/// `salt` and `output` are `None` if they could not be decoded.
fn read_pbkdf2(
    digest: &str,
    iterations: &str,
    salt: Option<Vec<u8>>,
    output: Option<Vec<u8>>,
) -> Result<Scheme, PasswordHashError> {
    let malformed = PasswordHashError::Malformed("PBKDF2");
    let (algorithm, block_bytes) = pbkdf2_digest(digest).ok_or(PasswordHashError::UnknownDigest)?;
    let iterations: NonZeroU32 = iterations.parse().map_err(|_| malformed)?;
    let salt = salt.ok_or(malformed)?;
    let output =
        output.filter(|output| output.len() >= PBKDF2_OUTPUT_BYTES_MIN).ok_or(malformed)?;

    let blocks = output.len().div_ceil(block_bytes) as u64;
    let work = u64::from(iterations.get()) * blocks;
    check_cost("PBKDF2's number of iterations", work, PBKDF2_ITERATIONS_MAX)?;
    Ok(Scheme::Pbkdf2(Pbkdf2Hash { algorithm, iterations, salt, output }))
}

/// The algorithm for a digest's name, and the bytes of one block of its output.
fn pbkdf2_digest(name: &str) -> Option<(pbkdf2::Algorithm, usize)> {
    match name {
        "sha1" => Some((pbkdf2::PBKDF2_HMAC_SHA1, digest::SHA1_OUTPUT_LEN)),
        "sha256" => Some((pbkdf2::PBKDF2_HMAC_SHA256, digest::SHA256_OUTPUT_LEN)),
        "sha384" => Some((pbkdf2::PBKDF2_HMAC_SHA384, digest::SHA384_OUTPUT_LEN)),
        "sha512" => Some((pbkdf2::PBKDF2_HMAC_SHA512, digest::SHA512_OUTPUT_LEN)),
        _ => None,
    }
}

fn is_one_block(digest: &str, output: &[u8]) -> bool {
    pbkdf2_digest(digest).is_some_and(|(_, block_bytes)| output.len() == block_bytes)
}

fn check_cost(parameter: &'static str, value: u64, limit: u32) -> Result<(), PasswordHashError> {
    if value > u64::from(limit) {
        return Err(PasswordHashError::TooCostly { parameter, value, limit });
    }
    Ok(())
}

/// With or without padding. passlib writes a dot for the plus.
fn from_base64(text: &str) -> Option<Vec<u8>> {
    STANDARD_NO_PAD.decode(text.trim_end_matches('=').replace('.', "+")).ok()
}
