//! Tests of RTMP.

mod chunks;
mod sessions;
