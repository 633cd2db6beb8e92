//! Integration tests: a real shard and str0m clients over loopback.

#[cfg(test)]
mod client;
#[cfg(test)]
mod world;

#[cfg(test)]
mod data;
#[cfg(test)]
mod feeds;
#[cfg(test)]
mod hostile;
#[cfg(test)]
mod media;
#[cfg(test)]
mod modes;
#[cfg(test)]
mod silence;
#[cfg(test)]
mod taps;
#[cfg(test)]
mod wire;
