//! The TURN protocol without I/O: packets, time and relay ports are arguments.

mod allocation;
mod auth;
pub mod framing;
mod peers;
pub mod proxy;
mod quota;
mod refusal;
mod session;
pub mod stun;

pub use auth::{Authenticator, Credentials, REALM};
pub use peers::{Peers, Route};
pub use quota::Quotas;
pub use refusal::Refusal;
pub use session::{Action, Context, Family, Session};
