//! The actions of Tencent Cloud's live streaming API (CSS) that read and control streams.
//!
//! Codemap: `service` the calls; all else is pure: `action` what a request asks for; `online` the
//! list of streams; `playback` the history of viewers; `time` the API's two ways to write a time.

mod action;
mod online;
mod playback;
mod service;
#[cfg(test)]
mod tests;
mod time;

pub(crate) use self::action::Action;
pub use self::service::Css;

/// The API's `X-TC-Version`.
pub(crate) const VERSION: &str = "2018-08-01";
/// The `AppName` of every stream in this API.
const APP_NAME: &str = "live";
