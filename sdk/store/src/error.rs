//! Why the store failed.

use rusqlite::ErrorCode;

/// Why the store failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    /// Another client has the account's file open.
    #[error("another client has this account's store open")]
    Locked,
    /// The file is not as it was written. [`Store::rebuild`](crate::Store::rebuild) mends it.
    #[error("the store is damaged: {0}")]
    Damaged(String),
    /// The file cannot be read or written, for example because the disk is full.
    #[error("the store cannot be used: {0}")]
    Unusable(String),
}

impl From<rusqlite::Error> for StoreError {
    fn from(error: rusqlite::Error) -> Self {
        match error.sqlite_error_code() {
            Some(ErrorCode::DatabaseBusy) => Self::Locked,
            // `Unknown` is a missing table, and no code is a column of the wrong type.
            Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase | ErrorCode::Unknown)
            | None => Self::Damaged(error.to_string()),
            Some(_) => Self::Unusable(error.to_string()),
        }
    }
}

impl From<prost::DecodeError> for StoreError {
    fn from(error: prost::DecodeError) -> Self {
        Self::Damaged(error.to_string())
    }
}

impl From<std::io::Error> for StoreError {
    fn from(error: std::io::Error) -> Self {
        Self::Unusable(error.to_string())
    }
}
