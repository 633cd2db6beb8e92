//! The findings that any node can tell from the cluster's state: members, stored objects, the
//! outbox and backups.

use std::{collections::BTreeSet, time::Duration};

use cluster_raft::{Role, Status};
use platform_runtime::conditions::Condition;
use proto::{error::NodeError, id::NodeId};
use state_cluster::backups;

use super::{Hellos, Learners};
use crate::{Admin, health::verdict::Notice, model::locations::KnownLocation, output::listed};

/// For nightly backups, of which one may be late.
const BACKUP_HOURS_MAX: u64 = 36;

const ADDRESS_WRONG: Condition = Condition::new(
    "addressWrong",
    "If this stays, check the node's cluster.address.",
    "/docs/operating/membership.html#move-a-node-or-change-its-ip-address",
);
const VOTERS_FAR: Condition = Condition::new(
    "votersFar",
    "Writes wait for it. Make the far node a learner, unless its vote is needed there.",
    "/docs/operating/cluster.html#if-it-does-not-work",
);
const VOTERS_CHANGING: Condition = Condition::new(
    "votersChanging",
    "The leader finishes it; until then writes need a majority of both.",
    "/docs/operating/membership.html#choose-which-nodes-vote",
);
const VOTE_FREE: Condition = Condition::new(
    "voteFree",
    "A standby must keep up with the log, and reach all running voters within cluster.round_trip_ms.",
    "/docs/operating/membership.html#choose-which-nodes-vote",
);
const VERSIONS_DIFFER: Condition = Condition::new(
    "versionsDiffer",
    "Finish the upgrade, or roll it back.",
    "/docs/operating/upgrade.html#check-which-version-runs",
)
.after(Duration::from_hours(24));
const EVENTS_WAITING: Condition = Condition::new(
    "eventsWaiting",
    "They wait for up to 24 hours, so mend their receiver before then.",
    "/docs/calls/webhooks.html#if-it-does-not-work",
);
const CALLBACK_PAUSED: Condition = Condition::new(
    "callbackPaused",
    "Resume it. Its events are dropped when they get too old.",
    "/docs/chat/callbacks.html#if-it-does-not-work",
);
const STORAGE: Condition = Condition::new(
    "storage",
    "`stoa cluster storage` has the details.",
    "/docs/operating/on-call.html#stored-files-and-backups",
);
const UNCHECKED: Condition = Condition::new(
    "unchecked",
    "If this stays, look for a slow disk or a frozen node.",
    "/docs/operating/on-call.html#faults-of-a-node",
);
const BACKUP_OLD: Condition = Condition::new(
    "backupOld",
    "Run your scheduled `stoa backup` by hand, which says why it fails.",
    "/docs/operating/backup.html#if-it-does-not-work",
);
const BACKUP_STOPPED: Condition = Condition::new(
    "backupStopped",
    "Run its job by hand, which says why it fails. If you have given the location up, run `stoa backup --forget LOCATION`.",
    "/docs/operating/backup.html#list-backups-and-their-locations",
);

impl Admin {
    pub(super) fn notices(
        &self,
        status: &Status,
        hellos: &Hellos,
        storage: &Result<cluster_store::Status, NodeError>,
        learners: &Result<Learners, NodeError>,
        stopped_locations: Result<Option<Vec<String>>, NodeError>,
    ) -> Vec<Notice> {
        let mut notices = Vec::new();
        let mut add = |condition: Condition, texts: Vec<String>| {
            notices.extend(texts.into_iter().map(|text| Notice::new(condition, text)));
        };

        add(ADDRESS_WRONG, self.wrong_addresses(hellos));
        add(VOTERS_FAR, Vec::from_iter(self.far_voter(status)));
        add(VOTERS_CHANGING, Vec::from_iter(change_of_voters(status)));
        add(EVENTS_WAITING, self.waiting_events());
        add(CALLBACK_PAUSED, self.paused_callbacks());
        match stopped_locations {
            // Each location has its own pace.
            Ok(Some(texts)) => add(BACKUP_STOPPED, texts),
            Ok(None) => add(BACKUP_OLD, Vec::from_iter(self.old_backup())),
            Err(error) => add(UNCHECKED, vec![unread("The locations of backups", &error)]),
        }
        match storage {
            Ok(storage) => add(STORAGE, storage_warnings(storage.clone())),
            Err(error) => add(UNCHECKED, vec![unread("The stored objects", error)]),
        }
        match learners {
            Ok(learners) => add(VOTE_FREE, Vec::from_iter(self.free_vote(status, learners))),
            Err(error) => add(UNCHECKED, vec![unread("The standbys", error)]),
        }

        // Every upgrade has this for a while, so it goes by way of the board, which keeps the time.
        VERSIONS_DIFFER.set("", different_versions(hellos));
        notices
    }

    /// Warns from a member's first link at a new address until that is stored. Before then, an
    /// empty node at the new address would not replace it.
    fn wrong_addresses(&self, hellos: &Hellos) -> Vec<String> {
        // In this order, a member that is located in between is in both lists and not in neither.
        let unconfirmed = self.cluster.unconfirmed_addresses();
        let locations = self.cluster.locations();

        // Only a member that answers can be located.
        let unconfirmed = unconfirmed.iter().filter(|(node, _)| hellos.contains_key(node));
        let checking = unconfirmed.map(|(node, address)| {
            format!("Node {} seems to have moved to {address}, which is being checked.", node.0)
        });
        let wrong = locations.iter().filter_map(|(node, location)| location.warning(node.0));
        checking.chain(wrong).collect()
    }

    /// The furthest voter that this one's heartbeats would not reach in time.
    fn far_voter(&self, status: &Status) -> Option<String> {
        let votes = |node: &NodeId| matches!(status.nodes.get(node), Some((_, Role::Voter)));
        if !votes(&status.node) {
            return None;
        }

        let far_voters = self.cluster.far_nodes().into_iter().filter(|(node, _)| votes(node));
        let (node, round_trip) = far_voters.max_by_key(|(_, round_trip)| *round_trip)?;
        Some(format!(
            "The voters {} and {} are {} ms apart, so heartbeats time out and writes may fail.",
            status.node.0,
            node.0,
            round_trip.as_millis()
        ))
    }

    fn free_vote(&self, status: &Status, learners: &Learners) -> Option<String> {
        let voters = status.nodes.values().filter(|(_, role)| *role == Role::Voter).count();
        let is_learner = |node: &NodeId| matches!(status.nodes.get(node), Some((_, Role::Learner)));
        // A standby without a link is a finding of its own, and may be a voter that was replaced.
        let reachable = self.log.reachable();
        let could_vote = |node: &NodeId| is_learner(node) && reachable.contains(node);
        (voters < self.voters_max && learners.standbys.iter().any(could_vote))
            .then(|| "A vote is free, and no standby has taken it yet.".to_owned())
    }

    /// That the archive of events fails, or that webhook events are set aside.
    fn waiting_events(&self) -> Vec<String> {
        let failures = state_machine::outbox::failures(&self.log.state()).into_iter();
        failures.map(|failure| format!("The {failure}.")).collect()
    }

    fn paused_callbacks(&self) -> Vec<String> {
        let state = self.log.state();
        let paused = state.callbacks.all().iter().filter(|subscription| subscription.is_paused);
        paused.map(|it| format!("The after-callback {} is paused.", it.terms.name)).collect()
    }

    /// A sentence for each location whose backups have stopped, or whose last one has failed.
    /// `None`: the cluster knows no location.
    pub(super) async fn stopped_locations(&self) -> Result<Option<Vec<String>>, NodeError> {
        let known = self.known_locations().await?;
        let failed_jobs = self.log.read(backups::failed_jobs).await?;
        if known.is_empty() && failed_jobs.is_empty() {
            return Ok(None);
        }

        let stopped = known.into_iter().filter(|known| known.overdue || known.failed);
        let sentence = |known: KnownLocation| {
            let hours = known.last_backup.age_seconds / 3_600;
            let failure = if known.failed {
                ", and a later one has failed, or a check has found damage"
            } else {
                ""
            };
            format!("The last good backup to {known} was stored {hours} hours ago{failure}.")
        };
        let failures = failed_jobs.iter().map(|name| {
            format!("The backup job for {name} fails, or a check has found damage there.")
        });
        Ok(Some(stopped.map(sentence).chain(failures).collect()))
    }

    /// A cluster that never had a backup is not meant to have any, for all that it knows.
    fn old_backup(&self) -> Option<String> {
        let hours = self.last_backup()?.age_seconds / 3_600;
        (hours >= BACKUP_HOURS_MAX)
            .then(|| format!("The last whole backup was stored {hours} hours ago."))
    }
}

fn unread(what: &str, error: &NodeError) -> String {
    format!("{what} could not be counted: {}.", error.message)
}

fn change_of_voters(status: &Status) -> Option<String> {
    let (from, to) = status.joint.as_ref()?;
    Some(format!("A change of voters from {} to {} is in progress.", listed(from), listed(to)))
}

fn different_versions(hellos: &Hellos) -> Option<String> {
    let programs: BTreeSet<&str> = hellos.values().map(|hello| hello.program.as_str()).collect();
    let programs = Vec::from_iter(programs);
    (programs.len() > 1)
        .then(|| format!("The members have run {} side by side for a day", programs.join(" and ")))
}

/// All that the store warns of, but the three counts that are findings of their own kinds.
fn storage_warnings(mut storage: cluster_store::Status) -> Vec<String> {
    for collection in &mut storage.collections {
        (collection.lost, collection.unavailable, collection.under_replicated) = (0, 0, 0);
    }
    [storage.warnings(), storage.cautions()].concat()
}
