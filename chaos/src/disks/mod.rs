//! The sweep over damaged files: real processes of the program, and real folders.
//!
//! A *stage* has a single node, a cluster of three and two backup folders, one of them encrypted.
//! Each has an older copy and a twin of another cluster. A *case* puts their folders back, lets one
//! thing befall one file, and checks what users and the operator then see. The files are listed
//! from the folder, so a new kind takes part by itself.
//!
//! Codemap: `process` one node; `content` what users have stored, and whether a node has it;
//! `media` its videos; `stage` the prepared folders; `damage` kinds of files and of damage;
//! `node_case` and `backup_case` the checks.

mod backup_case;
mod content;
mod damage;
mod media;
mod node_case;
mod process;
mod stage;

use std::{collections::BTreeMap, ops::Range, path::PathBuf};

use anyhow::{Context, Result};
use futures_util::future::join_all;

use self::{damage::Damage, stage::Stage};
use crate::rng::Rng;

/// Whose file is damaged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    Single,
    Leader,
    Follower,
    /// A member whose folder was made of a snapshot.
    Joiner,
    Backup,
}

/// How a case has ended well.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    /// Every answer was right, and the damage is gone or was harmless.
    Mended,
    /// Every answer was right, and the damage stays in a file that is known to have no checksum.
    Unnoticed,
    /// Every answer was right, and the status names the damage.
    Reported,
    /// The node or the restore refused, and named the file and a remedy.
    Refused,
}

/// What a sweep has seen.
#[derive(Debug, Default)]
pub struct Report {
    /// For each kind of file, how often each ending.
    pub endings: BTreeMap<String, BTreeMap<Ending, u64>>,
    /// The cases that ended badly: the seed, and what happened.
    pub failures: Vec<(u64, String)>,
}

/// Runs a case for each seed, on so many stages at once.
///
/// # Errors
/// A stage could not be made.
pub async fn sweep(program: PathBuf, seeds: Range<u64>, stages: usize) -> Result<Report> {
    let on_stage = async |first: usize| -> Result<Vec<_>> {
        let mut stage = Stage::make(&program).await.context("the stage could not be made")?;
        let mut cases = Vec::new();
        for seed in seeds.clone().skip(first).step_by(stages) {
            cases.push((seed, run_case(&mut stage, seed).await));
        }
        Ok(cases)
    };

    let mut report = Report::default();
    for cases in join_all((0..stages).map(on_stage)).await {
        for (seed, outcome) in cases? {
            match outcome {
                Ok((kind, ending)) => {
                    *report.endings.entry(kind).or_default().entry(ending).or_default() += 1;
                }
                Err(error) => report.failures.push((seed, format!("{error:#}"))),
            }
        }
    }
    Ok(report)
}

/// Returns the kind of file, and how the case ended.
async fn run_case(stage: &mut Stage, seed: u64) -> Result<(String, Ending)> {
    // Seeds in a row go through all pairs.
    let owners = [Owner::Single, Owner::Leader, Owner::Follower, Owner::Joiner, Owner::Backup];
    let pairs = Damage::ALL.into_iter().flat_map(|damage| owners.map(|owner| (owner, damage)));
    let place = usize::try_from(seed % (owners.len() * Damage::ALL.len()) as u64)?;
    let (owner, damage) = pairs.into_iter().nth(place).context("no such pair")?;

    let mut rng = Rng::new(seed);
    let ended = match owner {
        Owner::Backup => backup_case::run(stage, damage, &mut rng).await,
        _ => node_case::run(stage, owner, damage, &mut rng).await,
    };
    stage.kill_all().await;
    ended.with_context(|| format!("{owner:?}"))
}
