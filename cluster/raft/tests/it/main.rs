//! Integration tests with whole nodes in one process: real files, QUIC on loopback.

#[cfg(test)]
mod background_work;
#[cfg(test)]
mod empty_voter;
#[cfg(test)]
mod harness;
#[cfg(test)]
mod integrity;
#[cfg(test)]
mod level;
#[cfg(test)]
mod lifecycle;
#[cfg(test)]
mod membership;
#[cfg(test)]
mod operator;
#[cfg(test)]
mod panics;
#[cfg(test)]
mod peers;
#[cfg(test)]
mod readiness;
#[cfg(test)]
mod simulated;
#[cfg(test)]
mod storage;
#[cfg(test)]
mod three;
