//! The chat client for Rust, and under the other languages.
