//! DTLS on a path that the client has checked, but not nominated yet.
//!
//! Chromium begins the handshake as soon as its first check is answered. It nominates the path with
//! its next check, up to 48 ms later, and str0m sends nothing until then. So the records of that
//! time are taken before they reach str0m, and sent back on the path by which the handshake began.

use std::mem;

use parking_lot::Mutex;

use super::connection::{Connection, Sink};
use crate::udp::FiveTuple;

/// Who sends a connection's DTLS records.
#[derive(Clone, Copy, Debug)]
pub(super) enum DtlsPath {
    /// The client has neither sent a record nor nominated a path.
    Unknown,
    /// We do, on the path of its first record.
    Unnominated(FiveTuple),
    /// str0m does, for the rest of the connection.
    Nominated,
}

/// Records on their way from the handshake to the connection; `None` while str0m sends them. They
/// leave whenever str0m is drained.
#[derive(Debug, Default)]
pub(super) struct DivertedRecords(Mutex<Option<Vec<Vec<u8>>>>);

impl DivertedRecords {
    /// Takes a datagram, unless it is for str0m to send.
    pub(super) fn offer(&self, datagram: &[u8]) -> bool {
        let mut diverted = self.0.lock();
        let Some(datagrams) = diverted.as_mut() else { return false };

        datagrams.push(datagram.to_vec());
        true
    }
}

impl Connection {
    /// A DTLS record has come from an address that has passed a check.
    pub(super) fn on_dtls_record(&mut self, way: FiveTuple) {
        if matches!(self.link.dtls_path, DtlsPath::Unknown) {
            self.link.dtls_path = DtlsPath::Unnominated(way);
            *self.keys.diverted.0.lock() = Some(Vec::new());
        }
    }

    /// Sends the records that str0m would have held back.
    pub(super) fn send_diverted(&mut self, sink: &mut Sink<'_>) {
        let DtlsPath::Unnominated(way) = self.link.dtls_path else { return };

        let datagrams = self.keys.diverted.0.lock().as_mut().map(mem::take);
        for datagram in datagrams.unwrap_or_default() {
            sink.outbox.push(way, &datagram);
        }

        // Only a finished handshake shows that media would arrive there.
        if self.session.is_secure() {
            self.link.route.get_or_insert(way);
        }
    }

    /// The client has nominated a path, so str0m can send.
    pub(super) fn end_diversion(&mut self, sink: &mut Sink<'_>) {
        self.send_diverted(sink);
        self.link.dtls_path = DtlsPath::Nominated;
        *self.keys.diverted.0.lock() = None;
    }
}
