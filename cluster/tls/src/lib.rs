//! Certificates of the public listeners, from files or by ACME.
//!
//! [`Tls`] keeps one certificate current and gives it to every TLS handshake. It accepts no TLS
//! connections itself: the shared TCP port of `sfu-turn` does, for HTTPS and TURN alike.
//!
//! Invariants: a certificate is served only with its own key; a failure leaves the previous one in
//! use; private keys are in no row and no log line.
//!
//! Codemap: `config` the `[tls]` section; `identity` a parsed chain with its key; `resolver` the
//! choice in a handshake; `challenges` answers to the CA; `redirect` port 80; `acme` orders,
//! renewal and keys; `service` startup and reloading.

mod acme;
mod challenges;
mod config;
mod identity;
mod redirect;
mod resolver;
mod service;

pub use self::{acme::KeyScrub, config::Config, service::Tls};
