//! Operator commands for running or stopped nodes: `stoa backup`, `stoa restore` and `stoa
//! cluster`.

use std::{
    net::{Ipv4Addr, SocketAddr},
    num::NonZeroUsize,
    path::PathBuf,
};

use anyhow::Context as _;
use clap::{Args, Subcommand};
use cluster_admin::{
    AddNodeRequest, Client,
    backup::{self, Encoder, Identities, Restoration},
    commands, say,
};
use cluster_http::Clock;
use proto::id::NodeId;

use crate::{
    clock::log_time,
    config::{Config, Flags},
    log,
};

/// A running node, and the key to it.
#[derive(Clone, Debug, Args)]
pub(crate) struct Target {
    /// The node's HTTP address [default: the configured address and port of this machine].
    #[arg(long, env = "STOA_URL")]
    url: Option<String>,
    /// Configuration file with the API keys.
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
    /// Use the development key.
    #[arg(long)]
    dev: bool,
}

/// `stoa backup`.
#[derive(Debug, Args)]
pub(crate) struct Backup {
    #[command(flatten)]
    target: Target,
    /// Write only the database, without the stored files, to this new file.
    #[arg(required_unless_present_any = ["to", "check", "list", "forget"], conflicts_with_all = ["to", "check"])]
    file: Option<PathBuf>,
    /// Back up the database and the stored files into this folder, or to `s3://BUCKET/PREFIX` in
    /// the store of the `AWS_` variables. Only what that location lacks is copied.
    #[arg(long, value_name = "LOCATION", conflicts_with = "check")]
    to: Option<PathBuf>,
    #[command(flatten)]
    keep: Keep,
    /// Let `--keep` also delete the backups of other clusters, such as the cluster that this
    /// cluster was restored from.
    #[arg(long, requires = "Keep", conflicts_with_all = ["file", "check"])]
    prune_other_clusters: bool,
    /// Start over in a location that has had backups and is empty now. Without it, such a location
    /// is taken for a volume that is not mounted, and refused.
    #[arg(long, requires = "to", conflicts_with_all = ["file", "check"])]
    new_location: bool,
    /// Leave out the recordings in the bucket of `live.store`.
    #[arg(long, requires = "to", conflicts_with_all = ["file", "check"])]
    skip_uploaded: bool,
    /// Leave out the media in those folders of that bucket that no egress is known to have used,
    /// because it is another program's. Without `live.store.folder`, such media fails the backup.
    #[arg(long, requires = "to", conflicts_with_all = ["file", "check"])]
    skip_other_folders: bool,
    /// Go on if no leader confirms that the node has every write. The backup is then marked, and
    /// no older backup is deleted.
    #[arg(long, conflicts_with = "check")]
    without_leader: bool,
    /// Compress the database and the files with zstd.
    #[arg(long, conflicts_with = "check")]
    compress: bool,
    /// Compress the backup, and encrypt it to this public key of age. Repeat it for several keys.
    #[arg(long, value_name = "KEY", conflicts_with = "check")]
    encrypt_to: Vec<String>,
    /// Read a backup, and tell which cluster it is from and whether it is complete. This needs no
    /// node, but damage is reported to the node's health if the node answers.
    #[arg(long, value_name = "BACKUP")]
    check: Option<PathBuf>,
    /// Also decrypt the backup that is checked, with the secret keys of age in this file.
    #[arg(long, value_name = "FILE", requires = "check", conflicts_with_all = ["file", "to"])]
    identity: Vec<PathBuf>,
    /// List the backups in this location, which needs no node. Without a location, list those that
    /// the cluster remembers.
    #[arg(long, value_name = "LOCATION", num_args = 0..=1, conflicts_with_all = NOT_FOR_LOCATIONS)]
    list: Option<Option<PathBuf>>,
    /// Expect no more backups in this location. The backups that it has stay.
    #[arg(long, value_name = "LOCATION", conflicts_with = "list", conflicts_with_all = NOT_FOR_LOCATIONS)]
    forget: Option<PathBuf>,
    /// Forget the location only on this host, as `--list` shows it.
    #[arg(long, requires = "forget", conflicts_with_all = ["file", "to", "check", "list"])]
    host: Option<String>,
}

/// Which backups stay.
#[derive(Debug, Args)]
#[group(requires = "to", conflicts_with_all = ["file", "check"])]
struct Keep {
    /// After a complete backup, keep this cluster's newest N complete backups, and delete those
    /// that no `--keep` flag wants.
    #[arg(long = "keep", value_name = "N")]
    last: Option<NonZeroUsize>,
    /// Keep the newest of each of N days.
    #[arg(long = "keep-daily", value_name = "N")]
    daily: Option<NonZeroUsize>,
    /// Likewise of N weeks.
    #[arg(long = "keep-weekly", value_name = "N")]
    weekly: Option<NonZeroUsize>,
    /// Likewise of N months.
    #[arg(long = "keep-monthly", value_name = "N")]
    monthly: Option<NonZeroUsize>,
}

/// The arguments that make or check a backup.
const NOT_FOR_LOCATIONS: [&str; 12] = [
    "file",
    "to",
    "Keep",
    "prune_other_clusters",
    "new_location",
    "skip_uploaded",
    "skip_other_folders",
    "without_leader",
    "compress",
    "encrypt_to",
    "check",
    "identity",
];

/// `stoa restore`.
#[derive(Debug, Args)]
pub(crate) struct Restore {
    /// A folder or `s3://BUCKET/PREFIX` for its newest backup, or a file with only the database.
    file: PathBuf,
    /// A file with the secret keys of age that open an encrypted backup.
    #[arg(long, value_name = "FILE")]
    identity: Vec<PathBuf>,
    /// Restore although the backup is incomplete. The files that it lacks are lost then.
    #[arg(long)]
    force: bool,
    /// Mark the data as a test. Its nodes then send no notification, message, webhook, stream or
    /// call, and change nothing in buckets. Only another restore ends that. A configuration with
    /// `egress.push_to_targets = false` implies it.
    #[arg(long)]
    trial: bool,
    /// Restore for real, although the configuration has `egress.push_to_targets = false`.
    #[arg(long, conflicts_with = "trial")]
    no_trial: bool,
    /// Data directory of the new node; it must have no state.
    #[arg(long)]
    data: Option<PathBuf>,
    /// Configuration file of the new node.
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
    /// Use the development key.
    #[arg(long)]
    dev: bool,
}

/// `stoa cluster`.
#[derive(Debug, Subcommand)]
pub(crate) enum Cluster {
    /// Make, list or revoke the tokens with which new nodes join.
    Token {
        #[command(flatten)]
        command: cluster_admin::join::TokenCommand,
        #[command(flatten)]
        target: Target,
    },
    /// Make the cluster's authority and a certificate for each node, or certificates for further
    /// nodes.
    Init {
        /// Folder of the authority; `node-N` in it is what node N needs.
        #[arg(long, default_value = "stoa-certificates")]
        out: PathBuf,
        /// Ids of the nodes.
        #[arg(long, value_delimiter = ',', default_value = "1,2,3")]
        nodes: Vec<u16>,
    },
    /// Show the nodes, the leader, the feature level and what is wrong. Exits with 3 if a finding
    /// is critical, such as a lost quorum, and with 1 if the node cannot be asked.
    Status {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        options: cluster_admin::StatusCommand,
    },
    /// Make a node that was started with `cluster.join` part of the cluster; returns when it has
    /// caught up. A node that is part of it already gets the new addresses, and a vote unless
    /// it is to have none.
    Add {
        #[command(flatten)]
        target: Target,
        /// The node's id.
        #[arg(long)]
        node: u16,
        /// Where other nodes reach it, `host:port` (UDP).
        #[arg(long)]
        address: String,
        /// Where clients are sent.
        #[arg(long, default_value = "")]
        http: String,
        /// Let the node follow the log without a vote.
        #[arg(long)]
        learner: bool,
    },
    /// Take a node out, after the others have copied its files. Its id is not to be used again.
    Remove {
        #[command(flatten)]
        target: Target,
        /// The node's id.
        #[arg(long)]
        node: u16,
        /// Do not wait for the copies. What only this node has is lost.
        #[arg(long)]
        force: bool,
    },
    /// Show the stored files, assets and recordings: their copies, and those that are lost.
    Storage(Target),
    /// Have every node read all of its files now, and repair damaged files.
    Scrub(Target),
    /// Have the nodes, one by one, rid their files of what was deleted, and give the space back.
    Compact(Target),
    /// Let this cluster delete in the buckets and folders that are marked as those of another
    /// cluster.
    ///
    /// Run it after a restore, once the cluster that was backed up is gone for good, and after you
    /// have moved a single node's data to another disk or machine.
    TakeOver(Target),
    /// Set the cluster's time back to the clock, after a wrong clock has taken it ahead.
    ///
    /// Correct the clock first. What was dated or scheduled meanwhile keeps its date.
    ResetTime(Target),
    /// Give the cluster a new seed, which ends the tokens and links that it has signed.
    ///
    /// Logins stay, and so do the links that applications' keys have asked for.
    RotateSeed {
        #[command(flatten)]
        target: Target,
        /// If no API key opens the cluster's master key any more: make a new one. All stored keys
        /// and webhook URLs are lost, and so are assets that are encrypted without
        /// `library.secret`.
        #[arg(long)]
        discard_keys: bool,
    },
    /// Have the node at `--url` hand its leadership to another node.
    Drain(Target),
    /// Restart the nodes one by one into the program on their disks, the leader last.
    Upgrade {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        options: cluster_admin::Upgrade,
    },
    /// Restart all nodes one by one, the leader last, as after a change of settings.
    Restart {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        options: cluster_admin::Upgrade,
    },
    /// Show the jobs and the nodes that run them.
    Jobs(Target),
    /// Hold or raise the feature level. After a raise, older programs no longer run.
    #[command(subcommand)]
    Level(Level),
}

/// `stoa cluster level`.
#[derive(Debug, Subcommand)]
pub(crate) enum Level {
    /// Keep the level, so that the previous program can come back.
    Hold {
        #[command(flatten)]
        target: Target,
        /// Write the hold into this data directory instead of asking a node; for use before an
        /// upgrade.
        #[arg(long)]
        data: Option<PathBuf>,
    },
    /// Remove the holds of all reachable nodes.
    Release {
        #[command(flatten)]
        target: Target,
        /// Remove the hold from this data directory instead of asking a node; for a node that does
        /// not start because of it.
        #[arg(long)]
        data: Option<PathBuf>,
    },
    /// Raise the level now, if every node knows the next and none holds it.
    Raise(Target),
}

impl Backup {
    /// Writes a backup of a running cluster, checks one, or lists or forgets locations.
    ///
    /// # Errors
    /// The node does not answer or refuses, the disk fails, or the backup is not whole.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        if let Some(path) = &self.check {
            let identities = Identities::read(&self.identity)?;
            return backup::check(path, &identities, self.target.client()).await;
        }
        if let Some(Some(location)) = &self.list {
            return backup::list_backups(location).await;
        }

        let client = self.target.client()?;
        if self.list.is_some() {
            return backup::list_locations(&client).await;
        }
        if let Some(location) = &self.forget {
            return backup::forget(&client, location, self.host.as_deref()).await;
        }

        let options = backup::Options {
            encoder: Encoder::new(self.compress, &self.encrypt_to)?,
            without_leader: self.without_leader,
            retention: self.keep.retention(self.prune_other_clusters),
            skips_uploaded: self.skip_uploaded,
            skips_other_folders: self.skip_other_folders,
            is_new_location: self.new_location,
        };
        match (&self.to, &self.file) {
            (Some(location), _) => backup::write_to(&client, location, &options).await,
            (None, Some(folder)) if folder.is_dir() => {
                anyhow::bail!("{} is a folder: name it with --to", folder.display())
            }
            (None, Some(file)) => backup::write_file(&client, file, &options).await,
            (None, None) => anyhow::bail!("name a folder with --to"),
        }
    }
}

impl Keep {
    /// `None`: all stay.
    fn retention(&self, prunes_other_clusters: bool) -> Option<backup::Retention> {
        let counts = [self.last, self.daily, self.weekly, self.monthly];
        let [last, daily, weekly, monthly] = counts.map(|count| count.map_or(0, NonZeroUsize::get));
        let retention = backup::Retention { last, daily, weekly, monthly, prunes_other_clusters };
        counts.iter().any(Option::is_some).then_some(retention)
    }
}

impl Restore {
    /// Makes a data directory from a backup.
    ///
    /// # Errors
    /// The directory has state, or the backup is damaged.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let flags = Flags { dev: self.dev, data: self.data.clone(), ..Flags::default() };
        let config = Config::for_node(self.config.as_deref(), flags)?;
        // Whoever turns off the pushes to targets is testing a backup, so the rest stays in too.
        let implies_trial = !config.egress.push_to_targets && !self.trial && !self.no_trial;
        if implies_trial {
            say(
                "egress.push_to_targets is false, which implies --trial; a real restore needs --no-trial",
            )?;
        }

        let key_files = config.key_files();
        let restoration = Restoration {
            domains: state_registry::DOMAINS,
            data: config.data.clone(),
            log: log::directory(&config.data),
            node: config.cluster.node.map(NodeId),
            member: log::member(&config),
            store: config.store_settings()?,
            recordings_bucket: config.recordings_bucket()?,
            identities: Identities::read(&self.identity)?,
            is_locked_out: Box::new(move |state| key_files.are_locked_out_of(state)),
            is_forced: self.force,
            is_trial: self.trial || implies_trial,
        };
        backup::restore(&self.file, restoration).await?;
        if config.cluster.only_joins() {
            say(
                "warning: the restored node founds a cluster and joins none: before you start it, remove cluster.peers, cluster.join and the token from its configuration",
            )?;
        }
        Ok(())
    }
}

impl Cluster {
    /// Does what was asked.
    ///
    /// # Errors
    /// The node does not answer or refuses, or certificates cannot be written.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        match self {
            Self::Token { command, target } => command.run(&target.client()?).await,
            Self::Init { out, nodes } => commands::init(out, nodes),
            Self::Status { target, options } => options.run(&target.client()?).await,
            Self::Add { target, node, address, http, learner } => {
                let (address, http) = (address.clone(), http.clone());
                let newcomer = AddNodeRequest { node: *node, address, http, learner: *learner };
                commands::add(&target.client()?, &newcomer).await
            }
            Self::Remove { target, node, force } => {
                commands::remove(&target.client()?, *node, *force).await
            }
            Self::Storage(target) => commands::storage::storage(&target.client()?).await,
            Self::Scrub(target) => cluster_admin::scrub(&target.client()?).await,
            Self::Compact(target) => cluster_admin::compact(&target.client()?).await,
            Self::TakeOver(target) => commands::storage::take_over(&target.client()?).await,
            Self::ResetTime(target) => cluster_admin::reset_time(&target.client()?).await,
            Self::RotateSeed { target, discard_keys } => {
                crate::customers::rotate_seed(target, *discard_keys).await
            }
            Self::Drain(target) => commands::drain(&target.client()?).await,
            Self::Upgrade { target, options } => options.run(&target.client()?).await,
            Self::Restart { target, options } => options.restart_all(&target.client()?).await,
            Self::Jobs(target) => commands::jobs(&target.client()?).await,
            Self::Level(Level::Hold { data: Some(data), .. }) => set_hold(data, true),
            Self::Level(Level::Release { data: Some(data), .. }) => set_hold(data, false),
            Self::Level(Level::Hold { target, .. }) => {
                commands::level(&target.client()?, "hold").await
            }
            Self::Level(Level::Release { target, .. }) => {
                commands::level(&target.client()?, "release").await
            }
            Self::Level(Level::Raise(target)) => commands::level(&target.client()?, "raise").await,
        }
    }
}

/// Writes or removes the hold in a node's data directory.
fn set_hold(data: &std::path::Path, is_held: bool) -> anyhow::Result<()> {
    let dir = log::directory(data);
    cluster_raft::set_hold(&dir, is_held)
        .with_context(|| format!("writing to the node's data in {}", dir.display()))?;
    let holds = if is_held { "holds" } else { "no longer holds" };
    say(&format!("the node in {} {holds} the level", data.display()))
}

impl Target {
    pub(crate) fn client(&self) -> anyhow::Result<Client> {
        let config = Config::for_command(self.config.as_deref(), self.dev)?;
        // A variable that a template left empty names no node.
        let url = self.url.clone().filter(|url| !url.is_empty());
        let url = url.unwrap_or_else(|| reached_here(config.http()).to_string());
        Ok(Client { url, keys: config.key_settings().keys(), clock: Clock::new(log_time) })
    }
}

/// Where this machine reaches what listens on an address.
pub(crate) fn reached_here(listens: SocketAddr) -> SocketAddr {
    let ip = if listens.ip().is_unspecified() { Ipv4Addr::LOCALHOST.into() } else { listens.ip() };
    SocketAddr::new(ip, listens.port())
}

#[cfg(test)]
mod tests {
    use super::reached_here;

    #[test]
    fn a_node_that_listens_on_one_address_is_asked_there() {
        for (listens, asked) in [
            ("0.0.0.0:7880", "127.0.0.1:7880"),
            ("[::]:7880", "127.0.0.1:7880"),
            ("192.0.2.11:7880", "192.0.2.11:7880"),
        ] {
            assert_eq!(reached_here(listens.parse().unwrap()), asked.parse().unwrap());
        }
    }
}
