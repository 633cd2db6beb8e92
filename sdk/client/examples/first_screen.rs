//! The walk-through of docs/chat/sdk.md: from a fresh install to the first screen.
#![expect(clippy::print_stdout, reason = "the terminal is its screen")]

use std::sync::Arc;

use sdk_client::{Client, Error, FileLoginStorage, Login, Options, ids};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    let url = std::env::args().nth(1).unwrap_or_else(|| "http://127.0.0.1:7880".to_owned());

    let options = Options::new("chat-data", &url, "ada");
    let storage = Arc::new(FileLoginStorage::new("chat-data"));
    let client = match Client::open(options.clone(), Login::Stored(storage.clone())).await {
        Err(Error::Ended { .. }) => {
            let password = "correct horse".to_owned();
            Client::open(options, Login::Password { password, storage }).await?
        }
        opened => opened?,
    };

    let chat = ids::private_conversation("ada", "bob");
    let id = client.send_text(&chat, "Hello, Bob").await?;
    client.wait_until_sent(&id).await?;

    let conversations = client.conversations(30).await?;
    while let Some(list) = conversations.next().await {
        for row in list.conversations {
            let last = row.last.map(|message| message.content.plain_text()).unwrap_or_default();
            println!("{} ({} unread): {last:?}", row.id, row.unread);
        }
    }
    Ok(())
}
