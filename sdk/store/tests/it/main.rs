//! The store, through its public interface.
#![cfg(test)]

mod changes;
mod file;
mod fixtures;
mod search;
mod views;
