//! The domain of usage. Nodes count in memory and report; what a killed node has not reported is
//! lost, and a repeated report is dropped. So figures err low, and never high.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use proto::{
    error::NodeError,
    id::{ApplicationName, NodeId},
    im::UserId,
    level::Rule,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    Domain, Growth, Table, Transaction, application_limits,
    dates::start_of_day,
    erasure_table,
    usage_table::{self, Amounts, Meter, Period},
};

/// The length of the spans by which nodes report.
pub const MINUTE_MS: u64 = 60_000;
/// How many of a node's reports are recognised. It repeats only its latest, but a copy of an
/// earlier one may still be on its way.
const REMEMBERED_REPORTS_MAX: usize = 16;

/// By node: the ids of its latest reports.
const REPORTS: Table<Vec<u64>> = Table::of::<Usage>(2);
/// By user: the last day of activity.
const ACTIVE_DAYS: Table<u32> = Table::of::<Usage>(3);

/// What a node has counted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// By the minute since 1970, and by application.
    pub minutes: BTreeMap<(u64, Option<ApplicationName>), Amounts>,
    /// Who used chat on which day since 1970.
    pub active_users: BTreeSet<(u32, UserId)>,
}

/// A change of usage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UsageCommand {
    /// Adds what a node has counted.
    Report {
        /// That node.
        node: NodeId,
        /// A random number, which a repetition has again.
        id: u64,
        /// The counts.
        tally: Tally,
    },
    /// Sets the bytes that applications store now.
    Stored(BTreeMap<Option<ApplicationName>, u64>),
}

/// What applications have used.
pub struct Usage;

impl Domain for Usage {
    const TAG: u8 = usage_table::TAG;
    const TRACE_NAME: &'static str = "state::usage::Usage";
    type Command = UsageCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: UsageCommand) -> Result<(), NodeError> {
        match command {
            UsageCommand::Report { node, id, tally } => {
                if remember_report(tx, node, id) {
                    add_tally(tx, tally);
                }
            }
            UsageCommand::Stored(stored) => {
                for (owner, bytes) in stored {
                    record(tx, owner.as_ref(), tx.at, &Amounts::of(Meter::StoredBytes, bytes));
                }
            }
        }
        Ok(())
    }

    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, _: &[u8]) -> Option<Vec<u8>> {
        people.iter().for_each(|user| ACTIVE_DAYS.remove(tx, user.as_str().as_bytes()));
        None
    }
}

impl Growth for UsageCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// Counts for the owner of `name` what another domain's command has used.
pub fn count(tx: &mut Transaction<'_>, name: &str, meter: Meter, amount: u64) {
    if tx.level.has(Rule::Usage) && amount > 0 {
        let owner = tx.state().applications.owner_name(name).cloned();
        record(tx, owner.as_ref(), tx.at, &Amounts::of(meter, amount));
    }
}

/// Returns whether the report is new.
fn remember_report(tx: &mut Transaction<'_>, node: NodeId, id: u64) -> bool {
    let mut ids = REPORTS.get(tx, &node.0.to_be_bytes()).unwrap_or_default();
    if ids.contains(&id) {
        return false;
    }
    ids.insert(0, id);
    ids.truncate(REMEMBERED_REPORTS_MAX);
    REPORTS.put(tx, &node.0.to_be_bytes(), &ids);
    true
}

fn add_tally(tx: &mut Transaction<'_>, tally: Tally) {
    for ((minute, owner), mut amounts) in tally.minutes {
        let bytes = amounts.get(Meter::ViewerBytes);
        if bytes > 0 {
            let of_all_nodes = usage_table::add_to_minute(tx, owner.as_ref(), minute, bytes);
            amounts.record(Meter::ViewerPeakBps, of_all_nodes.saturating_mul(8) / 60);
        }
        // A row of the future would miss later changes of the stored bytes.
        let time = LogTime(minute.saturating_mul(MINUTE_MS)).min(tx.at);
        record(tx, owner.as_ref(), time, &amounts);
    }
    add_active_users(tx, tally.active_users);
}

fn add_active_users(tx: &mut Transaction<'_>, active: BTreeSet<(u32, UserId)>) {
    let mut newcomers: BTreeMap<(Option<ApplicationName>, Period), u64> = BTreeMap::new();
    for (day, user) in active {
        let last_day = ACTIVE_DAYS.get(tx, user.as_str().as_bytes());
        if last_day >= Some(day) || erasure_table::of_user(tx, &user).is_some() {
            continue;
        }
        ACTIVE_DAYS.put(tx, user.as_str().as_bytes(), &day);

        let owner = tx.state().applications.owner_name(user.as_str());
        let counted_in = last_day.map(|last| Period::around(start_of_day(last)));
        for period in Period::around(start_of_day(day)) {
            if counted_in.is_none_or(|periods| !periods.contains(&period)) {
                *newcomers.entry((owner.cloned(), period)).or_default() += 1;
            }
        }
    }

    for ((owner, period), users) in newcomers {
        usage_table::record(tx, owner.as_ref(), period, &Amounts::of(Meter::ActiveUsers, users));
    }
}

fn record(
    tx: &mut Transaction<'_>,
    owner: Option<&ApplicationName>,
    time: LogTime,
    amounts: &Amounts,
) {
    let is_forgotten = |name: &ApplicationName| {
        let application = tx.state().applications.get(name.as_str());
        application.is_none_or(|application| application.administration.state.is_final())
    };
    if owner.is_some_and(is_forgotten) {
        return;
    }

    for period in Period::around(time) {
        usage_table::record(tx, owner, period, amounts);
    }
    if let Some(owner) = owner {
        application_limits::read_meters(tx, owner);
    }
}
