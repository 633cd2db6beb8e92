//! Links to SMS carriers: HTTP templates, SMPP 3.4 and CMPP 2.0 and 3.0. HTTP carriers can also
//! read a text out in a call.
//!
//! A [`Carrier`] is a checked [`CarrierConfig`]. It counts the parts of a text and reads the HTTP
//! requests in which a carrier reports, on any node and without I/O. One node of the cluster calls
//! [`Carrier::connect`] and submits texts through the [`Link`]. This module stores nothing, chooses
//! no carrier and does not match receipts to messages.
//!
//! ```no_run
//! # use im_notify::carriers::{Carrier, CarrierConfig, Submission};
//! # async fn run(config: CarrierConfig) -> Result<(), im_notify::carriers::ConfigError> {
//! let (link, mut reports) = Carrier::new(&config)?.connect();
//! let outcome = link.submit(Submission::new("m1", "+4915112345678", "Hello")).await;
//! while let Some((report, ack)) = reports.recv().await {
//!     // Store the report first: the carrier repeats what is not acknowledged.
//!     ack.confirm();
//! }
//! # Ok(()) }
//! ```
//!
//! | module | job |
//! |---|---|
//! | `config`, `carrier` | the configuration, and its checked form |
//! | `message` | submissions, outcomes, receipts |
//! | `text` | GSM-7 and UCS-2, and the split into parts; pure |
//! | `speech` | the text of a call, plain and as Twilio's markup; pure |
//! | `queue` | window, rate, throttling and order, for every protocol; pure |
//! | `smpp`, `cmpp`, `wire` | the codecs and what they share; pure |
//! | `session` | bind, keep-alive and back-off over either codec; pure |
//! | `http` | request templates, responses and callbacks; pure |
//! | `link` | the tasks that own sockets and clocks |

mod carrier;
mod cmpp;
mod config;
mod http;
mod link;
mod message;
mod queue;
mod session;
mod smpp;
mod speech;
#[cfg(test)]
mod tests;
mod text;
mod wire;

pub use carrier::Carrier;
pub use config::{
    Alphabet, BodyFormat, CarrierConfig, Channel, CmppConfig, ConfigError, HttpConfig, LongTexts,
    Protocol, SmppConfig, VoiceConfig,
};
pub use http::{CallbackError, CallbackRequest};
pub use link::{Ack, Link, REPORTS_MAX, Reports, register_metrics};
pub use message::{Fault, Inbound, LinkStatus, Outcome, Receipt, ReceiptState, Report, Submission};
pub use queue::QUEUE_MAX;
pub use text::{count_parts, non_gsm_characters};
