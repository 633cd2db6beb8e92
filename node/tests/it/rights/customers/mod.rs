//! A model test of API keys, operators and applications on three nodes: seeded sequences of what
//! makes, changes and ends them. After each step, every credential that anybody ever got is tried
//! at some node, and held against the model.
//!
//! Codemap: `model` what the manual promises; `steps` what operators do; `kits` the credentials
//! that a maker hands out, and what each depends on; `trials` how they are tried; `list` which test
//! probes which credential of SECURITY.md.

mod kits;
mod list;
mod model;
mod steps;
mod trials;

use std::{
    cell::RefCell,
    collections::{BTreeSet, VecDeque},
    rc::Rc,
};

use rand::{
    SeedableRng as _,
    rngs::StdRng,
    seq::{IndexedRandom as _, SliceRandom as _},
};

use self::{
    list::Kind,
    model::Promise,
    steps::{Cluster, STEPS},
};
use super::sequences::{PAUSE_AFTER_STEP, Probe, assert_as_promised, seeds};
use crate::harness::{World, pass, simulate};

/// Each takes about ten seconds.
const SEQUENCES: u64 = 2;
const THOROUGH_SEQUENCES: u64 = 100;

/// The kinds that were rightly accepted (`true`), and rightly refused.
type Verdicts = BTreeSet<(Kind, bool)>;

#[test]
fn every_credential_of_a_customer_ends_with_what_the_manual_says_and_no_sooner() {
    let verdicts = Rc::new(RefCell::new(Verdicts::new()));
    let seeds = seeds(SEQUENCES, THOROUGH_SEQUENCES);
    for seed in seeds.clone() {
        let all = Rc::clone(&verdicts);
        simulate(async move |world| {
            let own = play(world, seed).await;
            all.borrow_mut().extend(own);
        });
    }

    if seeds.start == 0 && seeds.end >= SEQUENCES {
        list::assert_all_were_accepted_and_refused(&verdicts.borrow());
    }
}

/// Takes the steps in a random order. One that is not possible yet goes to the end of the queue.
async fn play(world: &World, seed: u64) -> Verdicts {
    let mut rng = StdRng::seed_from_u64(seed);
    let mut queue = VecDeque::from(STEPS.to_vec());
    queue.make_contiguous().shuffle(&mut rng);
    let mut cluster = Cluster::start(world, rng).await;

    let (mut story, mut verdicts) = (vec![format!("seed {seed}")], Verdicts::new());
    let mut postponed = 0;
    while postponed < queue.len() {
        let step = queue.pop_front().unwrap();
        let Some(what) = cluster.take(step).await else {
            queue.push_back(step);
            postponed += 1;
            continue;
        };
        postponed = 0;
        story.push(what);

        pass(PAUSE_AFTER_STEP).await;
        assert_as_promised(&probe(&mut cluster, &mut verdicts).await, &story);
    }

    if let Some(what) = cluster.remove_application().await {
        story.push(what);
        pass(PAUSE_AFTER_STEP).await;
        assert_as_promised(&probe(&mut cluster, &mut verdicts).await, &story);
    }
    verdicts
}

async fn probe(cluster: &mut Cluster, verdicts: &mut Verdicts) -> Vec<Probe> {
    let Cluster { nodes, rtmp_servers, model, credentials, rng, .. } = cluster;
    let mut probes = Vec::new();
    for credential in credentials {
        let node = nodes.choose(rng).unwrap();
        let (is_accepted, answer) = credential.trial.run(node, &rtmp_servers[&node.id()]).await;

        let (promise, tie) = model.promise(&credential.ties);
        if promise != Promise::Nothing {
            let (kind, origin, id) = (credential.kind, &credential.origin, node.id().0);
            let what = format!("{kind:?} of {origin} at node {id} ({answer}), by {tie:?}");
            probes.push(Probe::new(what, is_accepted, promise == Promise::Holds));
            verdicts.insert((kind, is_accepted));
        }
    }
    probes
}
