//! The program `stoa` as a library: rooms, chat and live streams in one process.
//!
//! This crate composes: it reads the configuration, and starts and stops the services of other
//! crates. It drives its own runtime, so that the binary above it is linked and not compiled again.
//!
//! Codemap: `config` and `limits` settings; `wiring` start and stop, on the `base` that `boot`
//! starts, and with the list of `parts`; `calls`, `chat`, `streams`, `phone`, `accounts`, `admin`
//! and `http` the start of each; `settings` and `secrets` what several of them hold; `log` the
//! replicated log below its typed client; `live` the setup of live streams; `library` that of the
//! media library; `cli` the operator's commands; `telemetry` logs and metrics; `token` access
//! tokens on the command line; `turn` the setup of TURN; `clock`; `invite` links into a call;
//! `systemd` its notifications; `tls` certificates; `reload`; `media` the start of the media
//! threads; `addresses` those that it advertises, and `public_address` the one found by STUN;
//! `preflight` the checks before a start; `operator` the command that adds one; `edge` the process
//! of an edge; `signals` those that stop the program, and `failure` what else does; `models` the
//! command that installs engines; `host` what surrounds a node; `upkeep` the files that its scrub
//! reads; `book` the manual; `slides` the store of whiteboards; [`in_process`] a node for tests;
//! `startup` what a node waits for before it is ready; `reference` the tests that generate pages of
//! the manual; `init` the first configuration; `check` that command; `customers` the commands for
//! keys and applications; `floor` the wait of a node whose data is from an older release.

mod accounts;
mod addresses;
mod admin;
mod base;
mod book;
mod boot;
mod calls;
mod chat;
mod check;
mod cli;
mod clock;
mod config;
mod customers;
mod defects;
mod edge;
mod failure;
mod floor;
mod host;
mod http;
pub mod in_process;
mod init;
mod invite;
mod library;
mod limits;
mod live;
mod log;
mod media;
mod models;
mod operator;
mod parts;
mod phone;
mod preflight;
mod public_address;
#[cfg(test)]
mod reference;
mod reload;
mod search_index;
mod secrets;
mod settings;
mod setup_link;
mod signals;
mod slides;
mod startup;
mod streams;
mod systemd;
mod telemetry;
mod titles;
mod tls;
mod token;
mod turn;
mod upkeep;
mod wiring;

use std::{io::Write as _, path::PathBuf, process::ExitCode, time::Duration};

use anyhow::Context as _;
use clap::{Parser, Subcommand};
use cluster_raft::{Incompatible, StartError};
use config::{Config, Flags};
use platform_runtime::spawn;

/// The exit status when a restart cannot help, from sysexits.h.
const EX_CONFIG: u8 = 78;
/// The exit status when the cluster is not well. 1 says that nothing is known, and 2 is clap's.
const EX_UNWELL: u8 = 3;
/// What still blocks this long after a server has ended is left to the exit.
const THREADS_END_WITHIN: Duration = Duration::from_secs(5);

/// Marks an error that ends the program with [`EX_CONFIG`].
#[derive(Debug, thiserror::Error)]
#[error("invalid configuration")]
struct InvalidConfig;

/// WebRTC rooms, instant messaging and live broadcasting in one program.
#[derive(Debug, Parser)]
#[command(name = "stoa", version = &*telemetry::build().to_string().leak())]
struct Cli {
    #[command(subcommand)]
    command: CliCommand,
}

#[derive(Debug, Subcommand)]
enum CliCommand {
    /// Write a first configuration with a new API key, or translate a livekit.yaml.
    Init(init::Args),
    /// Run a node.
    Serve(ServeArgs),
    /// Run an edge, which serves the live streams of a cluster and stores nothing.
    Edge(config::EdgeFlags),
    /// Check a configuration without starting a node, or try a running node as a client would.
    Check(check::Args),
    /// Install, list and remove engines, such as those for speech and translation.
    #[command(subcommand)]
    Models(models::Models),
    /// Print a link into a call: for one person, for all guests, or for hosts.
    Invite(invite::Args),
    /// Make an access token.
    Token(token::Args),
    /// Print the link that makes the first operator, add or enable one, or reset a password.
    #[command(subcommand)]
    Operator(operator::Operator),
    /// List, make, limit, rotate and revoke the API keys of a running cluster.
    #[command(subcommand)]
    Key(customers::Key),
    /// List, make, change, suspend and delete the applications of a running cluster.
    #[command(subcommand)]
    Application(customers::Application),
    /// Sign the URLs of a live stream.
    Sign(live::sign::Args),
    /// Back up a running cluster, or check or list backups.
    Backup(cli::Backup),
    /// Make a new node's data from a backup.
    Restore(cli::Restore),
    /// Make certificates, show nodes and jobs, add, remove and upgrade nodes, hold or raise the
    /// level.
    #[command(subcommand)]
    Cluster(cli::Cluster),
}

#[derive(Debug, clap::Args)]
struct ServeArgs {
    /// Configuration file (TOML) [default: ./stoa.toml, unless the environment has a key].
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags,
    /// Write ./stoa.toml if the node is new, and print the link that makes the first operator. It
    /// suits a container: by default, a single node has one UDP port and stops at once.
    #[arg(long)]
    init: bool,
    /// Skip the unreadable commands of this log entry. Only if no node can read it, and then on
    /// every node.
    #[arg(long, value_name = "INDEX")]
    skip_entry: Vec<u64>,
    /// Skip this command of the log, as named by a node that it made panic. Only if every node
    /// stops at it, and then on every node.
    #[arg(long, value_name = "INDEX:CHECKSUM")]
    skip_command: Vec<cluster_raft::CommandName>,
    /// Go on from the stored database although the log is lost. Writes of the last seconds before
    /// the node stopped may be gone. Only for one start, and if the node has refused to start.
    #[arg(long)]
    accept_lost_log: bool,
}

/// Parses the command line, runs the command and returns the exit code of the process.
pub fn run_program() -> ExitCode {
    platform_files::permissions::restrict_umask();
    if library::launcher::is_requested() {
        let workers =
            [media_vision::WORKERS, media_speech::WORKERS, media_speech::dubbing::WORKERS];
        return library::launcher::launch(&workers.concat());
    }
    // Before the heap grows: a huge page that it has touched stays resident as a whole.
    use_small_pages();
    match run(Cli::parse().command) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // Logging may not have started yet. A closed standard error is ignored.
            for line in format!("stoa: {}", failure::describe(&error)).lines() {
                let _ =
                    writeln!(std::io::stderr(), "{}", platform_telemetry::logging::Escaped(line));
            }
            if error.is::<cluster_admin::Unwell>() {
                return ExitCode::from(EX_UNWELL);
            }
            let is_incompatible = error.chain().any(|cause| {
                cause.is::<Incompatible>()
                    || matches!(
                        cause.downcast_ref(),
                        Some(StartError::Incompatible(_) | StartError::Unmendable { .. })
                    )
            });
            let is_lasting = is_incompatible || error.is::<InvalidConfig>();
            if is_lasting { ExitCode::from(EX_CONFIG) } else { ExitCode::FAILURE }
        }
    }
}

fn run(command: CliCommand) -> anyhow::Result<()> {
    match command {
        CliCommand::Init(args) => args.run(),
        CliCommand::Serve(args) => run_node(args),
        CliCommand::Check(args) => args.run(),
        CliCommand::Models(models) => models.run(),
        CliCommand::Edge(flags) => run_edge(flags),
        CliCommand::Invite(args) => runtime()?.block_on(invite::print(&args)),
        CliCommand::Token(args) => runtime()?.block_on(token::print(&args)),
        CliCommand::Operator(operator) => runtime()?.block_on(operator.run()),
        CliCommand::Sign(args) => runtime()?.block_on(live::sign::print(&args)),
        CliCommand::Key(key) => runtime()?.block_on(key.run()),
        CliCommand::Application(application) => runtime()?.block_on(application.run()),
        CliCommand::Backup(backup) => runtime()?.block_on(backup.run()),
        CliCommand::Restore(restore) => runtime()?.block_on(restore.run()),
        CliCommand::Cluster(cluster) => runtime()?.block_on(cluster.run()),
    }
}

fn run_node(mut args: ServeArgs) -> anyhow::Result<()> {
    let mut file = args.config;
    if args.init {
        file = init::first_start(file, &args.flags)?;
        init::add_container_defaults(file.as_deref(), &mut args.flags);
    }
    let config = Config::for_node(file.as_deref(), args.flags).and_then(reload::checked);
    // Scripts rely on status 1; systemd needs another one to stop restarting.
    let is_service = std::env::var_os("NOTIFY_SOCKET").is_some();
    let config = if is_service { config.context(InvalidConfig)? } else { config? };

    telemetry::start(&config.log)?;
    let config = Config {
        program: telemetry::version().to_owned(),
        public: public_address::discover(&config)?,
        skip_entries: args.skip_entry,
        skip_commands: args.skip_command,
        accepts_lost_log: args.accept_lost_log,
        ..config
    };
    close_folders(&config);
    raise_file_limit();
    run_server(async {
        if args.init {
            spawn::task(setup_link::print_when_serving(config.clone()));
        }
        wiring::serve(config, host::Host::machine()?).await
    })
}

fn run_edge(flags: config::EdgeFlags) -> anyhow::Result<()> {
    let is_check = flags.check;
    let config = Config::for_edge(flags).context(InvalidConfig)?;
    tls::settings(&config).and_then(|tls| tls.check_files()).context(InvalidConfig)?;
    if is_check {
        preflight::check_network(&config).context(InvalidConfig)?;
        return check::report_valid(&config);
    }

    telemetry::start(&config.log)?;
    let config = Config { public: public_address::discover(&config)?, ..config };
    preflight::check_network(&config)?;
    raise_file_limit();
    run_server(edge::serve(config))
}

/// Runs a node or an edge. Dropping its runtime would wait for ever for a thread that waits for a
/// hung disk.
fn run_server(server: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    let runtime = runtime()?;
    let outcome = runtime.block_on(server);
    runtime.shutdown_timeout(THREADS_END_WITHIN);
    outcome
}

/// The umask covers new files only, and these folders may hold older ones.
fn close_folders(config: &Config) {
    let library = &config.library;
    let shared: Vec<_> = library.sources.folders.iter().map(|folder| &*folder.path).collect();
    let own =
        [&config.data, &config.files.folder, &library.storage.folder, &config.live.recordings];
    for folder in own.into_iter().filter(|folder| !folder.as_os_str().is_empty()) {
        platform_files::permissions::close_folder(folder, &shared);
    }
}

/// Memory here is taken and given back all the time, in pieces far smaller than 2 MiB: the kernel
/// spent a tenth of a loaded chat node's time on clearing huge pages, of which little was then
/// used.
fn use_small_pages() {
    // Logging has not started, and the program works with huge pages too.
    let _refused = rustix::thread::disable_transparent_huge_pages(true);
}

/// Every connection takes a file, and a log that cannot open one stops the node. Most systems allow
/// 1024 by default.
fn raise_file_limit() {
    use rustix::process::{Resource, getrlimit, setrlimit};
    let mut files = getrlimit(Resource::Nofile);
    files.current = files.maximum;
    if let Err(error) = setrlimit(Resource::Nofile, files) {
        // Finding: filesExhausted, once the limit is near.
        tracing::warn!(%error, "could not raise the open file limit");
    }
}

/// Threads for what may wait for a disk or hashes a password. A burst of clients would otherwise
/// start hundreds, each with a heap of its own: 130 MB of memory in all.
const BLOCKING_THREADS_MAX: usize = 32;

fn runtime() -> std::io::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_multi_thread()
        .max_blocking_threads(BLOCKING_THREADS_MAX)
        .enable_all()
        .build()
}
