//! Machine speed calibration: a fixed kernel workload, measured beside the results.
//!
//! Virtual machines change speed by half within an hour. Divide by this value to compare results
//! from different hours.

use std::{
    io::{self, Read as _, Write as _},
    net::{Ipv4Addr, TcpListener, TcpStream},
    time::Duration,
};

use crate::{clock, report::float};

/// Messages that are passed; a tenth of a second's work.
const MESSAGES: u32 = 20_000;
/// Bytes of each: a chat message with what surrounds it.
const BYTES: usize = 200;
/// The quickest of so many rounds counts: the others were disturbed.
const ROUNDS: usize = 5;

/// Microseconds that one thread needs to pass a small message from one socket to another on
/// loopback.
///
/// # Errors
/// Sockets cannot be opened here.
pub(crate) fn loopback_us() -> io::Result<f64> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let mut near = TcpStream::connect(listener.local_addr()?)?;
    let (mut far, _) = listener.accept()?;
    near.set_nodelay(true)?;
    let mut message = [0; BYTES];
    let mut quickest = Duration::MAX;
    for _ in 0..ROUNDS {
        let began = clock::instant();
        for _ in 0..MESSAGES {
            near.write_all(&message)?;
            far.read_exact(&mut message)?;
        }
        quickest = quickest.min(clock::instant().saturating_duration_since(began));
    }
    Ok(quickest.as_secs_f64() * 1e6 / float(u64::from(MESSAGES)))
}
