//! What can be wrong with a cluster, how bad it is, and what to do.

use schemars::JsonSchema;
use serde::Serialize;

/// How bad things are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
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

/// One thing that is wrong. Its `kind` and its fields let a page say it in another language.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Trouble {
    NoQuorum { reached: usize, voters: usize },
    NoLeader { node: u16 },
    NotMember { node: u16 },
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
    ObjectsLost { count: u64 },
    ObjectsUnavailable { count: u64 },
    ObjectsLackCopies { count: u64 },
    Configuration { nodes: Vec<u16>, warning: String },
    Notice { warning: String },
}

/// A trouble with its weight and its words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "HealthFinding")]
pub struct Finding {
    /// What it is.
    #[serde(flatten)]
    pub trouble: Trouble,
    /// How bad it is.
    pub severity: Severity,
    /// What it is, in English.
    pub text: String,
    /// What to do, in English.
    pub action: &'static str,
}

impl From<Trouble> for Finding {
    fn from(trouble: Trouble) -> Self {
        Self {
            severity: trouble.severity(),
            text: trouble.words(),
            action: trouble.action(),
            trouble,
        }
    }
}

impl Trouble {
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
            Self::NotMember { node } => format!("Node {node} is not a member of a cluster."),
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
            Self::ObjectsLost { count } => format!("Stored files that are lost: {count}."),
            Self::ObjectsUnavailable { count } => {
                format!("Stored files that are on no node in reach: {count}.")
            }
            Self::ObjectsLackCopies { count } => format!("Stored files that lack a copy: {count}."),
            Self::Configuration { nodes, warning } => {
                let nodes: Vec<String> = nodes.iter().map(u16::to_string).collect();
                format!("Configuration of node {}: {warning}", nodes.join(", "))
            }
            Self::Notice { warning } => warning.clone(),
        }
    }

    const fn action(&self) -> &'static str {
        match self {
            Self::NoQuorum { .. } => "Start the other nodes, or mend the network between them.",
            Self::NoLeader { .. } => {
                "An election takes seconds. If this stays, check the network between the nodes."
            }
            Self::NotMember { .. } => "Add it with `stoa cluster add`, or stop it.",
            Self::Unreachable { .. } => "Look at its log and its network, or start it again.",
            Self::NoSpareVoter => {
                "Stop no other node until the missing ones are back or another has joined."
            }
            Self::Silent { .. } => "It is overloaded or runs an older program. Look at its log.",
            Self::Draining { .. } => "Wait until it has stopped and started again.",
            Self::NotReady { .. } => "If this stays, look at its log.",
            Self::Behind { .. } => "Check its disk, its CPU and its network.",
            Self::MediaLinkDown { .. } => "Let UDP pass between the media ports of the nodes.",
            Self::DataFault { .. } => "The manual's page \"On call\" has the steps.",
            Self::DiskFull { .. } | Self::DiskFilling { .. } => {
                "Free space or enlarge the disk. When disks are full, new messages are refused."
            }
            Self::FilesExhausted { .. } => "Raise the limit, or add a node.",
            Self::CertificateMissing { .. }
            | Self::CertificateExpired { .. }
            | Self::CertificateExpiring { .. } => {
                "Renew its certificate. With tls.domains, the log says why the order fails."
            }
            Self::ObjectsLost { .. } => {
                "`stoa cluster storage` lists them. Restore them from a backup, or delete them."
            }
            Self::ObjectsUnavailable { .. } => "Start the nodes that have them.",
            Self::ObjectsLackCopies { .. } => "Stop or erase no other node until they have it.",
            Self::Configuration { .. } => "Correct it if needed, then reload or restart the node.",
            Self::Notice { .. } => "If this stays, look at `stoa cluster status` and the logs.",
        }
    }
}
