//! The offline store of a chat client: one account in one SQLite file. It keeps what `sdk-core`
//! writes, and answers the queries behind the screens.
//!
//! # Invariants
//! - One [`Store`] has the file at a time, also across processes.
//! - A commit is applied as a whole. One that changes the outbox is on the disk when it returns.
//! - The tables of the outbox never change their shape. A cache that is damaged or of another
//!   version is not migrated: the outbox moves to a new file, and the core fetches the rest again.
//! - Text that a commit removes is in no file when the commit returns.
//!
//! Codemap: `database` opening and rebuilding; `commit` writes; `lists` conversations and people;
//! `timeline` messages and threads; `search`; `rows` helpers for SQL; `cache.sql` and `outbox.sql`
//! the schema.

mod commit;
mod database;
mod error;
mod folding;
mod lists;
mod rows;
mod search;
mod timeline;

pub use crate::{database::Store, error::StoreError};
