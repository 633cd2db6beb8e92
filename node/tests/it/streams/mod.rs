//! What live streams have without media.

mod chat;
