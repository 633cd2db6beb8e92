//! Signs what the library does not: the checksum of a write, and the requests that it lacks.

use base64::{Engine as _, prelude::BASE64_STANDARD};
use futures_util::TryStreamExt as _;
use hyper::header::HeaderValue;
use md5::{Digest as _, Md5};
use object_store::{
    aws::{AwsAuthorizer, AwsCredentialProvider},
    client::{HttpError, HttpErrorKind, HttpRequest, HttpResponseBody},
};

/// The keys and the region of a bucket.
#[derive(Debug)]
pub(super) struct Signer {
    /// `None`: requests are anonymous.
    pub(super) credentials: Option<AwsCredentialProvider>,
    pub(super) region: String,
}

impl Signer {
    /// Gives a write the checksum without which a bucket with Object Lock refuses it.
    ///
    /// It is `Content-MD5`, which every store knows, while many refuse `x-amz-checksum-*`.
    pub(super) async fn add_checksum(&self, request: &mut HttpRequest) -> Result<(), HttpError> {
        // The operator has chosen another; or this is S3 Express, which has no MD5 and other keys.
        let is_exempt =
            |name: &str| name.starts_with("x-amz-checksum-") || name == "x-amz-s3session-token";
        if request.headers().keys().any(|name| is_exempt(name.as_str())) {
            return Ok(());
        }

        let mut md5 = Md5::new();
        let mut pieces = HttpResponseBody::new(request.body().clone()).bytes_stream();
        while let Some(piece) = pieces.try_next().await? {
            md5.update(&piece);
        }
        let checksum = HeaderValue::try_from(BASE64_STANDARD.encode(md5.finalize()));
        request.headers_mut().insert("content-md5", checksum.map_err(unsent)?);

        // Amazon refuses that header unless the signature covers it.
        self.sign(request).await
    }

    /// Signs a request, or signs it again. Its body is covered if its headers have the hash.
    pub(super) async fn sign(&self, request: &mut HttpRequest) -> Result<(), HttpError> {
        let Some(credentials) = &self.credentials else { return Ok(()) };
        let credential = credentials.get_credential().await.map_err(unsent)?;

        let body_hash = request.headers().get("x-amz-content-sha256").and_then(sha256_of);
        let covers_body = body_hash.is_some() || request.body().content_length() == 0;
        AwsAuthorizer::new(&credential, "s3", &self.region)
            .with_sign_payload(covers_body)
            .try_authorize(request, body_hash.as_deref())
            .map_err(unsent)
    }
}

/// `None` for `UNSIGNED-PAYLOAD`.
fn sha256_of(header: &HeaderValue) -> Option<Vec<u8>> {
    let digits = header.to_str().ok()?;
    (0..32).map(|byte| u8::from_str_radix(digits.get(2 * byte..2 * byte + 2)?, 16).ok()).collect()
}

/// The error of a request that is neither sent nor tried again.
pub(super) fn unsent(cause: impl std::error::Error + Send + Sync + 'static) -> HttpError {
    HttpError::new(HttpErrorKind::Unknown, cause)
}
