//! Callbacks: a back end is asked before requests of chat, and told of events after them.

mod after;
mod before;
mod failures;
mod order;
mod rewrites;
mod support;
