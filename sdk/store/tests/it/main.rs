//! The store, through its public interface.
#![cfg(test)]

mod file;
mod fixtures;
mod search;
mod views;
