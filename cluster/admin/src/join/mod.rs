//! Joining a cluster by address and token, and bootstrap from a peer list and a shared secret.
//!
//! [`prepare`] runs before the log starts: a node without data gets an id and the CA from a member,
//! or finds that it is the founder. [`JoinService`] runs beside the log: any member admits nodes,
//! and the leader makes them learners and, up to a limit, voters. Each step can be repeated after a
//! crash.
//!
//! Codemap: `settings` and `address` configuration; `credential` tokens and the shared secret;
//! [`protocol`] messages; `identity` files, and `identity_check` their damage; `startup`,
//! `discovery` and `health` the new node; `service`, `admission` and `rate_limit` the member;
//! `promotion`, `voters` and `dead_voters` the leader; `routes` and `cli` token management;
//! `pinning` the members' keys; `founding` and `succession` keep a second cluster from serving.

mod address;
mod admission;
mod cli;
mod credential;
mod dead_voters;
mod discovery;
mod founding;
mod health;
mod identity;
mod identity_check;
mod pinning;
mod promotion;
pub mod protocol;
mod rate_limit;
mod routes;
mod service;
mod settings;
mod startup;
mod succession;
mod voters;

pub use self::{
    address::parse_address,
    cli::{TokenCommand, parse_ttl},
    credential::Token,
    founding::{forget_calls, refuse_founding_if_called},
    health::serve_health,
    service::JoinService,
    settings::{JoinFlags, Local, Settings},
    startup::{check, prepare},
};
