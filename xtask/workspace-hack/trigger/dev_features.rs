//! An empty target for `cargo xtask up`. Cargo enables the features of dev-dependencies only in
//! builds with a test or an example; with them, `up` and `test` share every compiled crate.

fn main() {}
