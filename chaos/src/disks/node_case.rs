//! A case in which a file of a node is damaged, while the node runs or before it starts.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use reqwest::Method;

use super::{
    Ending, Owner,
    content::Content,
    damage::{Damage, DamagedFile, names_a_remedy},
    process::Process,
    stage::{Deployment, Stage, remove_folder},
};
use crate::rng::Rng;

/// A node may stop to mend itself, but not again and again.
const RESTARTS_MAX: usize = 2;
/// By then a log at rest has noted how far it is committed.
const COMMIT_NOTED_AFTER: Duration = Duration::from_millis(1_500);

/// Files that have no checksum, since no answer to a user and no recovery depends on them.
const UNCHECKED_KINDS: [&str; 3] = [
    // Only a node that has not joined yet reads it.
    "cluster/identity/attempt",
    // The console's charts of the last day.
    "figures.jsonl",
    // It only tells a copied data folder from the original.
    "machine",
];

/// The node with the damage, and what surrounds it.
struct Case<'a> {
    victim: &'a mut Process,
    sound: Vec<&'a mut Process>,
    content: Content,
    file: DamagedFile,
    restarts: usize,
}

pub(super) async fn run(
    stage: &mut Stage,
    owner: Owner,
    damage: Damage,
    rng: &mut Rng,
) -> Result<(String, Ending)> {
    let Stage { single, cluster, spare, .. } = stage;
    let deployment = if owner == Owner::Single { single } else { cluster };
    deployment.reset().await?;
    let is_running = rng.chance(50);
    let is_started = is_running || owner == Owner::Leader || rng.chance(40);
    let mut content = deployment.content.clone();
    if is_started {
        deployment.start().await?;
        // Until the next flush, this is only in the logs.
        content.send(deployment.first()?, "note before the damage".into()).await?;
        // Damage in the very last record of a log looks like a write that a crash has torn.
        tokio::time::sleep(COMMIT_NOTED_AFTER).await;
    }

    let place = place_of(deployment, owner, is_started).await?;
    let mut sound: Vec<_> = deployment.nodes.iter_mut().collect();
    let victim = sound.remove(place);
    if !is_running {
        victim.kill().await;
    }
    let file = damage.inflict(&victim.data, rng)?;
    let what = format!("{file}, {}", if is_running { "running" } else { "stopped" });

    let mut case = Case { victim, sound, content, file, restarts: 0 };
    let ending = case.check(spare, is_running, rng).await.context(what)?;
    Ok((case.file.kind, ending))
}

async fn place_of(deployment: &Deployment, owner: Owner, is_started: bool) -> Result<usize> {
    let mut leads = Vec::new();
    for node in deployment.nodes.iter().filter(|_| is_started) {
        let (id, leader) = node.leadership().await?;
        leads.push(id == leader);
    }
    Ok(match owner {
        Owner::Leader => leads.iter().position(|leads| *leads).unwrap_or_default(),
        Owner::Follower => usize::from(leads.get(1) != Some(&true)),
        Owner::Joiner => 2,
        Owner::Single | Owner::Backup => 0,
    })
}

impl Case<'_> {
    async fn check(
        &mut self,
        spare: &mut Process,
        is_running: bool,
        rng: &mut Rng,
    ) -> Result<Ending> {
        if !is_running {
            for node in
                self.sound.iter_mut().filter_map(|node| (!node.is_running()).then_some(node))
            {
                node.start(&[])?;
            }
            self.victim.start(&[])?;
        }

        let ending = self.check_victim(spare, rng).await?;
        for node in &mut self.sound {
            ensure!(node.is_running(), "a sound node has ended: {}", node.last_words());
            node.expect_ready().await?;
        }
        if let Some(node) = self.sound.first() {
            self.content.send(node, "note at last".into()).await?;
        }
        for node in &self.sound {
            self.content.check_rows(node).await?;
            // The victim may have had the last copy in reach only if it is gone.
            let refused = self.content.check_files(node).await?;
            ensure!(refused == 0, "a sound node refuses a file");
        }
        Ok(ending)
    }

    async fn check_victim(&mut self, spare: &mut Process, rng: &mut Rng) -> Result<Ending> {
        // Before anybody has looked for the damage.
        if !self.answers_rightly().await? {
            return Ok(Ending::Refused);
        }
        if rng.chance(30) {
            // A new leader reads its log for the others. Only a leader does anything here.
            for node in self.sound.iter().map(|node| &**node).chain([&*self.victim]) {
                node.run(&["cluster", "drain"]).await?;
            }
        } else if rng.chance(40) {
            self.check_newcomer(spare).await?;
        }

        let scrub = self.victim.run(&["cluster", "scrub"]).await?;
        if !self.answers_rightly().await? {
            return Ok(Ending::Refused);
        }
        let (_, health) = self.victim.ask(Method::GET, "/v1/health", None).await?;
        let health = health.to_string();
        let is_reported = self.file.is_named_in(&health) || health.contains("objectsLost");
        let is_unnoticed = self.file.is_unchanged() && UNCHECKED_KINDS.contains(&&*self.file.kind);
        let is_left = self.file.is_unchanged() && !is_unnoticed;
        let is_left = is_left || self.content.check_files(self.victim).await? > 0;
        if is_left {
            ensure!(
                is_reported,
                "a clean status over damage: {}",
                scrub.text.lines().last().unwrap_or_default()
            );
            return Ok(Ending::Reported);
        }

        // Now all that a recovery needs must be sound: the rows, or else snapshot and log.
        self.content.send(self.victim, "note after the scrub".into()).await?;
        self.victim.kill().await;
        if rng.chance(50) {
            remove_folder(&self.victim.data.join("cluster/store"))?;
        }
        self.victim.start(&[])?;
        self.restarts = 0;
        if self.answers_rightly().await? {
            return Ok(if is_unnoticed { Ending::Unnoticed } else { Ending::Mended });
        }
        ensure!(is_reported, "refused after a clean status: {}", self.victim.error());
        Ok(Ending::Refused)
    }

    /// Checks the victim's answers, and restarts it as a supervisor would. Returns false if it
    /// refuses to start in the right words.
    async fn answers_rightly(&mut self) -> Result<bool> {
        loop {
            if self.victim.becomes_ready().await? {
                let Err(error) = self.check_answers().await else { return Ok(true) };
                if format!("{error:#}").contains("wrong answer") || !self.victim.ends_soon().await {
                    return Err(error);
                }
            }

            if self.restarts == RESTARTS_MAX {
                let words = self.victim.error();
                if self.file.is_named_in(&words) && names_a_remedy(&words) {
                    return Ok(false);
                }
                bail!(
                    "the node ends without naming the file and a remedy: {}",
                    self.victim.last_words()
                );
            }
            self.restarts += 1;
            self.victim.start(&[])?;
        }
    }

    async fn check_answers(&self) -> Result<()> {
        self.content.check_rows(self.victim).await?;
        let refused = self.content.check_files(self.victim).await?;
        ensure!(
            refused == 0 || self.sound.is_empty(),
            "a file is refused although it has a sound copy"
        );
        Ok(())
    }

    /// A new node needs the leader's snapshot and log.
    async fn check_newcomer(&self, spare: &mut Process) -> Result<()> {
        // A node that cannot invite says why, and has harmed nobody.
        let Ok(invitation) = self.victim.invitation().await else { return Ok(()) };
        remove_folder(&spare.data)?;
        spare.start(&invitation)?;
        spare.expect_ready().await.context("a new node")?;
        self.content.check_rows(spare).await.context("a new node")?;

        // It may have got a vote, so it must run until it is removed.
        let (id, _) = spare.leadership().await?;
        let id = id.unwrap_or_default().to_string();
        // The victim may stop at any time, to mend itself.
        let remover = self.sound.first().map_or(&*self.victim, |node| &**node);
        remover.expect(&["cluster", "remove", "--node", &id]).await?;
        spare.kill().await;
        Ok(())
    }
}
