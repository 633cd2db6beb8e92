//! Failover: a stream that continues with a backup encoder, or with a slate, when its encoder
//! fails.
//!
//! The encoders of such a stream publish to two hidden inputs, and a switcher publishes the stream
//! itself.
//!
//! Codemap: `input` the inputs and their names.

mod input;

pub use self::input::{Input, Source, public_name};
