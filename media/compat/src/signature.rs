//! TC3-HMAC-SHA256, the signature of requests. Pure.

use aws_lc_rs::{constant_time, digest, hmac};
use axum::http::HeaderMap;
use media_model::unit::Timestamp;

use crate::Failure;

const ALGORITHM: &str = "TC3-HMAC-SHA256";
/// Stands for the body where a client leaves it unsigned.
const UNSIGNED_PAYLOAD: &str = "UNSIGNED-PAYLOAD";
/// How far a client's clock may be off.
const SKEW_S_MAX: u64 = 300;

/// The header `Authorization` of a POST to `/`.
#[derive(Debug)]
pub struct Authorization<'a> {
    /// The API key that it names.
    pub key: &'a str,
    date: &'a str,
    /// Some clients take it from the host name, so any is accepted.
    service: &'a str,
    signed_headers: &'a str,
    signature: &'a str,
    headers: &'a HeaderMap,
}

impl<'a> Authorization<'a> {
    /// Reads it from a request's headers.
    ///
    /// # Errors
    /// It is missing or of another form.
    pub fn parse(headers: &'a HeaderMap) -> Result<Self, Failure> {
        let parse = || {
            let fields = header(headers, "authorization")?.strip_prefix(ALGORITHM)?;
            let field = |name| fields.split(',').find_map(|field| field.trim().strip_prefix(name));
            let mut scope = field("Credential=")?.strip_suffix("/tc3_request")?.rsplitn(3, '/');
            let (service, date, key) = (scope.next()?, scope.next()?, scope.next()?);
            let (signed_headers, signature) = (field("SignedHeaders=")?, field("Signature=")?);
            Some(Self { key, date, service, signed_headers, signature, headers })
        };
        let cause = "the header Authorization must have a signature by TC3-HMAC-SHA256";
        parse().ok_or_else(|| Failure::new("AuthFailure.InvalidAuthorization", cause))
    }

    /// Checks the signature. An unsigned body is accepted only if the request came by TLS.
    ///
    /// # Errors
    /// It is too old, too new, or wrong.
    pub fn verify(
        &self,
        secret: &str,
        body: &[u8],
        now: Timestamp,
        is_tls: bool,
    ) -> Result<(), Failure> {
        let wrong = |cause| Failure::new("AuthFailure.SignatureFailure", cause);
        let time = header(self.headers, "x-tc-timestamp").and_then(|time| time.parse::<u64>().ok());
        let time = time.ok_or_else(|| Failure::missing("X-TC-Timestamp"))?;
        if time.abs_diff(now.0 / 1_000) > SKEW_S_MAX {
            let cause = format!("X-TC-Timestamp is more than {SKEW_S_MAX} s from {now}");
            return Err(Failure::new("AuthFailure.SignatureExpire", cause));
        }
        if Timestamp(time * 1_000).to_string().split('T').next() != Some(self.date) {
            return Err(wrong("the credential's date is not that of X-TC-Timestamp in UTC"));
        }
        let payload = match header(self.headers, "x-tc-content-sha256") {
            Some(UNSIGNED_PAYLOAD) if is_tls => UNSIGNED_PAYLOAD.as_bytes(),
            Some(UNSIGNED_PAYLOAD) => {
                return Err(wrong("an unsigned body needs the node's own TLS"));
            }
            _ => body,
        };
        // The Node.js client sends the port in `Host`, and signs the name alone.
        let host = header(self.headers, "host").unwrap_or_default();
        let lines = [host, without_port(host)].into_iter().map(|host| self.header_lines(host));
        let lines: Option<Vec<_>> = lines.collect();
        let lines = lines.ok_or_else(|| wrong("content-type and host must be signed"))?;
        let payload = sha256(payload);
        // The specification lowers the case of values, and some clients do not.
        let mut forms = lines.into_iter().flat_map(|lines| [lines.to_ascii_lowercase(), lines]);
        let is_signed = forms.any(|lines| {
            let request = format!("POST\n/\n\n{lines}\n{}\n{payload}", self.signed_headers);
            let expected = self.sign(secret, time, &request);
            constant_time::verify_slices_are_equal(expected.as_bytes(), self.signature.as_bytes())
                .is_ok()
        });
        if is_signed {
            Ok(())
        } else {
            Err(wrong("the signature does not match; check the secret"))
        }
    }

    fn header_lines(&self, host: &str) -> Option<String> {
        let names: Vec<_> = self.signed_headers.split(';').collect();
        let is_once_each = names.is_sorted_by(|one, next| one < next);
        let covers_enough = names.contains(&"content-type") && names.contains(&"host");
        let line = |name: &&str| {
            let value = header(self.headers, name)?;
            Some(format!("{name}:{}\n", if *name == "host" { host } else { value }))
        };
        (is_once_each && covers_enough).then(|| names.iter().map(line).collect()).flatten()
    }

    fn sign(&self, secret: &str, time: u64, request: &str) -> String {
        let Self { date, service, .. } = *self;
        let hash = sha256(request.as_bytes());
        let text = format!("{ALGORITHM}\n{time}\n{date}/{service}/tc3_request\n{hash}");
        let mac = |key: Vec<u8>, text: &str| {
            hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), text.as_bytes()).as_ref().to_vec()
        };
        let first = format!("TC3{secret}").into_bytes();
        hex::encode([date, service, "tc3_request", &text].into_iter().fold(first, mac))
    }
}

/// A header's text, trimmed.
pub(crate) fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok().map(str::trim)
}

fn without_port(host: &str) -> &str {
    // The last colon of an IPv6 address without a port is followed by its bracket.
    let name = host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
    name.map_or(host, |(name, _)| name)
}

fn sha256(bytes: &[u8]) -> String {
    hex::encode(digest::digest(&digest::SHA256, bytes))
}
