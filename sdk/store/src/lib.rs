//! The offline store of a chat client: one account in one SQLite file. It keeps what `sdk-core`
//! writes, and answers the queries behind the screens.
//!
//! # Invariants
//! - One [`Store`] has the file at a time, also across processes.
//! - A commit is applied as a whole. One that changes the outbox is on the disk when it returns.
//! - The tables of the outbox never change their shape. The cache of a released version is
//!   migrated. If it is damaged or of a later version, the outbox moves to a new file, and the core
//!   fetches the rest again.
//! - Text that a commit removes is in no file when the commit returns.
//!
//! Codemap: `database` opening and rebuilding; `commit` writes; `lists` conversations and people;
//! `timeline` messages and threads; `changes` those that wait; `search` and its `folding`;
//! `upgrade` older files; `rows` helpers for SQL; `cache.sql` and `outbox.sql` the schema.

mod changes;
mod commit;
mod database;
mod error;
mod folding;
mod lists;
mod rows;
mod search;
mod timeline;
mod upgrade;

pub use crate::{database::Store, error::StoreError};
