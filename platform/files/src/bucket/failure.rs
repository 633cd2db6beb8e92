//! A failed request to a store, in one line that says what to change. Pure.
//!
//! The library's errors repeat the store's XML in every layer, and keep its status in a private
//! type. So the status and the store's code are read from their text, and they are replaced whole.

use std::{error::Error, io, iter};

use object_store::client::HttpError;
use platform_outbound::trial;

use super::xml;

/// So much of a store's own message is repeated.
const MESSAGE_CHARS_MAX: usize = 200;
/// What precedes the status in the library's text.
const BEFORE_STATUS: &str = "status code: ";
/// Parts of the addresses at which a role's keys are fetched.
const ROLE_ADDRESSES: [&str; 4] =
    ["/latest/api/token", "/latest/meta-data", "169.254.170.", "//sts."];

/// What the errors of a bucket hold.
#[derive(Debug, thiserror::Error)]
#[error("{line}")]
pub(super) struct StoreError {
    line: String,
    /// The store's answer; `None` if there was none.
    status: Option<u16>,
}

impl StoreError {
    /// The status with which the store has answered, if `error` is such an answer.
    pub(super) fn status_of(error: &io::Error) -> Option<u16> {
        error.get_ref()?.downcast_ref::<Self>()?.status
    }
}

/// The settings that an error may ask to correct.
#[derive(Debug)]
pub(super) struct Wording {
    /// The store's host and port.
    pub(super) host: String,
    pub(super) bucket: String,
    pub(super) region: String,
    /// Whether the keys are those of the configuration, and not of the `AWS_` variables.
    pub(super) has_own_keys: bool,
}

impl Wording {
    /// Replaces an error of the library. Others, such as those of a local file, stay.
    pub(super) fn explain(&self, error: io::Error) -> io::Error {
        let Some(cause) = error.get_ref().and_then(|it| it.downcast_ref::<object_store::Error>())
        else {
            return error;
        };
        let outermost: &(dyn Error + 'static) = cause;
        let text = cause.to_string();
        let mut layers = iter::successors(Some(outermost), |&layer| layer.source());

        if matches!(cause, object_store::Error::Generic { .. })
            && ROLE_ADDRESSES.iter().any(|address| text.contains(address))
        {
            let line = format!(
                "there is no access key for the bucket {}, and no role of this machine or pod gives one; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
                self.bucket
            );
            return io::Error::other(StoreError { line, status: None });
        }
        if let Some(unanswered) = layers.find_map(|layer| layer.downcast_ref::<HttpError>()) {
            return self.unanswered(unanswered);
        }

        let absent = matches!(cause, object_store::Error::NotFound { .. }).then_some(404);
        let Some(status) = status_in(&text).or(absent) else {
            let cause = one_line(&platform_outbound::explain(outermost));
            let line = format!(
                "the answer of {} is of no use ({cause}); check that the endpoint is that of an S3 store",
                self.host
            );
            return io::Error::new(error.kind(), StoreError { line, status: None });
        };
        io::Error::new(error.kind(), self.refused(status, &text))
    }

    /// The error of a request that got no answer.
    pub(super) fn unanswered(&self, error: &HttpError) -> io::Error {
        if error.source().is_some_and(|cause| cause.is::<trial::Refused>()) {
            let line = "this node runs on a trial restore, and changes nothing in a bucket".into();
            // As lasting as a store's own refusal.
            return io::Error::other(StoreError { line, status: Some(403) });
        }

        let cause = platform_outbound::explain(error).replace("SSL_CERT_FILE", "AWS_CA_BUNDLE");
        let line = format!("the endpoint {} cannot be reached: {cause}", self.host);
        io::Error::other(StoreError { line, status: None })
    }

    /// The error of an answer that is no success. `body` has the store's XML, if it has sent any.
    pub(super) fn refused(&self, status: u16, body: &str) -> StoreError {
        let code = xml::text(body, "Code").map(|code| one_line(&code));
        let (what, remedy) = self.diagnose(status, code.as_deref().unwrap_or_default(), body);
        let code = code.unwrap_or_else(|| format!("status {status}"));
        let remedy = if remedy.is_empty() { remedy } else { format!("; {remedy}") };
        StoreError { line: format!("{} {what} ({code}){remedy}", self.host), status: Some(status) }
    }

    /// What the store does, and what to do about it.
    fn diagnose(&self, status: u16, code: &str, body: &str) -> (String, String) {
        let Self { bucket, region, .. } = self;
        let [key, secret, region_key] = if self.has_own_keys {
            ["access_key", "secret_key", "region"]
        } else {
            ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "the region (AWS_REGION)"]
        };
        let message = xml::text(body, "Message").map(|text| format!(": \"{}\"", one_line(&text)));
        let message = message.unwrap_or_default();

        match (code, status) {
            ("InvalidAccessKeyId", _) => {
                ("does not know the access key".into(), format!("correct {key}, or the endpoint"))
            }
            ("SignatureDoesNotMatch", _) => {
                ("does not accept the key's secret".into(), format!("correct {secret}"))
            }
            ("ExpiredToken" | "InvalidToken" | "InvalidTokenId", _) => {
                ("does not accept the session".into(), "renew or unset AWS_SESSION_TOKEN".into())
            }
            ("RequestTimeTooSkewed", _) => {
                ("has another time than this machine".into(), "correct the clock".into())
            }
            ("NoSuchBucket" | "InvalidBucketName", _) => {
                (format!("has no bucket {bucket}"), "correct its name, or create it".into())
            }
            (
                "AuthorizationHeaderMalformed"
                | "InvalidRegion"
                | "IllegalLocationConstraintException",
                _,
            )
            | (_, 301 | 307) => {
                let right = xml::text(body, "Region").map(|right| one_line(&right));
                let right = right.filter(|right| !right.is_empty());
                let right = right.unwrap_or_else(|| "that of the bucket".into());
                (
                    format!("does not have the bucket {bucket} in the region {region}"),
                    format!("set {region_key} to {right}"),
                )
            }
            ("NoSuchKey", _) => (format!("has no such file in {bucket}"), String::new()),
            // The answer to a HEAD request has no body.
            ("", 404) => {
                ("has no such file or bucket".into(), "if it should, check the endpoint".into())
            }
            ("", 401 | 403) => (
                format!("denies access to {bucket}"),
                format!("check {key}, {secret}, the key's rights and the clock"),
            ),
            (_, 401 | 403) => (
                format!("denies access to {bucket}{message}"),
                "let the key list, read, write and delete there".into(),
            ),
            (_, 408 | 429 | 500 | 502..) => {
                (format!("is failing or busy{message}"), "try again later".into())
            }
            ("", _) => ("refuses the request".into(), "check the endpoint and the region".into()),
            _ => (format!("refuses the request{message}"), String::new()),
        }
    }
}

fn status_in(text: &str) -> Option<u16> {
    if text.contains("redirect without LOCATION") {
        return Some(301);
    }
    // A store may report a failure in the body of a success.
    if text.contains("returned error response") {
        return Some(500);
    }
    text.split_once(BEFORE_STATUS)?.1.get(..3)?.parse().ok()
}

fn one_line(text: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    words.join(" ").chars().take(MESSAGE_CHARS_MAX).collect()
}
