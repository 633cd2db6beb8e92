//! PAT and PMT parsing (ISO/IEC 13818-1 2.4.4).
//!
//! The expected tables are short: sections that span several packets are not read.

/// What comes before the entries of a table, and behind them.
const HEAD: usize = 8;
const CHECKSUM: usize = 4;

/// The entries of the table that begins in a packet.
fn entries(payload: &[u8], table: u8) -> Option<&[u8]> {
    let (skipped, rest) = payload.split_first()?;
    let section = rest.get(usize::from(*skipped)..)?;
    let [id, high, low, ..] = section else { return None };
    let len = 3 + usize::from(u16::from_be_bytes([*high, *low]) & 0xFFF);
    let section = section.get(..len).filter(|_| *id == table)?;
    section.get(HEAD..len.checked_sub(CHECKSUM)?)
}

/// The PMT PID of the first program.
pub(super) fn programs(payload: &[u8]) -> Option<u16> {
    let (entries, _) = entries(payload, 0)?.as_chunks::<4>();
    // Number 0 is no program.
    let first = entries.iter().find(|[high, low, ..]| (*high, *low) != (0, 0));
    first.map(|[_, _, high, low]| u16::from_be_bytes([*high, *low]) & 0x1FFF)
}

/// Stream type and PID of each elementary stream of a program.
pub(super) fn program_map(payload: &[u8]) -> Option<Vec<(u8, u16)>> {
    let entries = entries(payload, 2)?;
    let [_, _, high, low, rest @ ..] = entries else { return None };
    let mut rest = rest.get(usize::from(u16::from_be_bytes([*high, *low]) & 0xFFF)..)?;
    let mut parts = Vec::new();
    while let [coded, high, low, more_high, more_low, next @ ..] = rest {
        parts.push((*coded, u16::from_be_bytes([*high, *low]) & 0x1FFF));
        let more = usize::from(u16::from_be_bytes([*more_high, *more_low]) & 0xFFF);
        rest = next.get(more..)?;
    }
    Some(parts)
}
