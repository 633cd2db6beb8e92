//! Simulation adapter for the chat state machine.

use std::collections::BTreeMap;

use proto::{
    im::Reject,
    store::{Batch, Memory},
    time::LogTime,
};
use state_chat::model::{ChatCommand, CommandOutput};

use super::{
    EventCounts, Script, StateMachine, model_clients::ModelClients, transcript::Transcript,
};
use crate::{fault::Fault, rng::Rng};

/// `state-chat` and its rows.
#[derive(Clone, Debug, Default)]
pub struct Chat {
    pub rows: Memory,
    at: LogTime,
}

impl StateMachine for Chat {
    type Command = (LogTime, ChatCommand);
    type Outcome = Result<CommandOutput, Reject>;
    type Script = ChatScript;

    fn empty() -> Self {
        Self::default()
    }

    fn apply(&mut self, batch: &[Self::Command]) -> Vec<Self::Outcome> {
        let mut changes = Batch::new();
        let mut outcomes = Vec::new();
        for (at, command) in batch {
            self.at = *at;
            outcomes.push(state_chat::apply(&self.rows, *at, command, &mut changes));
        }
        self.rows.write(changes);
        outcomes
    }

    fn snapshot(&self) -> Vec<u8> {
        let rows: BTreeMap<&[u8], &[u8]> = self.rows.iter().collect();
        // Bytes go into memory: there is nothing to fail.
        postcard::to_vec(&(self.at, rows)).unwrap_or_default()
    }

    fn restore(bytes: &[u8]) -> Result<Self, Fault> {
        let (at, rows): (LogTime, BTreeMap<Vec<u8>, Vec<u8>>) =
            postcard::from_bytes(bytes).map_err(|error| Fault(error.to_string()))?;
        let mut batch = Batch::new();
        rows.into_iter().for_each(|(key, value)| batch.put(key, value));
        let mut chat = Self { at, ..Self::default() };
        chat.rows.write(batch);
        Ok(chat)
    }

    fn check(&self) -> Result<(), Fault> {
        state_chat::check_invariants(&self.rows).map_err(|broken| Fault(broken.to_string()))
    }
}

/// Model clients and their transcript.
pub struct ChatScript {
    town: ModelClients,
    transcript: Transcript,
}

impl Script<Chat> for ChatScript {
    fn new(dice: Rng) -> Self {
        Self { town: ModelClients::new(dice), transcript: Transcript::default() }
    }

    fn next(&mut self) -> (LogTime, ChatCommand) {
        self.town.next(&self.transcript)
    }

    fn observe(
        &mut self,
        (at, command): &(LogTime, ChatCommand),
        outcome: &Result<CommandOutput, Reject>,
    ) -> Result<(), Fault> {
        match outcome {
            Ok(outcome) => self.transcript.observe(*at, command, outcome),
            Err(_) => {
                *self.transcript.seen.entry("refused").or_default() += 1;
                Ok(())
            }
        }
    }

    fn compare(&mut self, chat: &Chat) -> Result<(), Fault> {
        self.transcript.compare(&chat.rows, chat.at)
    }

    fn seen(&self) -> EventCounts {
        self.transcript.seen.clone()
    }
}
