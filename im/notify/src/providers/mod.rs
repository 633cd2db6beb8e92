//! Clients of push services: Web Push and UnifiedPush, APNs, FCM, and the push webhook.
//!
//! [`Providers::send`] delivers one [`Notification`] to one [`Target`] and classifies the answer as
//! an [`Outcome`]. It repeats a request only where that helps at once: without the text, with a new
//! token, in Apple's other environment. Who is notified, waiting and forgetting are the caller's.
//!
//! Each provider has a pure `payload` (what is sent) and `answer` (what the response means), and
//! its `mod.rs` does the I/O. Addresses and tokens appear in no error, report or `Debug` output.
//!
//! Codemap: `config` the keys of `[push]`; `target` addresses and their validation; `notification`
//! and `content` what is said; `report` outcomes; `http` bounded requests and the address guard;
//! `web`, `apns`, `fcm`, `webhook` the providers; `client` all of them together.

mod apns;
mod client;
mod config;
mod content;
mod fcm;
mod http;
mod notification;
mod report;
mod target;
#[cfg(test)]
mod tests;
mod web;
mod webhook;

pub use self::{
    client::{ApnsToken, Providers, Setup},
    config::{ApnsConfig, Config, ConfigError, FcmConfig, WebConfig, WebhookConfig},
    notification::{Action, Alert, CLOSED_MAX, Call, Event, Notification, Preview},
    report::{Outcome, Report},
    target::{
        ApnsTarget, Environment, Kind, Provider, Registration, Subscription, Target, TargetError,
        Vendor,
    },
};
