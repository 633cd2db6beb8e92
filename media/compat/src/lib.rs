//! The endpoint for clients of Tencent Cloud's media processing API (MPS), and of parts of its APIs
//! for video on demand (VOD) and live streaming (CSS).
//!
//! It has no state. Each action is a call of tasks, live tasks or pages, so both APIs see the same
//! tasks, templates and orchestrations. A field that is known and not carried out is refused by
//! name.
//!
//! Codemap: `service` HTTP and the calls; `vod` and `css` those APIs' actions; `procedure`
//! orchestrations by name; all else is pure: `signature`; `action` what a request asks for;
//! `mapping` the API's objects; `table` the tables that describe them; `failure` its error codes.

mod action;
mod css;
mod failure;
mod mapping;
mod procedure;
mod service;
mod signature;
mod table;
mod vod;

pub use self::{
    action::check, css::Css, failure::Failure, service::Compat, signature::Authorization,
    table::Buckets, vod::Vod,
};
