//! The loads for which a release is optimised, and the profile that they leave.
//!
//! Each process keeps its counters in a file that it maps at its start. So they are also there when
//! it is killed, and when its sandbox lets it open no file, as the mixer's does.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, Result, ensure};

use super::Llvm;
use crate::run::{command, node, output, run, say};

/// What starts the servers of a load and makes their work.
#[derive(Clone, Copy)]
enum Driver {
    /// This part of `tests/bench/compare.mjs`.
    Compare(&'static str),
    /// These parts of `stoa-loadgen bench-im`.
    BenchIm(&'static str),
}

/// A load, with the crate that does its work and the number of processes that must have run it.
struct Load(Driver, &'static str, usize);

/// The loads of the manual's figures that need no browser, and the other hot paths of chat.
const LOADS: [Load; 10] = [
    Load(Driver::Compare("camera"), "sfu_shard", 1),
    Load(Driver::Compare("calls"), "sfu_shard", 1),
    Load(Driver::Compare("joins"), "rooms_control", 1),
    Load(Driver::Compare("chat"), "state_chat", 9),
    Load(Driver::BenchIm("live,catchup"), "im_server", 2),
    Load(Driver::Compare("rtmp"), "live_origin", 1),
    Load(Driver::Compare("flv"), "live_origin", 1),
    Load(Driver::Compare("hls"), "live_origin", 1),
    Load(Driver::Compare("egress"), "stoa_mixer", 1),
    Load(Driver::Compare("cluster"), "cluster_raft", 3),
];

/// Counting slows the servers, so an overloaded run is no failure. The floors are trained too, or
/// the figures would flatter the node.
const COMPARE_FLAGS: [&str; 5] =
    ["--runs=1", "--seconds=8", "--writers=1,64,1024", "--floor", "--keep-overloaded"];

/// A function has worked if one of its counters has reached this.
const COUNT_MIN: u32 = 10;
/// A crate of the node that every training runs.
const HOT_CRATE: &str = "sfu_shard";

/// One training, with a folder of its own.
pub(super) struct Training<'a> {
    llvm: &'a Llvm,
    folder: PathBuf,
}

impl<'a> Training<'a> {
    /// Empties the folder, and checks that the loads' script starts, before anything is compiled.
    pub(super) fn prepare(llvm: &'a Llvm, folder: &Path) -> Result<Self> {
        empty(folder)?;
        let parts = LOADS.iter().filter_map(|Load(driver, ..)| match driver {
            Driver::Compare(part) => Some(*part),
            Driver::BenchIm(_) => None,
        });
        run(compare(&parts.collect::<Vec<_>>().join(",")).arg("--check"))?;
        Ok(Self { llvm, folder: folder.to_owned() })
    }

    /// The value for `-Cprofile-generate`. `%p` gives each process a folder, and `%c` maps its
    /// file. It is compiled in, because a node clears the environment of its mixer.
    pub(super) fn counters_pattern(&self) -> String {
        format!("{}/%p%c", self.counters().display())
    }

    /// Runs every load with the programs in a folder, and returns the profile.
    ///
    /// # Errors
    ///
    /// A load fails, or one of its processes has left no counts.
    pub(super) fn run(&self, programs: &Path) -> Result<PathBuf> {
        let profile = self.profile();
        for Load(driver, worker, processes) in LOADS {
            empty(&self.counters())?;
            empty(&self.shared_counters())?;
            run(&mut self.command(driver, programs))?;

            let found = self.processes_that_ran(worker)?;
            ensure!(found >= processes, "{found} of {processes} processes left counts of {worker}");
            say(&format!("{found} processes left counts of {worker}"));

            // A function that never ran is left out, and so compiled as without a profile. With
            // counts of zero it would be cold, and loops such as the face detector's not
            // vectorised.
            let merged = profile.with_extension("new");
            let mut merge = self.llvm.command("llvm-profdata", &["merge", "--sparse", "--output"]);
            run(merge
                .arg(&merged)
                .arg(self.counters())
                .args(profile.exists().then_some(&profile)))?;
            fs::rename(merged, &profile)?;
        }
        empty(&self.counters())?;
        Ok(profile)
    }

    /// Checks that a node has the functions of the profile. The compiler is silent about a profile
    /// of which no name fits.
    pub(super) fn check_names(&self, node: &Path) -> Result<()> {
        let symbols = output(self.llvm.command("llvm-nm", &["--defined-only"]).arg(node))?;
        let shown = self.show(&self.profile(), HOT_CRATE)?;
        let fits = function_names(&shown).any(|name| symbols.contains(name));
        ensure!(
            fits,
            "the two builds name their functions differently, so the profile was not used"
        );
        Ok(())
    }

    fn command(&self, driver: Driver, programs: &Path) -> Command {
        let stoa = programs.join("stoa");
        let mut load = match driver {
            Driver::Compare(part) => {
                let mut script = compare(part);
                script.env("STOA", &stoa).arg("--programs");
                script
            }
            Driver::BenchIm(parts) => {
                let flags = ["--nodes=1", "--audience=1000", "--seconds=5", "--stoa"];
                let loadgen = programs.join("stoa-loadgen");
                let mut bench = command(&loadgen.to_string_lossy(), &["bench-im", "--only", parts]);
                bench.args(flags);
                bench
            }
        };
        load.arg(stoa).arg("--data").arg(self.folder.join("data"));
        load.env("LLVM_PROFILE_FILE", self.shared_counters().join("%p%c-%m.profraw"));
        load
    }

    /// How many processes have counted work in a crate.
    fn processes_that_ran(&self, worker: &str) -> Result<usize> {
        let mut found = 0;
        for process in fs::read_dir(self.counters())? {
            for file in fs::read_dir(process?.path())? {
                let shown = self.show(&file?.path(), worker)?;
                found += usize::from(function_names(&shown).next().is_some());
            }
        }
        Ok(found)
    }

    /// The listing of a crate's functions that have worked.
    fn show(&self, profile: &Path, worker: &str) -> Result<String> {
        let filters = [format!("--function={worker}"), format!("--value-cutoff={COUNT_MIN}")];
        output(self.llvm.command("llvm-profdata", &["show"]).args(filters).arg(profile))
    }

    fn counters(&self) -> PathBuf {
        self.folder.join("counters")
    }

    /// The folder of the processes that keep their environment. A child of a counting process makes
    /// no folder of its own, because LLVM's runtime tells it that all is prepared.
    fn shared_counters(&self) -> PathBuf {
        self.counters().join("shared")
    }

    fn profile(&self) -> PathBuf {
        self.folder.join("profile")
    }
}

fn compare(parts: &str) -> Command {
    let mut script = node(&["tests/bench/compare.mjs", "--only", parts]);
    script.args(COMPARE_FLAGS);
    script
}

fn empty(folder: &Path) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder).with_context(|| format!("cannot empty {}", folder.display()))?;
    }
    fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))
}

/// The symbols in a listing of `llvm-profdata show`. A private one follows the name of its unit.
fn function_names(shown: &str) -> impl Iterator<Item = &str> {
    let names = shown.lines().filter_map(|line| line.strip_prefix("  ")?.strip_suffix(':'));
    names.filter_map(|name| name.rsplit(';').next())
}

#[cfg(test)]
mod tests {
    use super::function_names;

    #[test]
    fn a_listing_gives_its_symbols_and_one_without_functions_none() {
        let summary = "Instrumentation level: IR  entry_first = 0\nFunctions shown: 2\n";
        let functions = "Counters:\n  _ZN3lib3run17h72E:\n    Hash: 0x0a1b\n    Counters: 2\n  \
                         lib.52a0-cgu.0;_ZN3lib6helper17ha9E:\n    Hash: 0x0f90\n    Counters: 13\n";

        let listing = format!("{functions}{summary}");
        let names: Vec<_> = function_names(&listing).collect();
        assert_eq!(names, ["_ZN3lib3run17h72E", "_ZN3lib6helper17ha9E"]);
        assert_eq!(function_names(summary).count(), 0);
    }
}
