//! Tests of the state machine, through commands and queries only.

mod accounts;
mod channels;
mod conversations;
mod groups;
mod guards;
mod histories;
mod housekeeping;
mod imports;
mod invariants;
mod levels;
mod live_chat_lease;
mod make;
mod messages;
mod model;
mod outsiders;
mod reactions;
mod reference;
mod relations;
mod removals;
mod scheduled;
mod strategy;
mod syncing;
mod threads;
