//! The folders that cases begin from, made by real use.
#![expect(deprecated, reason = "age prefers post-quantum keys, and backups have X25519 keys")]

use std::{
    fs,
    path::{Path, PathBuf},
};

use age::{secrecy::ExposeSecret, x25519::Identity};
use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use reqwest::Method;
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::Command;

use super::{
    content::Content,
    process::{Process, until},
};

const BACKUP_KEY_FILE: &str = "backup.key";

/// The nodes of one cluster, with copies of their folders.
pub(super) struct Deployment {
    /// Of three, the last has joined by a snapshot.
    pub(super) nodes: Vec<Process>,
    pub(super) content: Content,
    pub(super) plain_backups: PathBuf,
    pub(super) encrypted_backups: PathBuf,
}

/// All that a case needs.
pub(super) struct Stage {
    pub(super) single: Deployment,
    pub(super) cluster: Deployment,
    /// A node without data, to join or to restore into.
    pub(super) spare: Process,
    /// The last field, so that the processes are killed before their folders go.
    dir: TempDir,
}

/// The copies of a folder.
pub(super) struct Copies {
    /// As every case begins.
    pub(super) newest: PathBuf,
    /// From before the last writes.
    pub(super) older: PathBuf,
    /// The same folder of another cluster.
    pub(super) foreign: PathBuf,
}

impl Stage {
    pub(super) async fn make(program: &Path) -> Result<Self> {
        let dir = tempfile::tempdir()?;
        // One key for all clusters, so that another's file is not refused for its key alone.
        let key = Identity::generate();
        fs::write(dir.path().join(BACKUP_KEY_FILE), key.to_string().expose_secret())?;
        let public_key = key.to_public().to_string();

        let make =
            async |name, size| Deployment::make(program, dir.path(), name, size, &public_key).await;
        let made = try_join_all([make("single", 1), make("cluster", 3), make("other", 3)]).await?;
        let mut made = made.into_iter();
        let (Some(single), Some(cluster)) = (made.next(), made.next()) else {
            anyhow::bail!("no nodes")
        };
        Ok(Self { single, cluster, spare: Process::new(program, dir.path(), "spare")?, dir })
    }

    /// The file that opens the encrypted backups.
    pub(super) fn backup_key(&self) -> PathBuf {
        self.dir.path().join(BACKUP_KEY_FILE)
    }

    pub(super) async fn kill_all(&mut self) {
        let nodes = self.single.nodes.iter_mut().chain(&mut self.cluster.nodes);
        for node in nodes.chain([&mut self.spare]) {
            node.kill().await;
        }
    }
}

impl Copies {
    /// Of a data or backup folder of the stage, whose name ends as that of its twin does.
    pub(super) fn of(folder: &Path) -> Self {
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let twin = format!("other-{}", name.rsplit('-').next().unwrap_or_default());
        Self {
            newest: folder.with_extension("newest"),
            older: folder.with_extension("older"),
            foreign: folder.with_file_name(twin).with_extension("newest"),
        }
    }
}

impl Deployment {
    async fn make(
        program: &Path,
        dir: &Path,
        name: &str,
        size: usize,
        public_key: &str,
    ) -> Result<Self> {
        let nodes = (0..size).map(|place| Process::new(program, dir, &format!("{name}-{place}")));
        let mut this = Self {
            nodes: nodes.collect::<Result<_>>()?,
            content: Content::default(),
            plain_backups: dir.join(format!("{name}-backups")),
            encrypted_backups: dir.join(format!("{name}-encrypted")),
        };

        this.found(name).await?;
        this.write_and_copy(&format!("{name}b"), public_key, "older").await?;
        this.start().await?;
        this.first()?.expect(&["cluster", "compact"]).await?;
        this.write_and_copy(&format!("{name}c"), public_key, "newest").await?;
        Ok(this)
    }

    /// Starts the first node, and has the others join it: the last after its log was purged.
    async fn found(&mut self, name: &str) -> Result<()> {
        let Some((first, others)) = self.nodes.split_first_mut() else { return Ok(()) };
        first.start(&[])?;
        first.expect_ready().await?;
        self.content.add(first, &format!("{name}a")).await?;
        self.content.add_video(first, name).await?;

        if let [follower, joiner] = others {
            follower.start(&first.invitation().await?)?;
            follower.expect_ready().await?;
            first.expect(&["cluster", "compact"]).await?;
            joiner.start(&first.invitation().await?)?;
            joiner.expect_ready().await?;
        } else {
            first.expect(&["cluster", "compact"]).await?;
        }
        self.until_settled().await
    }

    /// Waits until all nodes vote, and every file has its copies.
    async fn until_settled(&self) -> Result<()> {
        let first = self.first()?;
        until("the cluster has settled", async || {
            let (_, status) = first.ask(Method::GET, "/v1/nodes", None).await?;
            let nodes = status.get("nodes").and_then(Value::as_array).into_iter().flatten();
            let voters = nodes.filter(|node| node.get("role").is_some_and(|role| role == "voter"));
            let (_, health) = first.ask(Method::GET, "/v1/health", None).await?;
            Ok(voters.count() == self.nodes.len() && !health.to_string().contains("\"objects"))
        })
        .await
    }

    async fn write_and_copy(&mut self, word: &str, public_key: &str, copy: &str) -> Result<()> {
        let Self { nodes, content, plain_backups, encrypted_backups } = self;
        let Some(first) = nodes.first() else { return Ok(()) };
        content.add(first, word).await?;
        let encrypt = ["--encrypt-to", public_key];
        for (backups, flags) in [(plain_backups, &[][..]), (encrypted_backups, &encrypt)] {
            first
                .expect(&[&["backup", "--to", &backups.to_string_lossy()], flags].concat())
                .await?;
            copy_folder(backups, &backups.with_extension(copy)).await?;
        }

        self.until_settled().await?;
        for node in &self.nodes {
            self.content.check(node).await?;
        }
        try_join_all(self.nodes.iter_mut().map(Process::stop)).await?;
        for node in &self.nodes {
            copy_folder(&node.data, &node.data.with_extension(copy)).await?;
        }
        Ok(())
    }

    /// Puts the newest copies back. No node may run.
    pub(super) async fn reset(&self) -> Result<()> {
        for node in &self.nodes {
            copy_folder(&Copies::of(&node.data).newest, &node.data).await?;
        }
        Ok(())
    }

    pub(super) async fn start(&mut self) -> Result<()> {
        self.nodes.iter_mut().try_for_each(|node| node.start(&[]))?;
        try_join_all(self.nodes.iter_mut().map(Process::expect_ready)).await.map(drop)
    }

    pub(super) fn first(&self) -> Result<&Process> {
        self.nodes.first().ok_or_else(|| anyhow::anyhow!("no nodes"))
    }
}

pub(super) fn remove_folder(folder: &Path) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    Ok(())
}

/// A log's segment is mostly empty, and `cp` leaves that out.
pub(super) async fn copy_folder(from: &Path, to: &Path) -> Result<()> {
    remove_folder(to)?;
    let copied = Command::new("cp").args(["-a", "--sparse=always"]).arg(from).arg(to).status();
    ensure!(copied.await?.success(), "{} was not copied", from.display());
    Ok(())
}
