//! Chat's server: the WebSocket, the REST API, and [`Chat`], the I/O shell around [`im_core`].
//!
//! It decides nothing that lasts: requests become commands of `state_chat` in the replicated log.
//!
//! Codemap: [`socket`] and [`rest`] the endpoints; `applications` and `file_access` what a request
//! may name; [`review`] what the back end is asked, and `hold` requests that wait for it; [`queue`]
//! and [`log`] the way to the log and to other nodes; [`mint`] ids; [`oidc`] logins at an identity
//! provider; [`files`] uploads; [`export`] a person's data as an archive; `blocks` blocks in soft
//! state; `calls` calls in conversations; `device_prober` which devices are connected; `part` chat
//! as a part of the node; [`ServiceContext`] what files, push, callbacks and SMS are started with.
//!
//! Live chats: `attendance` and `call_chat` those of calls; `viewers` those of streams;
//! `live_moderation` hosts, slow mode and pins; `gifts`; `announcer` system messages.

mod announcer;
mod applications;
mod attendance;
mod blocks;
mod call_chat;
mod calls;
mod chat;
mod context;
mod device_prober;
pub mod export;
mod file_access;
pub mod files;
mod gifts;
mod hold;
mod live_moderation;
pub mod log;
pub mod mint;
pub mod oidc;
mod part;
pub mod queue;
pub mod rest;
pub mod review;
pub mod socket;
mod viewers;

pub use announcer::Announcer;
pub(crate) use announcer::announce;
pub use chat::Chat;
pub use context::ServiceContext;
pub use device_prober::{ConnectedDevice, DeviceProber};
pub use im_core::config::{Config, Limits, RestLimits};
pub use mint::Mint;
