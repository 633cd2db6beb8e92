//! Calls what the conformance scenarios do not, and checks its effect. It takes the address of a
//! node on which `ada` and `bob` have the password `password of USER`.

use std::{fs, path::Path, sync::Arc};

use anyhow::{Context as _, Result, ensure};
use sdk_client::{
    Client, Error, FileLoginStorage, GroupChange, Login, Options, ProfileChange, View,
    model::{Content, Event, GroupKind, Role, SendOptions, Timeline},
};
use tempfile::TempDir;

const CHAT: &str = "c:ada:bob";
/// Two of the files in [`files`] fit, and a third does not.
const CACHE_BYTES: u64 = 5_000_000;
const FILE_BYTES: usize = 2_100_000;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let url = std::env::args().nth(1).context("the node's address is missing")?;
    let folder = TempDir::new()?;
    let ada = log_in(folder.path(), &url, "ada").await?;
    let bob = log_in(folder.path(), &url, "bob").await?;

    messages(&ada, &bob).await.context("messages")?;
    files(&ada, &bob, folder.path()).await.context("files")?;
    groups(&ada, &bob).await.context("groups")?;
    people(&ada, &bob).await.context("people")?;
    absence(&ada, &bob).await.context("absence")?;
    reinstall(&ada, folder.path(), &url).await.context("reinstall")
}

/// Ada writes while Bob is away, and he gets each message once.
async fn absence(ada: &Client, bob: &Client) -> Result<()> {
    bob.block("ada", false).await?;
    let group = ada.create_group(GroupKind::Private, "Two", vec!["bob".to_owned()]).await?;
    let chat = group.conversation;
    ada.wait_until_sent(&ada.send_text(&chat, "root").await?).await?;
    let timeline = ada.timeline(&chat, None, 1).await?;
    let newest = |all: &Timeline| all.messages.last().filter(|own| own.sender == "ada")?.seq;
    let root = newest(&until(&timeline, |all| newest(all).is_some()).await?);

    let messages = bob.new_messages().await?;
    while messages.next().await.context("no root")?.conversation != chat {}
    bob.suspend().await?;
    let reply = SendOptions { thread: root, ..SendOptions::default() };
    ada.send(&chat, Content::Text { text: "reply".to_owned() }, reply).await?;
    ada.wait_until_sent(&ada.send_text(&chat, "last").await?).await?;
    bob.resume().await?;

    let mut received = Vec::new();
    while received.len() < 2 {
        let message = messages.next().await.context("no message")?;
        received.extend(Some(message).filter(|message| message.conversation == chat));
    }
    ensure!(received.iter().map(|message| message.content.plain_text()).eq(["reply", "last"]));

    let seq = received.first().and_then(|reply| reply.seq).context("no number")?;
    until(&bob.timeline_at(&chat, seq, 5).await?, |at| at.thread == root).await?;
    ensure!(ada.receipts(&chat, seq).await?.read.iter().all(|user| user != "bob"));
    ada.pin_message(&chat, seq, true).await?;
    ensure!(bob.pins(&chat).await? == [seq]);
    Ok(())
}

/// Only the login is left of the earlier installation.
async fn reinstall(ada: &Client, folder: &Path, url: &str) -> Result<()> {
    ada.close().await;
    let login = Login::Stored(Arc::new(FileLoginStorage::new(folder)));
    let client = Client::open(Options::new(folder.join("new"), url, "ada"), login).await?;

    ensure!(client.device() == ada.device());
    until(&client.status().await?, |status| status.synced).await?;
    Ok(client.log_out().await?)
}

async fn log_in(folder: &Path, url: &str, user: &str) -> Result<Client> {
    let options = Options { download_bytes_max: CACHE_BYTES, ..Options::new(folder, url, user) };
    let storage = Arc::new(FileLoginStorage::new(folder));
    let login = Login::Password { password: format!("password of {user}"), storage };

    let client = Client::open(options, login).await?;
    until(&client.status().await?, |status| status.synced).await?;
    Ok(client)
}

async fn until<T: Clone>(view: &View<T>, is_expected: impl Fn(&T) -> bool) -> Result<T> {
    let mut value = view.current();
    while !is_expected(&value) {
        value = view.next().await.context("the view is closed")?;
    }
    Ok(value)
}

async fn messages(ada: &Client, bob: &Client) -> Result<()> {
    let events = bob.events();
    ada.send_text(CHAT, "a needle").await?;
    let event = events.next().await;
    ensure!(matches!(event, Some(Event::MessageReceived { message }) if message.seq == Some(1)));

    until(&ada.conversation(CHAT).await?, |row| row.as_ref().is_some_and(|row| row.members == 2))
        .await?;
    let typing = bob.typing(CHAT).await?;
    ada.set_typing(CHAT, true).await?;
    until(&typing, |users| users == &["ada"]).await?;

    ada.pin_message(CHAT, 1, true).await?;
    let timeline = bob.timeline(CHAT, None, 10).await?;
    until(&timeline, |timeline| timeline.messages.iter().any(|message| message.pinned)).await?;
    ensure!(bob.search_server("needle", None, None).await?.messages.len() == 1);

    bob.hide_conversation(CHAT, true).await?;
    until(&timeline, |timeline| timeline.messages.is_empty()).await.map(drop)
}

async fn files(ada: &Client, bob: &Client, folder: &Path) -> Result<()> {
    let source = folder.join("source");
    for byte in 1..=3 {
        fs::write(&source, vec![byte; FILE_BYTES])?;
        ada.send_file(CHAT, &source, "ä b.bin", SendOptions::default()).await?;
    }

    let timeline = bob.timeline(CHAT, None, 10).await?;
    let mut paths = Vec::new();
    for (byte, message) in
        (1..).zip(until(&timeline, |all| all.messages.len() == 3).await?.messages)
    {
        let path = bob.download(&message.content.attachment().context("no file")?.url).await?;
        ensure!(fs::read(&path)? == vec![byte; FILE_BYTES]);
        paths.push(path);
    }
    let cached = || paths.iter().map(|path| path.exists()).collect::<Vec<_>>();
    ensure!(cached() == [false, true, true], "the oldest download must make room");

    ada.recall(CHAT, 4).await?;
    until(&timeline, |all| all.messages.iter().any(|own| own.content.attachment().is_none()))
        .await?;
    ensure!(cached() == [false, true, false], "a recall must erase the download");

    fs::write(&source, "")?;
    let empty = ada.send_file(CHAT, &source, "empty", SendOptions::default()).await?;
    Ok(ada.wait_until_sent(&empty).await?)
}

async fn groups(ada: &Client, bob: &Client) -> Result<()> {
    let id = ada.create_group(GroupKind::Public, "Team", Vec::new()).await?.id;
    let failures = ada.invite_members(&id, vec!["bob".to_owned(), "nobody".to_owned()]).await?;
    ensure!(failures.iter().map(|failure| &failure.user).eq(["nobody"]));
    ensure!(ada.members(&id, None).await?.members.len() == 2);

    let group = bob.group(&id).await?;
    let notice = Some("Friday".to_owned());
    ada.update_group(&id, GroupChange { notice, ..GroupChange::default() }).await?;
    until(&group, |group| group.as_ref().is_some_and(|group| group.notice == "Friday")).await?;

    ada.set_role(&id, "bob", Role::Owner).await?;
    ada.leave_group(&id).await?;
    ensure!(!ada.join_group(&id, "again").await?, "a public group needs an approval");
    bob.dismiss_group(&id).await?;
    until(&group, Option::is_none).await.map(drop)
}

async fn people(ada: &Client, bob: &Client) -> Result<()> {
    let name = Some("Ada".to_owned());
    ada.update_profile(ProfileChange { name, ..ProfileChange::default() }).await?;
    let profile = ada.profile("ada").await?;
    until(&profile, |profile| profile.as_ref().is_some_and(|own| own.name == "Ada")).await?;

    bob.block("ada", true).await?;
    until(&bob.contacts().await?, |contacts| contacts.blocked == ["ada"]).await?;
    let refused = ada.wait_until_sent(&ada.send_text(CHAT, "hello?").await?).await;
    ensure!(matches!(refused, Err(Error::Refused { failure }) if failure.name == "Blocked"));
    Ok(())
}
