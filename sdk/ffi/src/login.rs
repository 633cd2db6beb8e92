//! How a client gets its tokens, and the application's callbacks for that.

use std::{path::Path, sync::Arc};

use async_trait::async_trait;
use sdk_client::{BoxFuture, FileLoginStorage};
use uniffi::UnexpectedUniFFICallbackError;

/// How the client gets its tokens. Without a `storage`, the refresh token is kept in a file in the
/// client's folder.
#[derive(uniffi::Enum)]
pub(crate) enum Login {
    /// From the application's back end.
    Backend { tokens: Arc<dyn TokenProvider> },
    /// By a login with a password, which needs the network.
    Password {
        password: String,
        #[uniffi(default)]
        storage: Option<Arc<dyn LoginStorage>>,
    },
    /// By continuing an earlier login with a password, also offline.
    Stored {
        #[uniffi(default)]
        storage: Option<Arc<dyn LoginStorage>>,
    },
}

/// Fetches access tokens from the application's back end.
#[uniffi::export(foreign)]
#[async_trait]
pub(crate) trait TokenProvider: Send + Sync {
    /// A fresh token, or nothing if the user has logged out. After an error, the client asks again.
    async fn token(&self) -> Result<Option<String>, CallbackError>;
}

/// Keeps refresh tokens in a safe place, such as the Keychain or the Keystore.
#[uniffi::export(foreign)]
#[async_trait]
pub(crate) trait LoginStorage: Send + Sync {
    /// What was last saved for the user.
    async fn load(&self, user: String) -> Result<Option<String>, CallbackError>;

    /// Replaces or erases the user's token, and returns only when that would survive a crash.
    async fn save(&self, user: String, token: Option<String>) -> Result<(), CallbackError>;
}

/// A callback failed. Any other exception counts as this one.
#[derive(Debug, thiserror::Error, uniffi::Error)]
pub(crate) enum CallbackError {
    #[error("{reason}")]
    Failed { reason: String },
}

impl From<UnexpectedUniFFICallbackError> for CallbackError {
    fn from(error: UnexpectedUniFFICallbackError) -> Self {
        Self::Failed { reason: error.reason }
    }
}

impl Login {
    /// The same for a client whose store is in `folder`.
    pub(crate) fn into_client_login(self, folder: &Path) -> sdk_client::Login {
        let storage_or_file = |storage| -> Arc<dyn sdk_client::LoginStorage> {
            match storage {
                Some(storage) => Arc::new(ForeignStorage(storage)),
                None => Arc::new(FileLoginStorage::new(folder)),
            }
        };

        match self {
            Self::Backend { tokens } => sdk_client::Login::Backend(Arc::new(ForeignTokens(tokens))),
            Self::Password { password, storage } => {
                sdk_client::Login::Password { password, storage: storage_or_file(storage) }
            }
            Self::Stored { storage } => sdk_client::Login::Stored(storage_or_file(storage)),
        }
    }
}

struct ForeignTokens(Arc<dyn TokenProvider>);

impl sdk_client::TokenProvider for ForeignTokens {
    fn token(&self) -> BoxFuture<'_, Result<Option<String>, String>> {
        Box::pin(async { self.0.token().await.map_err(|error| error.to_string()) })
    }
}

struct ForeignStorage(Arc<dyn LoginStorage>);

impl sdk_client::LoginStorage for ForeignStorage {
    fn load(&self, user: String) -> BoxFuture<'_, Result<Option<String>, String>> {
        Box::pin(async { self.0.load(user).await.map_err(|error| error.to_string()) })
    }

    fn save(&self, user: String, token: Option<String>) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async { self.0.save(user, token).await.map_err(|error| error.to_string()) })
    }
}
