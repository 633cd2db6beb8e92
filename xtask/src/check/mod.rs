//! The steps that must pass before a change lands. There is no second definition: CI runs this.
//!
//! - [`steps`]: what each step does
//! - [`scenarios`]: the runner of end-to-end files
//! - [`results`]: what a step has counted, from [`failures`] and [`slowest`]
//! - [`summary`]: the end of a run, which says where its minutes went
//! - [`cpu`]: processor time

mod cpu;
mod failures;
mod results;
mod scenarios;
mod slowest;
mod steps;
mod summary;

use std::thread::{self, ScopedJoinHandle};

use anyhow::{Result, bail};
use clap::Args;

use self::{
    results::Results,
    steps::{SDK, STEPS, Step, UNIT, WAITING, When, Work},
    summary::{Finished, Summary},
};
use crate::{
    changed::{self, Selection},
    obstacles::obstacles,
    run::{idly, say, typed},
};

/// What to test.
#[derive(Args, Default)]
pub(crate) struct Options {
    /// Tests only what differs from the commit BASE [default: upstream, `origin/HEAD` or `HEAD`]:
    /// the touched crates and their users, and all scenarios of the touched parts.
    #[arg(long, value_name = "BASE", conflicts_with = "all")]
    changed: Option<Option<String>>,
    /// Says what `--changed` chooses and why, and runs nothing.
    #[arg(long, requires = "changed")]
    list: bool,
    /// Runs only the steps with these names.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// Also runs what takes long and guards no promise of its own, as one does before a release.
    #[arg(long)]
    all: bool,
}

/// How much of its kind each step tests.
enum Scope {
    Workspace,
    Changed(Box<Selection>),
}

/// Runs the chosen steps, and closes with how many tests passed and failed.
///
/// # Errors
///
/// A step failed, or a name is unknown.
pub(crate) fn check(Options { changed, list, only, all }: &Options) -> Result<()> {
    if let Some(unknown) = only.iter().find(|name| STEPS.iter().all(|step| step.name != **name)) {
        let names: Vec<&str> = STEPS.iter().map(|step| step.name).collect();
        bail!("there is no step {unknown}; the steps are {}", names.join(", "));
    }
    let scope = match changed {
        Some(base) => Scope::Changed(Box::new(changed::select(base.as_deref())?)),
        None => Scope::Workspace,
    };

    let is_chosen = |step: &&Step| {
        let is_named = only.iter().any(|name| name == step.name);
        let is_wanted = is_named || only.is_empty();
        match (&scope, step.when) {
            (_, When::Release) => is_named || (is_wanted && *all),
            (Scope::Workspace, When::Change(_)) => is_named || (is_wanted && *all),
            (Scope::Workspace, When::Always(_)) => is_wanted,
            (Scope::Changed(selection), When::Always(has_work) | When::Change(has_work)) => {
                is_wanted && has_work(selection)
            }
        }
    };
    let steps: Vec<&'static Step> = STEPS.iter().filter(is_chosen).collect();
    let names: Vec<&str> = steps.iter().map(|step| step.name).collect();
    say(&format!("steps: {}", names.join(", ")));
    if *list {
        return Ok(());
    }

    obstacles().iter().for_each(|line| say(line));
    let mut summary = Summary::start();
    run_steps(steps, &scope, &mut summary)?;
    summary.print()
}

/// Runs the steps in order. Those that may run beside others take the time that [`WAITING`] leaves.
fn run_steps(steps: Vec<&'static Step>, scope: &Scope, summary: &mut Summary) -> Result<()> {
    let has_waiting = steps.iter().any(|step| WAITING.contains(&step.name));
    let has_unit = steps.iter().any(|step| step.name == UNIT);
    let runs_beside = |step: &&Step| match step.work {
        Work::Beside(_) if step.name == SDK => has_unit,
        Work::Beside(_) => has_waiting,
        Work::Own(_) => false,
    };
    let (others, own): (Vec<&'static Step>, Vec<_>) = steps.into_iter().partition(runs_beside);
    let (mut sdk, mut others): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|step| step.name == SDK);

    thread::scope(|threads| {
        let start_beside = |steps: &mut Vec<&'static Step>| {
            let steps = std::mem::take(steps);
            threads.spawn(move || steps.into_iter().map(|step| run_beside(step, scope)).collect())
        };

        let mut beside = None;
        for step in own {
            if WAITING.contains(&step.name) {
                beside.get_or_insert_with(|| start_beside(&mut others));
            } else {
                wait_for(beside.take(), summary)?;
            }

            let beside_unit = (step.name == UNIT).then(|| start_beside(&mut sdk));
            let last = run_here(step, scope);
            let ends = step.needed && last.done.is_err();
            summary.add(last);
            wait_for(beside_unit, summary)?;
            if ends {
                break;
            }
        }
        wait_for(beside, summary)
    })
}

/// Runs a step, with its output shown.
fn run_here(step: &Step, scope: &Scope) -> Finished {
    say(&format!("== {}", step.name));
    let mut results = Results::default();
    let done = match step.work {
        Work::Own(work) => work(scope, &mut results),
        Work::Beside(command) => results.run(&mut command(scope)),
    };
    Finished { name: step.name, results, done }
}

/// A step that has run beside others.
struct FinishedBeside {
    finished: Finished,
    run: cpu::QuietRun,
}

/// Runs a step without output, and only while no other work wants the processors.
fn run_beside(step: &Step, scope: &Scope) -> FinishedBeside {
    let Work::Beside(command) = step.work else { unreachable!("{} runs by itself", step.name) };
    let command = command(scope);
    let (done, mut run) = cpu::run_quietly(&idly(&command));
    run.printed.insert_str(0, &format!("+ {}\n", typed(&command)));
    FinishedBeside {
        finished: Finished { name: step.name, results: Results::default(), done },
        run,
    }
}

/// Waits for steps that run beside others, and shows what the failed ones printed.
fn wait_for(
    beside: Option<ScopedJoinHandle<'_, Vec<FinishedBeside>>>,
    summary: &mut Summary,
) -> Result<()> {
    let Some(beside) = beside else { return Ok(()) };
    let Ok(steps) = beside.join() else { bail!("what ran beside the tests panicked") };

    for FinishedBeside { finished, run } in &steps {
        let printed = if finished.done.is_ok() { "" } else { &run.printed };
        say(&format!("== {} (ran beside the tests)\n{printed}", finished.name));
    }
    summary.add_beside(steps.into_iter().map(|step| (step.finished, step.run.cpu_s)).collect());
    Ok(())
}
