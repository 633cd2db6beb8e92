//! Numbers that get only the codes that they ask for. An opt-out does not expire.

use alloc::{format, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{
    Digest, Kind,
    rows::{self, Number, table},
};

/// Most opt-outs.
pub const OPT_OUTS_MAX: u32 = 5_000_000;

/// By number.
const OPT_OUTS: Table<OptOut> = table(Number::OptOuts);

/// A number that has opted out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OptOut {
    pub number: Digest,
    /// The number, sealed.
    pub sealed: Vec<u8>,
    /// Who said so.
    pub source: Source,
    pub since: LogTime,
}

/// Who opted a number out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// The phone, by STOP. START undoes it.
    Reply,
    /// A back end.
    Backend,
}

/// The opt-out of a number.
#[must_use]
pub fn get(rows: &dyn View, number: Digest) -> Option<OptOut> {
    OPT_OUTS.get(rows, &number.0)
}

/// At most `limit` opt-outs, in the order of their digests.
#[must_use]
pub fn page(rows: &dyn View, after: Option<Digest>, limit: usize) -> Vec<OptOut> {
    let from = after.map(|after| [&after.0[..], &[0]].concat()).unwrap_or_default();
    OPT_OUTS.page(rows, &[], &from, limit)
}

pub(super) fn forbids(rows: &dyn View, kind: Kind, number: Digest) -> bool {
    kind != Kind::Code && get(rows, number).is_some()
}

pub(super) fn add(
    tx: &mut Transaction<'_>,
    number: Digest,
    sealed: Vec<u8>,
    source: Source,
) -> Result<(), NodeError> {
    if get(tx, number).is_some() {
        return Ok(());
    }
    if rows::totals(tx).opt_outs >= OPT_OUTS_MAX {
        let message = format!("there are {OPT_OUTS_MAX} opt-outs already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    OPT_OUTS.put(tx, &number.0, &OptOut { number, sealed, source, since: tx.at });
    rows::update_totals(tx, |totals| totals.opt_outs += 1);
    Ok(())
}

pub(super) fn remove(tx: &mut Transaction<'_>, number: Digest) -> Result<(), NodeError> {
    if get(tx, number).is_none() {
        return Err(NodeError::new(ErrorCode::NotFound, "there is no such opt-out"));
    }
    delete(tx, number);
    Ok(())
}

pub(super) fn on_start(tx: &mut Transaction<'_>, number: Digest) {
    if get(tx, number).is_some_and(|opt_out| opt_out.source == Source::Reply) {
        delete(tx, number);
    }
}

pub(super) fn is_opt_out_row(row: &[u8]) -> bool {
    row.starts_with(&OPT_OUTS.prefix())
}

/// Adds the opt-outs of a `later` backup, and returns how many of them are new.
pub(super) fn repeat(tx: &mut Transaction<'_>, later: &dyn View) -> usize {
    let mut count = 0;
    for OptOut { number, sealed, source, .. } in OPT_OUTS.list(later, &[], usize::MAX) {
        count += usize::from(get(tx, number).is_none() && add(tx, number, sealed, source).is_ok());
    }
    count
}

fn delete(tx: &mut Transaction<'_>, number: Digest) {
    OPT_OUTS.remove(tx, &number.0);
    rows::update_totals(tx, |totals| totals.opt_outs = totals.opt_outs.saturating_sub(1));
}
