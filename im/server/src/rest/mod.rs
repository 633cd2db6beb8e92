//! Chat over HTTP, for users, back ends and administrators.
//!
//! Most routes are rows of a table (`routes`): each stands for one frame of the socket, and
//! `handle` serves them all. Each of the other modules declares its own routes. [`ChatCaller`] has
//! the rights that they ask for, and `repetition` makes a repeated request take effect once.

mod accounts;
mod caller;
mod calls;
mod decision;
mod envelopes;
mod erasures;
mod fields;
mod gifts;
mod group_links;
mod group_reports;
mod groups;
mod handle;
mod import;
mod live_chat;
mod own_page;
pub(crate) mod passwords;
mod people;
mod repetition;
mod reports;
mod review_options;
mod routes;
mod sessions;
mod settings;

use cluster_http::{Error, endpoint::Endpoints};
use proto::store::View;

pub use self::caller::ChatCaller;
use crate::{Chat, socket};

/// Every route of chat's REST API, and the description of its socket.
#[must_use]
pub fn endpoints() -> Endpoints<Chat> {
    let parts = [
        handle::endpoints(),
        accounts::endpoints(),
        calls::endpoints(),
        envelopes::endpoints(),
        erasures::endpoints(),
        gifts::endpoints(),
        group_links::endpoints(),
        group_reports::endpoints(),
        groups::endpoints(),
        import::endpoints(),
        live_chat::endpoints(),
        people::endpoints(),
        reports::endpoints(),
        sessions::endpoints(),
        settings::endpoints(),
    ];
    parts.into_iter().fold(Endpoints::default(), Endpoints::merge).describe(socket::OPEN)
}

/// Reads what any node has acknowledged.
async fn read<T: Send + 'static>(
    chat: &Chat,
    look: impl FnOnce(&dyn View) -> T + Send + 'static,
) -> Result<T, Error> {
    let log = &chat.shared.log;
    log.linearizable().await?;
    Ok(log.read(look).await?)
}
