//! LiveKit's SIP service, without its encodings and its grants, which `server_api` has.

mod dialling;
mod entries;
mod rules;
mod trunks;

use cluster_http::Error;
use phone_core::message::Status;
use proto::error::{ErrorCode, NodeError};

pub use self::entries::Described;

/// Why a call or a transfer has failed.
#[derive(Debug)]
pub struct SipError {
    pub error: Error,
    /// The response that has ended it.
    pub status: Option<Status>,
    /// The id of a transfer, and LiveKit's name for the reason.
    pub transfer: Option<Box<(String, &'static str)>>,
}

impl From<Error> for SipError {
    fn from(error: Error) -> Self {
        Self { error, status: None, transfer: None }
    }
}

impl From<NodeError> for SipError {
    fn from(error: NodeError) -> Self {
        Error::from(error).into()
    }
}

impl SipError {
    pub(crate) fn call_failed(status: Status, cause: String) -> Self {
        Self { status: Some(status), ..NodeError::new(ErrorCode::SipCallFailed, cause).into() }
    }
}

/// The refusal of something that LiveKit has, and we do not.
fn unsupported(field: &str) -> Error {
    NodeError::new(ErrorCode::UnsupportedRequest, format!("{field} is not supported")).into()
}

/// Refuses a text of the wrong length, or with a control character.
fn check_text(field: &str, text: &str, bytes_min: usize, bytes_max: usize) -> Result<(), Error> {
    if !(bytes_min..=bytes_max).contains(&text.len()) {
        Err(Error::field(
            field,
            format!("has {} bytes, and may have {bytes_min} to {bytes_max}", text.len()),
        ))
    } else if text.contains(char::is_control) {
        Err(Error::field(field, "has a line break or another control character"))
    } else {
        Ok(())
    }
}
