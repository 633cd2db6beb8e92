//! Egress row encoding: one row per egress, and one for shared state.

use alloc::{collections::BTreeMap, string::String, vec::Vec};

use proto::{
    egress::{Egress, EgressOutputs},
    id::EgressId,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::{Egresses, usage::Usage};
use crate::RestoreError;

/// The layout of rows. Raised when rows of the last layout can no longer be read.
const LAYOUT: u16 = 1;
/// That of an egress's row. Rows of the first layout end where [`EgressOutputs`] begins.
const EGRESS_LAYOUT: u16 = 3;
/// Rows of this layout end after it.
const OUTPUTS_LAYOUT: u16 = 2;
/// The field they lack: an empty list of missing images.
const NONE_MISSING: [u8; 1] = [0];

/// What belongs to no single egress.
#[derive(Serialize, Deserialize)]
struct Head<U> {
    epoch: u64,
    used: U,
}

impl Egresses {
    /// Writes what belongs to no single egress, as [`Egresses::from_rows`] reads it.
    #[must_use]
    pub fn head(&self) -> Vec<u8> {
        write(LAYOUT, &Head { epoch: self.epoch, used: &self.used })
    }

    /// Writes one egress, as [`Egresses::from_rows`] reads it; `None` when there is none.
    #[must_use]
    pub fn row(&self, egress: &EgressId) -> Option<Vec<u8>> {
        self.egresses.get(egress).map(|egress| write(EGRESS_LAYOUT, egress))
    }

    /// Reads a state out of its rows and the latest time something came with. Without a head there
    /// has never been an egress.
    ///
    /// # Errors
    /// [`RestoreError`] says in which way the rows are not a state. Nothing in them is trusted.
    pub fn from_rows<'a>(
        at: LogTime,
        head: Option<&[u8]>,
        rows: impl IntoIterator<Item = &'a [u8]>,
    ) -> Result<Self, RestoreError> {
        let mut egresses = Self { at, ..Self::default() };
        if let Some(head) = head {
            let head: Head<BTreeMap<String, Usage>> = read(head)?;
            (egresses.epoch, egresses.used) = (head.epoch, head.used);
        }
        for row in rows {
            let egress = read_egress(row)?;
            let is_ahead = egress.holder.is_some_and(|holder| holder.epoch > egresses.epoch);
            let is_named_twice = egresses.index.streams.contains_key(&egress.stream);
            if is_ahead || is_named_twice || egress.since.max(egress.created_at) > egresses.at {
                return Err(RestoreError::Malformed);
            }
            egresses.index.file(&egress);
            if egresses.egresses.insert(egress.id.clone(), egress).is_some() {
                return Err(RestoreError::Malformed);
            }
        }
        Ok(egresses)
    }
}

fn write(layout: u16, value: &impl Serialize) -> Vec<u8> {
    bytes(&(layout, value))
}

#[expect(clippy::expect_used, reason = "a replica that cannot write its state must stop")]
fn bytes(value: &impl Serialize) -> Vec<u8> {
    // Every type in a row has a known length and memory grows: there is nothing to fail.
    postcard::to_vec(value).expect("egresses are serialisable")
}

fn read_egress(row: &[u8]) -> Result<Egress, RestoreError> {
    let (found, egress) = split(row)?;
    match found {
        LAYOUT => value(&[egress, &bytes(&EgressOutputs::default()), &NONE_MISSING].concat()),
        OUTPUTS_LAYOUT => value(&[egress, &NONE_MISSING].concat()),
        EGRESS_LAYOUT => value(egress),
        found => Err(RestoreError::Layout { found }),
    }
}

fn read<'a, T: Deserialize<'a>>(row: &'a [u8]) -> Result<T, RestoreError> {
    match split(row)? {
        (LAYOUT, bytes) => value(bytes),
        (found, _) => Err(RestoreError::Layout { found }),
    }
}

/// The number of a row's layout, and what follows.
fn split(row: &[u8]) -> Result<(u16, &[u8]), RestoreError> {
    postcard::take_from_bytes(row).map_err(|_| RestoreError::Malformed)
}

fn value<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, RestoreError> {
    match postcard::take_from_bytes(bytes) {
        Ok((value, [])) => Ok(value),
        Ok(_) | Err(_) => Err(RestoreError::Malformed),
    }
}
