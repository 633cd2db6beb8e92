//! The offline store of a chat client, in SQLite.
