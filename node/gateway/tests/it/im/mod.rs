//! Integration tests of the chat socket and the REST API over real sockets, with a scripted node.

mod live_chat;
mod rest;
mod script;
mod socket;
