//! What can be wrong with a cluster, how bad it is, and what to do.

use platform_runtime::conditions::Condition;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// How bad things are.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "HealthSeverity")]
pub enum Severity {
    /// Nothing was found.
    Ok,
    /// Users are served, but somebody should look.
    Warning,
    /// Users are not served, or soon will not be.
    Critical,
}

impl Severity {
    /// Its name in JSON and in the metric.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Warning => "warning",
            Self::Critical => "critical",
        }
    }
}

/// One thing that is wrong. Its `kind` and its fields let a page say it in another language.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Trouble {
    NoQuorum { reached: usize, voters: usize },
    NoLeader { node: u16 },
    NotMember { node: u16, is_removed: bool },
    Unreachable { node: u16 },
    NoSpareVoter,
    Silent { node: u16 },
    Draining { node: u16 },
    NotReady { node: u16, reason: String },
    Behind { node: u16, count: u64 },
    MediaLinkDown { node: u16, peer: u16 },
    DataFault { node: u16, fault: String, warning: String, is_critical: bool },
    DiskFull { node: u16, free_bytes: u64 },
    DiskFilling { node: u16, free_bytes: u64 },
    FilesExhausted { node: u16 },
    CertificateMissing { node: u16 },
    CertificateExpired { node: u16 },
    CertificateExpiring { node: u16, hours: u64 },
    ObjectsLost { count: u64, collections: String },
    ObjectsUnavailable { count: u64, collections: String },
    ObjectsLackCopies { count: u64, collections: String },
    Configuration { nodes: Vec<u16>, warning: String },
    Notice { nodes: Vec<u16>, warning: String },
}

/// A finding that brings its own words. It crosses the mesh, so new fields need defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Notice {
    pub name: String,
    pub is_critical: bool,
    pub text: String,
    pub action: String,
    pub manual: String,
}

impl Notice {
    /// The notice of a condition, with the text that says what has happened.
    pub(crate) fn new(condition: Condition, text: String) -> Self {
        Self {
            name: condition.name.to_owned(),
            is_critical: condition.is_critical,
            text,
            action: condition.remedy.to_owned(),
            manual: condition.manual.to_owned(),
        }
    }
}

/// A trouble with its weight and its words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "HealthFinding")]
pub struct Finding {
    /// What it is.
    #[serde(flatten)]
    pub trouble: Trouble,
    /// The label `kind` of the metric `stoa_findings`. It is the `kind`, but tells notices and
    /// faults apart.
    pub name: String,
    /// How bad it is.
    pub severity: Severity,
    /// What it is, in English.
    pub text: String,
    /// What to do, in English.
    pub action: String,
    /// The section of the manual that helps, as a path at any node.
    pub manual: String,
}

impl From<Trouble> for Finding {
    fn from(trouble: Trouble) -> Self {
        Self {
            name: trouble.name().to_owned(),
            severity: trouble.severity(),
            text: trouble.words(),
            action: trouble.action().to_owned(),
            manual: trouble.manual().to_owned(),
            trouble,
        }
    }
}

impl Notice {
    /// The finding of the `nodes` that report it. Without any, it is about the cluster.
    pub(super) fn finding(self, nodes: Vec<u16>) -> Finding {
        let Self { name, is_critical, text, action, manual } = self;
        let warning = match nodes.len() {
            0 => text,
            1 => format!("Node {}: {text}", listed(&nodes)),
            _ => format!("Nodes {}: {text}", listed(&nodes)),
        };
        let severity = if is_critical { Severity::Critical } else { Severity::Warning };
        Finding { name, severity, action, manual, ..Trouble::Notice { nodes, warning }.into() }
    }
}

impl Trouble {
    fn name(&self) -> &str {
        match self {
            Self::NoQuorum { .. } => "noQuorum",
            Self::NoLeader { .. } => "noLeader",
            Self::NotMember { .. } => "notMember",
            Self::Unreachable { .. } => "unreachable",
            Self::NoSpareVoter => "noSpareVoter",
            Self::Silent { .. } => "silent",
            Self::Draining { .. } => "draining",
            Self::NotReady { .. } => "notReady",
            Self::Behind { .. } => "behind",
            Self::MediaLinkDown { .. } => "mediaLinkDown",
            Self::DataFault { fault, .. } => fault,
            Self::DiskFull { .. } => "diskFull",
            Self::DiskFilling { .. } => "diskFilling",
            Self::FilesExhausted { .. } => "filesExhausted",
            Self::CertificateMissing { .. } => "certificateMissing",
            Self::CertificateExpired { .. } => "certificateExpired",
            Self::CertificateExpiring { .. } => "certificateExpiring",
            Self::ObjectsLost { .. } => "objectsLost",
            Self::ObjectsUnavailable { .. } => "objectsUnavailable",
            Self::ObjectsLackCopies { .. } => "objectsLackCopies",
            Self::Configuration { .. } => "configuration",
            Self::Notice { .. } => "notice",
        }
    }

    const fn severity(&self) -> Severity {
        match self {
            Self::NoQuorum { .. }
            | Self::NoLeader { .. }
            | Self::NotMember { .. }
            | Self::DataFault { is_critical: true, .. }
            | Self::DiskFull { .. }
            | Self::CertificateMissing { .. }
            | Self::CertificateExpired { .. }
            | Self::ObjectsLost { .. }
            | Self::ObjectsUnavailable { .. } => Severity::Critical,
            _ => Severity::Warning,
        }
    }

    fn words(&self) -> String {
        match self {
            Self::NoQuorum { reached, voters } => {
                format!("Only {reached} of {voters} voters can be reached: nothing can be saved.")
            }
            Self::NoLeader { node } => {
                format!("Node {node} knows no leader: nothing can be saved there.")
            }
            Self::NotMember { node, is_removed: false } => {
                format!("Node {node} belongs to no cluster yet.")
            }
            Self::NotMember { node, is_removed: true } => {
                format!("Node {node} was removed from this cluster, which goes on without it.")
            }
            Self::Unreachable { node } => format!("Node {node} cannot be reached."),
            Self::NoSpareVoter => "If one more voter stops, nothing can be saved.".to_owned(),
            Self::Silent { node } => format!("Node {node} does not report its health."),
            Self::Draining { node } => format!("Node {node} is stopping, and takes no new calls."),
            Self::NotReady { node, reason } => format!("Node {node} is not ready: {reason}."),
            Self::Behind { node, count } => {
                format!("Node {node} is more than 10 s behind. Changes that it lacks: {count}.")
            }
            Self::MediaLinkDown { node, peer } => {
                format!("Audio and video do not get from node {node} to node {peer}.")
            }
            Self::DataFault { node, warning, .. } => format!("Node {node}: {warning}"),
            Self::DiskFull { node, free_bytes } => {
                format!("The disk of node {node} is nearly full: {} MiB free.", free_bytes >> 20)
            }
            Self::DiskFilling { node, free_bytes } => {
                format!("The disk of node {node} is filling up: {} GiB free.", free_bytes >> 30)
            }
            Self::FilesExhausted { node } => {
                format!("Node {node} is near its limit of open files.")
            }
            Self::CertificateMissing { node } => format!("Node {node} has no certificate yet."),
            Self::CertificateExpired { node } => {
                format!("The certificate of node {node} has expired.")
            }
            Self::CertificateExpiring { node, hours } => {
                format!("The certificate of node {node} expires in {hours} h.")
            }
            Self::ObjectsLost { collections, .. } => {
                format!("Stored objects are lost: {collections}.")
            }
            Self::ObjectsUnavailable { collections, .. } => {
                format!("Stored objects are on no node in reach: {collections}.")
            }
            Self::ObjectsLackCopies { collections, .. } => {
                format!("Stored objects lack a copy: {collections}.")
            }
            Self::Configuration { nodes, warning } => {
                format!("Configuration of node {}: {warning}", listed(nodes))
            }
            Self::Notice { warning, .. } => warning.clone(),
        }
    }

    const fn action(&self) -> &'static str {
        match self {
            Self::NoQuorum { .. } => "Start the other nodes, or mend the network between them.",
            Self::NoLeader { .. } => {
                "An election takes seconds. If this stays, check the network between the nodes."
            }
            Self::NotMember { is_removed: true, .. } => "Stop it.",
            Self::NotMember { .. } => "Add it with `stoa cluster add`, or stop it.",
            Self::Unreachable { .. } => "Look at its log and its network, or start it again.",
            Self::NoSpareVoter => {
                "Stop no other node until the missing ones are back or another has joined."
            }
            Self::Silent { .. } => "It is starting or overloaded. Look at its log.",
            Self::Draining { .. } => "Wait until it has stopped and started again.",
            Self::NotReady { .. } => "If this stays, look at its log.",
            Self::Behind { .. } => "Check its disk, its CPU and its network.",
            Self::MediaLinkDown { .. } => "Let UDP pass between the media ports of the nodes.",
            Self::DataFault { .. } => "The manual's page \"On call\" has the steps.",
            Self::DiskFull { .. } | Self::DiskFilling { .. } => {
                "Free space or enlarge the disk. When disks are full, new messages are refused."
            }
            Self::FilesExhausted { .. } => "Raise the limit, or add a node.",
            Self::CertificateMissing { .. } => {
                "Its name must lead to the node, and port 80 or 443 must be open. `stoa cluster jobs` says why the order fails."
            }
            Self::CertificateExpired { .. } | Self::CertificateExpiring { .. } => {
                "Renew its certificate. If the node orders it, `stoa cluster jobs` says why that fails."
            }
            Self::ObjectsLost { .. } => {
                "`stoa cluster storage` lists them. Restore them from a backup, or delete them."
            }
            Self::ObjectsUnavailable { .. } => "Start the nodes that have them.",
            Self::ObjectsLackCopies { .. } => "Stop or erase no other node until they have it.",
            Self::Configuration { .. } => "Correct it if needed, then reload or restart the node.",
            Self::Notice { .. } => "If this stays, look at the logs.",
        }
    }

    const fn manual(&self) -> &'static str {
        match self {
            Self::NoQuorum { .. } | Self::NoLeader { .. } | Self::NoSpareVoter => {
                "/docs/operating/on-call.html#no-quorum"
            }
            Self::NotMember { .. } => "/docs/operating/cluster.html#if-it-does-not-work",
            Self::Unreachable { .. } | Self::Draining { .. } | Self::NotReady { .. } => {
                "/docs/operating/on-call.html#a-node-stops-or-does-not-start"
            }
            Self::Silent { .. } | Self::Behind { .. } => {
                "/docs/operating/on-call.html#high-cpu-load-or-memory-use"
            }
            Self::MediaLinkDown { .. } => "/docs/operating/relay.html#open-the-ports-between-nodes",
            Self::DataFault { .. } => "/docs/operating/on-call.html#faults-of-a-node",
            Self::DiskFull { .. } | Self::DiskFilling { .. } => {
                "/docs/operating/on-call.html#a-full-disk"
            }
            Self::FilesExhausted { .. } => "/docs/operating/on-call.html#open-files",
            Self::CertificateMissing { .. }
            | Self::CertificateExpired { .. }
            | Self::CertificateExpiring { .. } => "/docs/operating/tls.html#if-it-does-not-work",
            Self::ObjectsLost { .. } => "/docs/operating/storage.html#recover-lost-files",
            Self::ObjectsUnavailable { .. } | Self::ObjectsLackCopies { .. } => {
                "/docs/operating/on-call.html#stored-files-and-backups"
            }
            Self::Configuration { .. } => {
                "/docs/operating/configuration.html#validate-the-configuration"
            }
            Self::Notice { .. } => "/docs/reference/operating.html#health-findings",
        }
    }
}

fn listed(nodes: &[u16]) -> String {
    let nodes: Vec<String> = nodes.iter().map(u16::to_string).collect();
    nodes.join(", ")
}
