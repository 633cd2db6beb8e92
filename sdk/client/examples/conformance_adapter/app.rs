//! The app's screens, and what the commands do.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use anyhow::{Context as _, Result, bail};
use sdk_client::{
    Client, FileLoginStorage, Login, Options, PushTarget, TokenProvider, View,
    model::{
        Contacts, Content, ConversationList, GroupKind, LiveChat, Mute, Presence, PresenceStatus,
        ScheduledMessage, SendOptions, SettingsChange, Status, ThreadList, Timeline,
    },
};
use serde_json::{Value, json};

use crate::command::{AdapterCommand, Open, Send, Target};

const PAGE: u32 = 50;

/// A client with its open views.
pub(crate) struct App {
    pub(crate) client: Client,
    pub(crate) status: View<Status>,
    pub(crate) conversations: View<ConversationList>,
    pub(crate) contacts: View<Contacts>,
    pub(crate) scheduled: View<Vec<ScheduledMessage>>,
    pub(crate) timelines: BTreeMap<Target, View<Timeline>>,
    pub(crate) threads: Option<View<ThreadList>>,
    pub(crate) presence: Vec<View<Vec<Presence>>>,
    pub(crate) live_chats: BTreeMap<String, View<LiveChat>>,
}

impl App {
    pub(crate) async fn open(open: Open, backend: Arc<dyn TokenProvider>) -> Result<Self> {
        let storage = Arc::new(FileLoginStorage::new(&open.folder));
        let login = match (open.login.as_str(), open.password) {
            ("backend", _) => Login::Backend(backend),
            ("password", Some(password)) => Login::Password { password, storage },
            ("stored", _) => Login::Stored(storage),
            (other, _) => bail!("cannot log in by {other}"),
        };
        let options = Options::new(open.folder, &open.url, &open.user);
        let client = Client::open(Options { device: Some(open.device), ..options }, login).await?;

        let conversations = client.conversations(open.rows).await?;
        while open.wait_for_rows
            && let Some(list) = conversations.next().await
            && list.conversations.len() < open.rows as usize
        {}

        Ok(Self {
            status: client.status().await?,
            conversations,
            contacts: client.contacts().await?,
            scheduled: client.scheduled().await?,
            timelines: BTreeMap::new(),
            threads: None,
            presence: Vec::new(),
            live_chats: BTreeMap::new(),
            client,
        })
    }

    /// Runs the commands that have a result, and passes the others on.
    pub(crate) async fn run(&mut self, command: AdapterCommand) -> Result<Value> {
        let client = &self.client;
        let options = SendOptions::default();
        Ok(match command {
            AdapterCommand::State => self.state(),
            AdapterCommand::Send(send) => json!({ "cmid": self.send(send).await? }),
            AdapterCommand::SendFile { conversation, path, name } => {
                let id = client.send_file(&conversation, Path::new(&path), &name, options).await?;
                json!({ "cmid": id })
            }
            AdapterCommand::Schedule { conversation, text, at } => {
                let id =
                    client.schedule(&conversation, Content::Text { text }, options, at).await?;
                json!({ "cmid": id })
            }
            AdapterCommand::CreateGroup { name, members } => {
                let group = client.create_group(GroupKind::Private, &name, members).await?;
                json!({ "conversation": group.conversation })
            }
            AdapterCommand::Search { words, conversation } => {
                let messages = client.search(&words, conversation.as_deref(), PAGE).await?;
                let found = messages
                    .iter()
                    .map(|found| json!({ "conversation": found.conversation, "seq": found.seq }));
                json!({ "found": found.collect::<Value>() })
            }
            command => self.navigate(command).await.map(|()| json!({}))?,
        })
    }

    /// Runs the commands that concern the screens, and passes the others on.
    async fn navigate(&mut self, command: AdapterCommand) -> Result<()> {
        let client = &self.client;
        match command {
            AdapterCommand::Watch(target) => {
                let view = client.timeline(&target.conversation, target.thread, PAGE).await?;
                self.timelines.insert(target, view);
            }
            AdapterCommand::Unwatch(target) => drop(self.timelines.remove(&target)),
            AdapterCommand::Older(target) => self.timeline(&target)?.load_more(PAGE).await?,
            AdapterCommand::WatchThreads { conversation } => {
                self.threads = Some(client.threads(&conversation, PAGE).await?);
            }
            AdapterCommand::WatchPresence { users } => {
                self.presence.push(client.presence(users).await?);
            }
            AdapterCommand::JoinLive { room } => {
                let view = client.live_chat(&room, None).await?;
                self.live_chats.insert(room, view);
            }
            AdapterCommand::FetchFile { conversation, seq, path } => {
                let messages =
                    self.timeline(&Target { conversation, thread: None })?.current().messages;
                let message = messages.iter().find(|message| message.seq == Some(seq));
                let file = message.and_then(|message| message.content.attachment());
                let link = &file.context("the timeline has no such file")?.url;
                std::fs::copy(client.download(link).await?, path)?;
            }
            command => act(client, command).await?,
        }
        Ok(())
    }

    async fn send(&self, send: Send) -> Result<String> {
        let Send { conversation, text, reply_to, thread, mentions, wait_for_sent } = send;
        let options = SendOptions { reply_to, thread, mentions, ..SendOptions::default() };
        let id = self.client.send(&conversation, Content::Text { text }, options).await?;

        if wait_for_sent {
            self.client.wait_until_sent(&id).await?;
        }
        Ok(id)
    }

    fn timeline(&self, target: &Target) -> Result<&View<Timeline>> {
        self.timelines.get(target).context("the timeline is not watched")
    }
}

async fn act(client: &Client, command: AdapterCommand) -> Result<()> {
    let unchanged = SettingsChange::default();
    let outcome = match command {
        AdapterCommand::Suspend => client.suspend().await,
        AdapterCommand::Resume => client.resume().await,
        AdapterCommand::NetworkChanged => client.network_changed().await,
        AdapterCommand::Resend { cmid } => client.resend(&cmid).await,
        AdapterCommand::Discard { cmid } => client.discard(&cmid).await,
        AdapterCommand::Edit { conversation, seq, text } => {
            client.edit(&conversation, seq, Content::Text { text }).await
        }
        AdapterCommand::Recall { conversation, seq } => client.recall(&conversation, seq).await,
        AdapterCommand::Hide { conversation, seq } => client.hide(&conversation, seq).await,
        AdapterCommand::React { conversation, seq, reaction, remove } => {
            client.react(&conversation, seq, &reaction, remove != Some(true)).await
        }
        AdapterCommand::MarkRead(target) => {
            client.mark_read(&target.conversation, target.thread, None).await
        }
        AdapterCommand::Pin { conversation, on } => {
            let change = SettingsChange { pinned: Some(on), ..unchanged };
            client.change_settings(&conversation, change).await
        }
        AdapterCommand::Mute { conversation, on } => {
            let mute = Some(if on { Mute::Forever } else { Mute::Off });
            client.change_settings(&conversation, SettingsChange { mute, ..unchanged }).await
        }
        AdapterCommand::Draft { conversation, text } => {
            client.set_draft(&conversation, &text).await
        }
        AdapterCommand::CancelScheduled { cmid } => client.cancel_scheduled(&cmid).await,
        AdapterCommand::RequestFriend { user } => client.request_friend(&user, "").await.map(drop),
        AdapterCommand::AnswerFriend { user, accept } => client.answer_friend(&user, accept).await,
        AdapterCommand::SetPresence { status } => client.set_presence(presence(&status)?, "").await,
        AdapterCommand::SendLive { room, text } => {
            client.send_live(&room, Content::Text { text }).await
        }
        AdapterCommand::SetPushToken { provider, token } => {
            client.set_push_target(push_target(&provider, token)?).await
        }
        _ => bail!("the command is no action"),
    };
    Ok(outcome?)
}

fn presence(status: &str) -> Result<PresenceStatus> {
    Ok(match status {
        "online" => PresenceStatus::Online,
        "away" => PresenceStatus::Away,
        "busy" => PresenceStatus::Busy,
        "invisible" => PresenceStatus::Invisible,
        other => bail!("{other} is no status"),
    })
}

fn push_target(provider: &str, token: String) -> Result<PushTarget> {
    Ok(match provider {
        "fcm" => PushTarget::Fcm { token },
        "apns" => PushTarget::Apns { token, voip_token: None, topic: None, sandbox: false },
        other => bail!("{other} is no provider"),
    })
}
