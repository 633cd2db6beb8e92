//! The verdict on a cluster, from what one node sees and what the others report to it.

mod finding;
#[cfg(test)]
mod tests;

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::finding::{Finding, Notice, Severity, Trouble};

const DISK_FREE_BYTES_MIN: u64 = 1 << 30;
const DISK_FREE_PERCENT_MIN: u64 = 15;
const OPEN_FILES_PERCENT_MAX: u64 = 80;
const CERTIFICATE_HOURS_MIN: u64 = 7 * 24;

/// What a node says about itself. It crosses the mesh, so new fields need defaults.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Vitals {
    /// It is stopping.
    pub draining: bool,
    /// Why it takes no new sessions.
    pub not_ready: Option<String>,
    /// The last entry that it has applied.
    pub applied: u64,
    /// An entry that it knew to be committed at least ten seconds ago.
    pub committed_earlier: u64,
    /// The disk under its data folder, unless that cannot be measured.
    pub disk: Option<Disk>,
    /// Open files and sockets.
    pub open_files: u64,
    /// Their limit; 0 if it is unknown.
    pub open_files_max: u64,
    /// The state of its certificate for HTTPS.
    pub certificate: Certificate,
    /// The nodes that its media does not reach.
    pub media_links_down: Vec<u16>,
    /// What is wrong with its configuration.
    pub warnings: Vec<String>,
    /// What its parts know to be wrong.
    pub notices: Vec<Notice>,
    /// The open rooms of the cluster.
    pub rooms: u64,
    /// Participants of calls on this node.
    pub participants: u64,
    /// Viewers of streams on this node.
    pub viewers: u64,
}

/// Something that is wrong with a node's data, disk or links. It crosses the mesh, so new fields
/// need defaults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "NodeFault")]
pub struct Fault {
    /// A stable name, such as `disk_hangs`. It is text, so that later programs can add others.
    pub kind: String,
    /// Data is at risk, or users are refused, until somebody acts.
    pub is_critical: bool,
    /// Whole sentences that end with what to do.
    pub text: String,
}

/// A file system.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Disk {
    /// What the node may still write.
    pub free_bytes: u64,
    pub size_bytes: u64,
    /// The free bytes below which it counts as full.
    #[serde(default)]
    pub needed_bytes: u64,
}

/// A node's certificate.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Certificate {
    /// The node serves no TLS.
    #[default]
    Off,
    /// It has none yet.
    Missing,
    /// It expires at this time, in seconds since the Unix epoch.
    Until(u64),
}

/// One member, as the judging node sees it.
#[derive(Clone, Debug)]
pub(crate) struct Member {
    /// Its id.
    pub(crate) node: u16,
    /// It counts towards the majority.
    pub(crate) is_voter: bool,
    /// The judging node has a link to it, or is it.
    pub(crate) is_linked: bool,
    /// `None`: it did not answer.
    pub(crate) vitals: Option<Vitals>,
}

/// The stored objects of one collection that are not as they should be.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Objects {
    /// Its name.
    pub(crate) collection: &'static str,
    /// Those of which no member has a sound copy.
    pub(crate) lost: u64,
    /// Those that are on no member in reach.
    pub(crate) unavailable: u64,
    /// Those with too few copies.
    pub(crate) under_replicated: u64,
}

/// All that the judging node knows.
#[derive(Clone, Debug)]
pub(crate) struct Facts {
    /// Seconds since the Unix epoch.
    pub(crate) now_s: u64,
    /// The judging node.
    pub(crate) node: u16,
    /// It knows a leader that has a majority.
    pub(crate) has_leader: bool,
    /// Most of the other voters refuse its links, because their membership lacks it. A node is not
    /// sent the entry that removes it.
    pub(crate) is_disowned: bool,
    /// The members of its cluster.
    pub(crate) members: Vec<Member>,
    /// What each node has found wrong with its data. One whose disk hangs may report only this.
    pub(crate) faults: Vec<(u16, Fault)>,
    /// The stored objects.
    pub(crate) objects: Vec<Objects>,
    /// What else is wrong with the cluster as a whole.
    pub(crate) notices: Vec<Notice>,
}

/// How a cluster is doing.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "HealthVerdict")]
pub(crate) struct Verdict {
    /// That of the worst finding.
    pub(crate) status: Severity,
    /// One line: the worst finding with what to do, or that all is well.
    pub(crate) summary: String,
    /// The worst first, and causes before their effects.
    pub(crate) findings: Vec<Finding>,
}

impl Facts {
    /// Judges the cluster.
    #[must_use]
    pub(crate) fn verdict(&self) -> Verdict {
        let of_members = self.members.iter().flat_map(|member| self.of_member(member));
        let troubles = (self.of_faults())
            .chain(self.of_leadership())
            .chain(of_members)
            .chain(self.of_spare_voters())
            .chain(self.of_objects());
        let of_parts = self.shared(|vitals| &vitals.notices);
        let of_configurations = self.shared(|vitals| &vitals.warnings);

        let mut findings: Vec<Finding> = (troubles.map(Finding::from))
            .chain(self.notices.iter().map(|notice| notice.clone().finding(Vec::new())))
            .chain(of_parts.map(|(notice, nodes)| notice.finding(nodes)))
            .chain(
                of_configurations
                    .map(|(warning, nodes)| Trouble::Configuration { nodes, warning }.into()),
            )
            .collect();
        if let Some(removed @ Trouble::NotMember { is_removed: true, .. }) = self.of_leadership() {
            // All else that it sees follows from that, and is not true of the cluster.
            findings = vec![removed.into()];
        }
        findings.sort_by_key(|finding| Reverse(finding.severity));
        let (status, summary) = match findings.first() {
            Some(worst) => (worst.severity, format!("{} {}", worst.text, worst.action)),
            None => (Severity::Ok, "All is well.".to_owned()),
        };
        Verdict { status, summary, findings }
    }

    /// The number of voters in reach, and of all.
    fn voters(&self) -> (usize, usize) {
        let voters = self.members.iter().filter(|member| member.is_voter);
        (voters.clone().filter(|voter| voter.is_linked).count(), voters.count())
    }

    fn of_faults(&self) -> impl Iterator<Item = Trouble> {
        self.faults.iter().cloned().map(|(node, Fault { kind, is_critical, text })| {
            Trouble::DataFault { node, fault: kind, warning: text, is_critical }
        })
    }

    fn of_leadership(&self) -> Option<Trouble> {
        let (reached, voters) = self.voters();
        let is_listed = self.members.iter().any(|member| member.node == self.node);
        if !is_listed || (self.is_disowned && !self.has_leader) {
            Some(Trouble::NotMember { node: self.node, is_removed: !self.members.is_empty() })
        } else if self.has_leader {
            None
        } else if reached * 2 <= voters {
            Some(Trouble::NoQuorum { reached, voters })
        } else {
            Some(Trouble::NoLeader { node: self.node })
        }
    }

    fn of_spare_voters(&self) -> Option<Trouble> {
        let (reached, voters) = self.voters();
        // Nobody expects a single node to survive its own failure, but some expect it of two.
        let is_last = voters > 1 && reached.saturating_sub(1) * 2 <= voters;
        (self.has_leader && is_last).then_some(Trouble::NoSpareVoter)
    }

    fn of_member(&self, member: &Member) -> Vec<Trouble> {
        let node = member.node;
        let Some(vitals) = &member.vitals else {
            let trouble = if member.is_linked {
                Trouble::Silent { node }
            } else {
                Trouble::Unreachable { node }
            };
            return vec![trouble];
        };

        let is_running = |peer: &&u16| self.reports().any(|(other, _)| other == **peer);
        let links = vitals.media_links_down.iter().filter(is_running);

        (self.of_readiness(node, vitals).into_iter())
            .chain(links.map(|peer| Trouble::MediaLinkDown { node, peer: *peer }))
            .chain(vitals.of_machine(node, self.now_s))
            .collect()
    }

    fn of_readiness(&self, node: u16, vitals: &Vitals) -> Option<Trouble> {
        if vitals.draining {
            return Some(Trouble::Draining { node });
        }
        if let Some(reason) = &vitals.not_ready {
            let reason = reason.trim_end_matches('.').to_owned();
            return Some(Trouble::NotReady { node, reason });
        }

        // Under load every node lacks the newest entries, so only old ones count.
        let overdue = self.reports().map(|(_, other)| other.committed_earlier).max()?;
        let count = overdue.saturating_sub(vitals.applied);
        (count > 0).then_some(Trouble::Behind { node, count })
    }

    fn of_objects(&self) -> impl Iterator<Item = Trouble> {
        let lost = self.count(|objects| objects.lost);
        let unavailable = self.count(|objects| objects.unavailable);
        let lacking = self.count(|objects| objects.under_replicated);
        let troubles = [
            lost.map(|(count, collections)| Trouble::ObjectsLost { count, collections }),
            unavailable
                .map(|(count, collections)| Trouble::ObjectsUnavailable { count, collections }),
            lacking.map(|(count, collections)| Trouble::ObjectsLackCopies { count, collections }),
        ];
        troubles.into_iter().flatten()
    }

    /// The sum of some objects, and words such as "2 in files, 1 in library". `None` for none.
    fn count(&self, of: fn(&Objects) -> u64) -> Option<(u64, String)> {
        let affected = self.objects.iter().filter(|objects| of(objects) > 0);
        let words: Vec<String> =
            affected.map(|objects| format!("{} in {}", of(objects), objects.collection)).collect();
        (!words.is_empty()).then(|| (self.objects.iter().map(of).sum(), words.join(", ")))
    }

    /// Each item of the members' lists once, with the nodes that have it.
    fn shared<T: Clone + Ord>(
        &self,
        list: fn(&Vitals) -> &Vec<T>,
    ) -> impl Iterator<Item = (T, Vec<u16>)> {
        let mut sources = BTreeMap::<T, BTreeSet<u16>>::new();
        for (node, vitals) in self.reports() {
            for item in list(vitals) {
                sources.entry(item.clone()).or_default().insert(node);
            }
        }
        sources.into_iter().map(|(item, nodes)| (item, nodes.into_iter().collect()))
    }

    /// The vitals of the members that answered.
    pub(crate) fn reports(&self) -> impl Iterator<Item = (u16, &Vitals)> {
        self.members.iter().filter_map(|member| Some((member.node, member.vitals.as_ref()?)))
    }
}

impl Vitals {
    /// The findings of a process that is no member and judges only itself: an edge.
    #[must_use]
    pub fn findings(&self, now_s: u64) -> Vec<Finding> {
        let of_parts = self.notices.iter().map(|notice| notice.clone().finding(Vec::new()));
        self.of_machine(0, now_s).map(Finding::from).chain(of_parts).collect()
    }

    fn of_machine(&self, node: u16, now_s: u64) -> impl Iterator<Item = Trouble> {
        let is_near_limit = self.open_files_max > 0
            && self.open_files.saturating_mul(100) / self.open_files_max > OPEN_FILES_PERCENT_MAX;
        let troubles = [
            self.disk.and_then(|disk| of_disk(node, disk)),
            is_near_limit.then_some(Trouble::FilesExhausted { node }),
            of_certificate(node, self.certificate, now_s),
        ];
        troubles.into_iter().flatten()
    }
}

/// How many findings there are of each name and severity.
pub type FindingCounts = BTreeMap<(String, Severity), u64>;

/// Counts findings for the metric.
#[must_use]
pub fn count_findings(findings: &[Finding]) -> FindingCounts {
    let mut counts = FindingCounts::new();
    for finding in findings {
        *counts.entry((finding.name.clone(), finding.severity)).or_default() += 1;
    }
    counts
}

fn of_certificate(node: u16, certificate: Certificate, now_s: u64) -> Option<Trouble> {
    match certificate {
        Certificate::Off => None,
        Certificate::Missing => Some(Trouble::CertificateMissing { node }),
        Certificate::Until(end_s) if end_s <= now_s => Some(Trouble::CertificateExpired { node }),
        Certificate::Until(end_s) => {
            let hours = (end_s - now_s) / 3_600;
            (hours < CERTIFICATE_HOURS_MIN).then_some(Trouble::CertificateExpiring { node, hours })
        }
    }
}

fn of_disk(node: u16, Disk { free_bytes, size_bytes, needed_bytes }: Disk) -> Option<Trouble> {
    if free_bytes < DISK_FREE_BYTES_MIN {
        return Some(Trouble::DiskFull { node, free_bytes });
    }

    // With many rows, new data is refused long before the share is reached.
    let is_filling = free_bytes < size_bytes / 100 * DISK_FREE_PERCENT_MIN
        || free_bytes < needed_bytes.saturating_add(needed_bytes / 2);
    is_filling.then_some(Trouble::DiskFilling { node, free_bytes })
}
