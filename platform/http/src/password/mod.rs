//! Hashes and checks of passwords, for chat's accounts and for operators.
//!
//! Codemap: [`Hasher`] does the work off the reactor, with bounded queues; [`PasswordHash`] is a
//! stored hash, our own or an imported one.

mod hash;
mod hasher;

pub use self::{
    hash::{PasswordHash, PasswordHashError},
    hasher::Hasher,
};
