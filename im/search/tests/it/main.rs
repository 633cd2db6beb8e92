//! The index beside real rows, with real files.
#![cfg(test)]

mod erasure;
mod finding;
mod histories;
mod node;
mod rebuild;
mod segments;
