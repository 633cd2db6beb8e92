//! Build and test automation. `cargo xtask --help` lists the commands; CI runs `cargo xtask test`,
//! and then the same with `--rest`.
//!
//! - [`needs`]: what each task needs
//! - [`plan`]: what of that is missing, said first and then installed
//! - [`apt`]: the distribution's packages, with their reasons
//! - [`conda`]: Node.js, and programs for the tests that Debian lacks
//! - [`environments`]: the npm and Python packages inside the clone
//! - [`obstacles`]: which tests this system cannot run, and why
//! - [`system`]: the distribution that this runs on
//! - [`up`]: builds and runs one node with the demo page
//! - [`compile`]: builds whose messages this program reads, and their [`forecast`]
//! - [`tiers`]: which tests a newcomer, CI and a release wait for, and for how long
//! - [`check`]: the steps that must pass before a change lands
//! - [`changed`]: which of them a change needs
//! - [`parts`]: the parts of the product, with their sources and scenarios
//! - [`features`]: the check that all crates share one build of each library
//! - [`code_size`]: the budget for the program's machine code
//! - [`tidy`]: the rules of the workspace as tests
//! - [`lint`]: the linters of TypeScript, JavaScript and Python, and the formatter of the first two
//! - [`profile`]: the ways to compile the programs
//! - [`release`]: the programs as they are given out
//! - [`architecture`]: the processors that they are made for
//! - [`cross`]: compiling for arm64 on x86-64
//! - [`package`]: Debian packages, archives and images of them, and the chat SDKs
//! - [`publish`]: those files on a forge and in registries
//! - [`released`]: programs of earlier releases
//! - [`reference`](mod@reference): the generated pages of errors, metrics, keys and commands
//! - [`mod@bench`]: benchmarks, with machine and commit beside the figures
//! - [`figures`]: those of them that the manual quotes
//! - [`fuzz`]: searches for inputs that break a reader of bytes
//! - [`sweep`]: simulations from many seeds
//! - [`run`]: processes, their output and the clock; [`cpu`]: their processor time

mod apt;
mod architecture;
mod bench;
mod changed;
mod check;
mod code_size;
mod compile;
mod conda;
mod cpu;
mod cross;
mod environments;
mod features;
mod figures;
mod forecast;
mod fuzz;
mod lint;
mod needs;
mod obstacles;
mod package;
mod parts;
mod plan;
mod profile;
mod publish;
mod reference;
mod release;
mod released;
mod run;
mod sweep;
mod system;
mod tidy;
mod tiers;
mod up;

use std::{path::PathBuf, process::ExitCode};

use clap::{Parser, Subcommand};

use crate::profile::Profile;

/// Build and test automation.
#[derive(Parser)]
#[command(name = "cargo xtask", disable_help_subcommand = true)]
struct Args {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Installs what is missing, builds, and runs one node with the demo page on port 7880.
    Up(up::Up),
    /// Installs the mixer's libraries and builds it; `up` runs this while the node serves.
    Mixer {
        /// Builds with optimisation for production instead of quickly.
        #[arg(long)]
        release: bool,
    },
    /// Builds web/ into node/gateway/pages, which is committed and embedded in the program.
    Pages,
    /// Writes web/src/schemas.d.ts from the OpenAPI document of the program that was last built.
    Types,
    /// Makes Debian packages, an archive, images, the chart, the chat SDKs and their checksums.
    Package(package::Options),
    /// Publishes those files as a release: on a forge, and in the registries that are named.
    Publish(publish::Options),
    /// Packs the chat SDKs for the tests and compiles their conformance adapters; `test` runs this.
    Adapters {
        /// The folder with libstoa_chat.so and sdk-bindgen. The files go to its folder `sdk`.
        library: PathBuf,
    },
    /// Makes the programs as they are given out, in target/dist: compiled, trained under load, and
    /// compiled again for that work.
    Release,
    /// Compiles the node and the mixer for arm64 on an x86-64 machine, and installs what that
    /// needs.
    Cross {
        /// Builds with optimisation for production instead of quickly.
        #[arg(long)]
        release: bool,
    },
    /// Builds the program of an earlier release once, into target/released.
    Released {
        /// Its commit hash.
        commit: String,
    },
    /// Installs what the tests of CI need; `test` runs this while it compiles.
    Install {
        /// Only what the first tier needs.
        #[arg(long)]
        first_tier: bool,
    },
    /// Installs what is missing, and runs the server's Rust tests and a main path of each part.
    Test(check::Options),
    /// Runs every test that must pass before a change lands: `test`, and then `test --rest`.
    Ci,
    /// Proves the rules of the workspace: dependency edges, purity, budgets, dead files, generated
    /// documents.
    Tidy {
        /// Only list the gates on feature rules that the next release can delete.
        #[arg(long)]
        next_floor: bool,
    },
    /// Writes the pages of errors, feature levels and metrics in docs/reference from their tables.
    #[command(alias = "errors")]
    Reference {
        /// Also writes keys.md and commands.md, for which the tests have to be compiled.
        #[arg(long)]
        keys: bool,
    },
    /// Formats Rust with its imports, TypeScript and JavaScript.
    Fmt {
        /// Only tells whether something would change.
        #[arg(long)]
        check: bool,
    },
    /// Builds the documentation, warnings denied.
    Doc,
    /// Searches for inputs that break a fuzz target, from its corpus on, with libFuzzer.
    Fuzz {
        /// Which target; see tests/fuzz/src/lib.rs.
        target: String,
        /// For how many seconds.
        #[arg(long, default_value_t = 60)]
        seconds: u32,
    },
    /// Simulates faults from one seed after another until something breaks, and says how to repeat
    /// it.
    Sweep(sweep::Sweep),
    /// Measures.
    Bench {
        /// What.
        #[arg(value_enum)]
        what: bench::What,
        /// Measures release builds, as for a published figure, instead of the profile `tune`.
        #[arg(long)]
        release: bool,
        /// Passed to the benchmark.
        #[arg(last = true)]
        args: Vec<String>,
    },
}

fn main() -> ExitCode {
    let done = match Args::parse().task {
        Task::Up(options) => up::up(&options),
        Task::Mixer { release } => up::mixer(release),
        Task::Pages => pages(),
        Task::Types => types(),
        Task::Package(options) => package::package(&options),
        Task::Publish(options) => publish::publish(&options),
        Task::Adapters { library } => package::prepare_adapters(&library),
        Task::Release => release::release(),
        Task::Cross { release } => cross_compile(release),
        Task::Released { commit } => released::program(&commit).map(drop),
        Task::Install { first_tier } => needs::plan_of_tests(first_tier).install(),
        Task::Test(options) => check::check(&options),
        Task::Ci => check::ci(),
        Task::Tidy { next_floor: false } => tidy::tidy(),
        Task::Tidy { next_floor: true } => tidy::next_floor(),
        Task::Reference { keys } => reference::write(keys),
        Task::Fmt { check } => format_sources(check),
        Task::Doc => run::run(&mut run::doc()),
        Task::Fuzz { target, seconds } => fuzz::fuzz(&target, seconds),
        Task::Sweep(sweep) => sweep::sweep(&sweep),
        Task::Bench { what, release, args } => bench::bench(what, release, &args),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            run::say(&format!("error: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

fn cross_compile(release: bool) -> anyhow::Result<()> {
    let folder = cross::build(if release { Profile::Release } else { Profile::Dev })?;
    run::say(&format!("the programs are in {}", folder.display()));
    Ok(())
}

fn format_sources(check: bool) -> anyhow::Result<()> {
    run::run(&mut run::fmt(check))?;
    needs::npm_packages("tests")?;
    run::run(&mut lint::script_formatter(check))
}

fn pages() -> anyhow::Result<()> {
    needs::npm_packages("web")?;
    run::run(&mut run::npm("web", &["run", "build"]))
}

fn types() -> anyhow::Result<()> {
    needs::npm_packages("tests")?;
    run::run(&mut run::node(&["tests/harness/page-types.mjs"]))
}
