//! The interface to the recording of web pages.

pub use rooms_signal::web_egress::*;
