//! The export and the erasure of the user's data (docs/chat/personal-data.md).

use reqwest::{Method, Response, StatusCode};
use serde_json::Value;

use crate::{
    Client, Error,
    driver::Handle,
    server::{self, text},
};

/// The user's newest export.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DataExport {
    /// The server is writing it. Ask again in a few seconds.
    Preparing,
    /// It can be fetched.
    Ready {
        /// The whole address of the ZIP file. It needs no token, and [`Client::download`] takes
        /// it.
        url: String,
        /// The size of that file.
        bytes: u64,
        /// When it is deleted, in milliseconds since 1970.
        expires_at: u64,
    },
    /// It could not be written. The user may start another.
    Failed {
        /// Why, in the server's words.
        cause: String,
    },
}

impl Client {
    /// Starts an export of the user's data. A user gets one a day, so within that time this returns
    /// the last one.
    ///
    /// # Errors
    /// [`Error::Refused`] and [`Error::Unreachable`].
    pub async fn start_export(&self) -> Result<DataExport, Error> {
        self.spawn(|handle| async move {
            let response = send_export(&handle, Method::POST).await?;
            if response.status() == StatusCode::TOO_MANY_REQUESTS
                && let Some(last @ DataExport::Ready { .. }) = newest_export(&handle).await?
            {
                return Ok(last);
            }
            Ok(read_export(&handle, &server::read_json(response).await?))
        })
        .await
    }

    /// The user's newest export, until its time is over.
    ///
    /// # Errors
    /// [`Error::Refused`] and [`Error::Unreachable`].
    pub async fn data_export(&self) -> Result<Option<DataExport>, Error> {
        self.spawn(|handle| async move { newest_export(&handle).await }).await
    }

    /// Deletes the account, and erases its messages and files for everybody. That cannot be undone.
    /// It then erases the account from the device and closes the client, as [`Self::log_out`] does.
    ///
    /// # Errors
    /// [`Error::Refused`] and [`Error::Unreachable`]. After [`Error::Storage`], the server has
    /// erased it.
    pub async fn erase_account(&self) -> Result<(), Error> {
        self.spawn(|handle| async move { delete_and_erase(&handle).await }).await?;

        // Its other errors are of ending a login that has ended with the account.
        if let Err(error @ Error::Storage { .. }) = self.log_out().await {
            return Err(error);
        }
        Ok(())
    }
}

async fn send_export(handle: &Handle, method: Method) -> Result<Response, Error> {
    let path = ["accounts", &handle.config.user, "export"];
    handle.tokens.send(handle.tokens.server.rest(method, &path).await?).await
}

async fn newest_export(handle: &Handle) -> Result<Option<DataExport>, Error> {
    let response = send_export(handle, Method::GET).await?;
    if response.status() == StatusCode::NOT_FOUND {
        return Ok(None);
    }
    Ok(Some(read_export(handle, &server::read_json(response).await?)))
}

fn read_export(handle: &Handle, export: &Value) -> DataExport {
    let number = |field| text(export, field).parse().unwrap_or_default();
    match text(export, "state").as_str() {
        "ready" => {
            // Under a proxy's path, a link may or may not begin with that path.
            let link = text(export, "url");
            let (_, rest) = link.split_once("/v1/files/").unwrap_or_default();
            let url = format!("{}/{rest}", handle.tokens.server.url(&["v1", "files"]));
            DataExport::Ready { url, bytes: number("bytes"), expires_at: number("expiresAt") }
        }
        "failed" => DataExport::Failed { cause: text(export, "error") },
        _ => DataExport::Preparing,
    }
}

async fn delete_and_erase(handle: &Handle) -> Result<(), Error> {
    let (tokens, server) = (&handle.tokens, &handle.tokens.server);

    let mut url = server.url(&["v1", "accounts", &handle.config.user]);
    url.set_query(Some("erase=true"));
    let request = server.request(Method::DELETE, url).await?.timeout(server::REQUEST_TIMEOUT);
    let response = tokens.send(request).await?;
    server::check(response).await.map(drop)
}
