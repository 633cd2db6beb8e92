//! The end of a call's live chat when its room closes.

use std::sync::Arc;

use cluster_log::{
    LogClient,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use proto::im::{LiveChatId, live_chat::LiveChatAction};
use state_chat::{
    domain::Chat,
    model::{Actor, ChatAction, ChatCommand},
};
use state_machine::chat_table::EndLiveChat;
use state_streams::stream_details;

/// Runs the jobs that closing rooms leave. They do nothing unless calls have live chats.
pub fn end_live_chats_with_rooms(log: &LogClient, live_in_calls: bool) {
    Runner::start(log, Arc::new(Ender { live_in_calls }));
}

struct Ender {
    live_in_calls: bool,
}

impl Worker for Ender {
    type Kind = EndLiveChat;

    async fn run(&self, attempt: Attempt<EndLiveChat>) -> AttemptEnd<EndLiveChat> {
        let Some(end) = end(&attempt.name).filter(|_| self.live_in_calls) else {
            return AttemptEnd::Done(());
        };
        match attempt.log.submit::<Chat>(&end).await {
            Ok(_) => AttemptEnd::Done(()),
            Err(error) => AttemptEnd::Retry(error.to_string()),
        }
    }
}

fn end(room: &str) -> Option<ChatCommand> {
    // A stream's hosts can visit the room of its name, and its chat and bans outlast that visit.
    if stream_details::stream_of(room).is_some() {
        return None;
    }

    let (room, action) = (LiveChatId::try_from(room).ok()?, LiveChatAction::End { epoch: None });
    Some(ChatCommand {
        actor: Actor::Backend { user: None },
        action: ChatAction::Live { room, action },
    })
}
