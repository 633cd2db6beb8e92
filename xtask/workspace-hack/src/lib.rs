//! One set of features for the whole workspace. This crate has no code, only dependencies.
//!
//! Cargo compiles a library with the features that the chosen packages ask for, so each choice of
//! packages would compile it again. This crate asks for all features that any of them uses, and
//! every crate has it as a dev-dependency. Tests, examples and `cargo bench` get it; the programs
//! and the SDKs do not.
