//! The bodies of a link's control packets. Fields are big-endian, in the order of declaration.

use proto::{time::Instant, unit::Bitrate};
use sfu_core::{Availability, Encodings};

use crate::{media::Alias, reader::Reader};

/// Kinds of body.
pub(crate) const MEDIA: u8 = 0;
const PADDING: u8 = 1;
const REPORT: u8 = 2;
const ECHO: u8 = 3;
const ECHO_REPLY: u8 = 4;
const STATUS: u8 = 5;
const RELEASE: u8 = 6;
pub(crate) const DATA_TRACK: u8 = 7;

/// Items of a list in one message at most, so that it fits into a datagram on every path.
pub(crate) const ITEMS_MAX: usize = 56;

/// A control packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ControlPacket {
    /// So many bytes that elicit a report: to probe for bandwidth, or to reveal a tail loss.
    Padding(usize),
    /// What arrived, and ranges of missing packet numbers as first and count.
    Report(ReceiverTotals, Vec<(u64, u16)>),
    Echo(Echo),
    EchoReply(Echo),
    Status(Vec<Status>),
    /// Tracks that the receiver no longer knows.
    Release(Vec<Alias>),
}

/// The receiver's totals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReceiverTotals {
    /// The highest packet number.
    pub(crate) newest: u64,
    /// Its arrival by the receiver's clock.
    pub(crate) arrived_at: Instant,
    pub(crate) packets: u64,
    pub(crate) bytes: u64,
}

/// A connectivity check, returned unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Echo {
    /// Index of the address that it was sent to.
    pub(crate) candidate: u8,
    pub(crate) sent_at: Instant,
}

/// The origin's acknowledgement of a demand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Status {
    /// The track.
    pub alias: Alias,
    /// Revision of the demand that it serves.
    pub revision: u16,
    /// What it could send, after shedding; `None`: the stream under this alias has ended.
    pub available: Option<Availability>,
}

/// In place of a set of encodings: the stream has ended.
const ENDED: u8 = 0xff;

impl Status {
    fn write(&self, out: &mut Vec<u8>) {
        out.extend(self.alias.0.to_be_bytes());
        out.extend(self.revision.to_be_bytes());
        out.push(self.available.map_or(ENDED, |available| available.encodings.bits()));
        for rate in self.available.unwrap_or_default().rates {
            out.extend(u32::try_from(rate.as_bps()).unwrap_or(u32::MAX).to_be_bytes());
        }
    }

    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let (alias, revision, bits) = (Alias(reader.u32()?), reader.u16()?, reader.u8()?);
        let rates = [reader.u32()?, reader.u32()?, reader.u32()?];
        let rates = rates.map(|bps| Bitrate::from_bps(bps.into()));
        let available = Availability { encodings: Encodings::from_bits(bits), rates };
        Some(Self { alias, revision, available: (bits != ENDED).then_some(available) })
    }
}

impl ControlPacket {
    pub(crate) const fn kind(&self) -> u8 {
        match self {
            Self::Padding(_) => PADDING,
            Self::Report(..) => REPORT,
            Self::Echo(_) => ECHO,
            Self::EchoReply(_) => ECHO_REPLY,
            Self::Status(_) => STATUS,
            Self::Release(_) => RELEASE,
        }
    }

    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::Padding(len) => out.resize(out.len() + len, 0),
            Self::Report(report, missing) => {
                for field in [report.newest, report.arrived_at.0, report.packets, report.bytes] {
                    out.extend(field.to_be_bytes());
                }
                for (first, count) in missing {
                    out.extend(first.to_be_bytes());
                    out.extend(count.to_be_bytes());
                }
            }
            Self::Echo(echo) | Self::EchoReply(echo) => {
                out.push(echo.candidate);
                out.extend(echo.sent_at.0.to_be_bytes());
            }
            Self::Status(all) => all.iter().for_each(|status| status.write(out)),
            Self::Release(all) => out.extend(all.iter().flat_map(|alias| alias.0.to_be_bytes())),
        }
    }

    pub(crate) fn read(kind: u8, body: &[u8]) -> Option<Self> {
        let mut reader = Reader(body);
        let mut echo = || Some(Echo { candidate: reader.u8()?, sent_at: Instant(reader.u64()?) });
        match kind {
            PADDING => Some(Self::Padding(body.len())),
            REPORT => {
                let (newest, arrived_at) = (reader.u64()?, Instant(reader.u64()?));
                let (packets, bytes) = (reader.u64()?, reader.u64()?);
                let missing = reader.list(|reader| Some((reader.u64()?, reader.u16()?)))?;
                Some(Self::Report(ReceiverTotals { newest, arrived_at, packets, bytes }, missing))
            }
            ECHO => echo().map(Self::Echo),
            ECHO_REPLY => echo().map(Self::EchoReply),
            STATUS => reader.list(Status::read).map(Self::Status),
            RELEASE => reader.list(|reader| reader.u32().map(Alias)).map(Self::Release),
            _ => None,
        }
    }
}
