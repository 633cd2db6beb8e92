//! The core's plain functions, and single exchanges. `sdk-simulation` tries it against the server.
#![cfg(test)]

mod harness;
mod ids;
mod link;
mod notification;
mod ranges;
mod requests;
mod reset;
mod threads;
mod uploads;
