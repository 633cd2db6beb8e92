//! How a client proves who its user is.

use std::{fmt, fs, io, path::PathBuf, sync::Arc};

use futures_util::future::BoxFuture;

use crate::folder;

/// How a client gets its access tokens.
#[derive(Clone)]
pub enum Login {
    /// The application's back end signs them.
    Backend(Arc<dyn TokenProvider>),
    /// The client logs in now, which needs the network.
    Password {
        /// The user's password. It is not kept.
        password: String,
        /// Where the login is kept.
        storage: Arc<dyn LoginStorage>,
    },
    /// The client continues the login that is kept there, also offline.
    Stored(Arc<dyn LoginStorage>),
}

/// The application's way to its back end.
pub trait TokenProvider: Send + Sync {
    /// A new access token of the user, or `None` if the user is logged out, which ends the
    /// connection. After an error, the client asks again later.
    fn token(&self) -> BoxFuture<'_, Result<Option<String>, String>>;
}

/// Keeps refresh tokens, best in the platform's Keychain or Keystore. An error is a text for logs.
pub trait LoginStorage: Send + Sync {
    /// The user's refresh token, if there is one.
    fn load(&self, user: String) -> BoxFuture<'_, Result<Option<String>, String>>;

    /// Replaces or removes it. It must be safe from a crash when this returns, because the earlier
    /// one now ends the login.
    fn save(&self, user: String, token: Option<String>) -> BoxFuture<'_, Result<(), String>>;
}

/// Keeps each refresh token in a file. On Unix, only its owner can read it.
#[derive(Clone, Debug)]
pub struct FileLoginStorage {
    folder: PathBuf,
}

impl FileLoginStorage {
    /// It may be the client's own folder.
    pub fn new(folder: impl Into<PathBuf>) -> Self {
        Self { folder: folder.into() }
    }

    fn path(&self, user: &str) -> PathBuf {
        self.folder.join(file_name(user))
    }
}

fn file_name(user: &str) -> String {
    format!("login-{}", hex::encode(user))
}

impl LoginStorage for FileLoginStorage {
    fn load(&self, user: String) -> BoxFuture<'_, Result<Option<String>, String>> {
        let path = self.path(&user);
        Box::pin(async move { folder::read_if_present(&path).map_err(|error| error.to_string()) })
    }

    fn save(&self, user: String, token: Option<String>) -> BoxFuture<'_, Result<(), String>> {
        let path = self.path(&user);
        Box::pin(async move {
            if let Some(token) = token {
                return folder::write_atomically(&path, &token).map_err(|error| error.to_string());
            }

            // A kill may have left a partial file with a token.
            let partial = format!("{}.", file_name(&user));
            folder::remove_files(&self.folder, |name| name.starts_with(&partial));
            match fs::remove_file(path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.to_string()),
                Ok(()) | Err(_) => Ok(()),
            }
        })
    }
}

impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Backend(_) => "Backend",
            Self::Password { .. } => "Password",
            Self::Stored(_) => "Stored",
        })
    }
}
