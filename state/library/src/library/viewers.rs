//! Revocations of the playback URLs that were signed for one viewer.
//!
//! Such a URL names the viewer's last revocation that its signer has *seen*, and ends with any
//! later one. So no two clocks are compared, and signing writes nothing.

use alloc::{format, string::String, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    store::{Direction, ScanControl, View},
    time::LogTime,
};
use state_machine::{Table, Transaction, application_sweep::Sweep, key};

use super::{Library, remove_by_library};

/// Longest life of a URL that names its viewer.
pub const VIEWER_URL_AGE_MAX: Duration = Duration::from_hours(30 * 24);
/// Most viewers of a library whose revocations are kept at once.
const REVOKED_VIEWERS_MAX: u64 = 100_000;
/// A day longer than any URL that the revocation ends, because nodes sign by their own clocks.
const KEPT_FOR: Duration = VIEWER_URL_AGE_MAX.saturating_add(Duration::from_hours(24));
/// Outdated revocations that a new one deletes.
const EXPIRE_MAX: usize = 16;

/// The last revocation, by library and viewer.
const REVOKED_AT: Table<LogTime> = Table::of::<Library>(23);
/// The same with its viewer, by library, time and viewer.
const IN_ORDER: Table<(LogTime, String)> = Table::of::<Library>(24);
/// How many there are, by library.
const COUNTS: Table<u64> = Table::of::<Library>(25);

/// The last revocation of a viewer's URLs, or the time 0.
#[must_use]
pub fn viewer_revoked_at(rows: &dyn View, library: &str, viewer: &str) -> LogTime {
    REVOKED_AT.get(rows, &key(&[library, viewer])).unwrap_or_default()
}

pub(super) fn revoke(
    tx: &mut Transaction<'_>,
    library: &str,
    viewer: String,
) -> Result<(), NodeError> {
    if tx.state().applications.is_deleted(library) {
        return Ok(());
    }

    let of_library = key(&[library]);
    let earlier = REVOKED_AT.get(tx, &key(&[library, &viewer]));
    let mut spent = IN_ORDER.list(tx, &of_library, EXPIRE_MAX);
    spent.retain(|(at, other)| *at + KEPT_FOR <= tx.at && *other != viewer);
    spent.extend(earlier.map(|at| (at, viewer.clone())));
    let others = COUNTS.get(tx, &of_library).unwrap_or_default().saturating_sub(spent.len() as u64);
    if others >= REVOKED_VIEWERS_MAX {
        let message = format!(
            "viewer: the library has revoked {REVOKED_VIEWERS_MAX} viewers within 31 days; \
             revoke the API key that has asked for the URLs"
        );
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    for (at, viewer) in spent {
        REVOKED_AT.remove(tx, &key(&[library, &viewer]));
        IN_ORDER.remove(tx, &order_key(library, at, &viewer));
    }
    // Two revocations can fall into one tick of the log's clock.
    let at = tx.at.max(LogTime(earlier.unwrap_or_default().0 + 1));
    REVOKED_AT.put(tx, &key(&[library, &viewer]), &at);
    IN_ORDER.put(tx, &order_key(library, at, &viewer), &(at, viewer));
    COUNTS.put(tx, &of_library, &(others + 1));
    Ok(())
}

pub(super) fn is_revocation_row(row: &[u8]) -> bool {
    row.starts_with(&REVOKED_AT.prefix())
}

/// Revokes the viewers whom a `later` backup has revoked since, and returns their number.
pub(super) fn repeat_revocations(tx: &mut Transaction<'_>, later: &dyn View) -> usize {
    let prefix = REVOKED_AT.prefix();
    let mut revoked = Vec::new();
    later.scan_prefix(&prefix, Direction::Up, &mut |row, _| {
        let name = row.get(prefix.len()..).unwrap_or_default();
        let mut parts = name.split(|byte| *byte == 0xff).map(String::from_utf8_lossy);
        if let (Some(library), Some(viewer)) = (parts.next(), parts.next()) {
            revoked.push((library.into_owned(), viewer.into_owned()));
        }
        ScanControl::Continue
    });

    let mut count = 0;
    for (library, viewer) in revoked {
        let is_later =
            viewer_revoked_at(later, &library, &viewer) > viewer_revoked_at(tx, &library, &viewer);
        if is_later && revoke(tx, &library, viewer).is_ok() {
            count += 1;
        }
    }
    count
}

fn order_key(library: &str, at: LogTime, viewer: &str) -> Vec<u8> {
    [key(&[library]).as_slice(), &at.0.to_be_bytes(), viewer.as_bytes()].concat()
}

/// Removes the revocations of an application's library.
pub(super) fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
    remove_by_library(tx, sweep, &REVOKED_AT);
    remove_by_library(tx, sweep, &IN_ORDER);
    remove_by_library(tx, sweep, &COUNTS);
}

#[cfg(test)]
mod tests {
    use alloc::format;

    use state_machine::testing::Replica;
    use state_registry::DOMAINS;

    use super::{ErrorCode, KEPT_FOR, Library, LogTime, REVOKED_VIEWERS_MAX, viewer_revoked_at};
    use crate::library::LibraryCommand;

    fn revoke(replica: &mut Replica, library: &str, viewer: &str) -> Result<LogTime, ErrorCode> {
        let command =
            LibraryCommand::RevokeViewer { library: library.into(), viewer: viewer.into() };
        replica.apply::<Library>(&command).map_err(|error| error.code)?;
        Ok(viewer_revoked_at(&replica.rows, library, viewer))
    }

    #[test]
    fn a_full_library_forgets_no_revocation_before_its_urls_have_expired() {
        let mut replica = Replica::new(DOMAINS);
        replica.at = LogTime(5);
        for number in 0..REVOKED_VIEWERS_MAX {
            revoke(&mut replica, "", &format!("{number}")).unwrap();
        }
        assert_eq!(revoke(&mut replica, "", "ada"), Err(ErrorCode::TooMany));
        assert_eq!(revoke(&mut replica, "shop", "0"), Ok(LogTime(5)));
        assert_eq!(revoke(&mut replica, "", "0"), Ok(LogTime(6)));

        replica.at = LogTime(4) + KEPT_FOR;
        assert_eq!(revoke(&mut replica, "", "ada"), Err(ErrorCode::TooMany));
        replica.at = LogTime(5) + KEPT_FOR;
        assert_eq!(revoke(&mut replica, "", "ada"), Ok(replica.at));
        let revoked_at = |viewer| viewer_revoked_at(&replica.rows, "", viewer).0;
        assert_eq!([revoked_at("0"), revoked_at("1")], [6, 0]);
    }
}
