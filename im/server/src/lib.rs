//! Chat endpoints: the WebSocket ([`socket`]), and [`Chat`], the I/O shell around
//! [`gateway_core::im`].

mod announcer;
mod blocks;
mod chat;
mod context;
mod device_prober;
pub mod log;
pub mod mint;
mod password;
mod password_hash;
pub mod review;
pub mod socket;

pub(crate) use announcer::{Announcer, announce};
pub use chat::Chat;
pub use config::{Config, Limits, RestLimits, Secret};
pub use context::ServiceContext;
pub use device_prober::{ConnectedDevice, DeviceProber};
pub use gateway_core::im::{
    config, hub, links, live_chat, node_api, open_rooms, requests, resume_buffer, send_queue,
    token, wire,
};
pub use mint::Mint;
pub use open_rooms::OpenRooms;
pub use password_hash::{PasswordHash, PasswordHashError};
