//! Regression seeds. `cargo xtask sweep` searches for more.

#[cfg(test)]
mod pure;
#[cfg(test)]
mod shape;
#[cfg(test)]
mod sim;
