//! Failover: a stream that continues with a backup encoder, or with a slate, when its encoder
//! fails.
//!
//! The encoders of such a stream publish to two hidden inputs. A [`Switcher`] reads both, and its
//! output is the stream. It decodes nothing, so it changes the source only at a key frame.
//!
//! Codemap: `switcher` decides what is on air; `input` names the inputs; `feed` follows one of
//! them; `slate` loops the stand-in; `timeline` rebases timestamps; `format` how a source is coded.

mod feed;
mod format;
mod input;
mod slate;
mod switcher;
#[cfg(test)]
mod tests;
mod timeline;

pub use self::{
    feed::Link,
    format::{AudioFormat, Format, VideoFormat},
    input::{Input, Source, public_name},
    slate::{Slate, SlateSupply},
    switcher::{Output, Policy, Switcher},
};
