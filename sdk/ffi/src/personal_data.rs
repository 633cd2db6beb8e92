//! The client's methods for the export and the erasure of the user's data.

use sdk_client::{DataExport, Error as ChatError};

use crate::client::NativeClient;

/// The user's newest export. `download` takes the `url` of its ZIP file.
#[uniffi::remote(Enum)]
pub enum DataExport {
    Preparing,
    Ready { url: String, bytes: u64, expires_at: u64 },
    Failed { cause: String },
}

#[uniffi::export]
impl NativeClient {
    /// Starts an export of the user's data. Within a day of the last one, it returns that.
    async fn start_export(&self) -> Result<DataExport, ChatError> {
        self.0.start_export().await
    }

    /// The user's newest export, until its time is over.
    async fn data_export(&self) -> Result<Option<DataExport>, ChatError> {
        self.0.data_export().await
    }

    /// Deletes the account, erases its messages and files for everybody, and logs out. That cannot
    /// be undone.
    async fn erase_account(&self) -> Result<(), ChatError> {
        self.0.erase_account().await
    }
}
