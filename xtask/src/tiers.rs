//! The three tiers of tests, what each has, and how long the first two may take.
//!
//! A newcomer's `cargo xtask test` is the first. CI runs that command, and then the rest with
//! `--rest`. `--all` adds what precedes a release.

use crate::parts::is_scenario_file;

/// Who waits for a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tier {
    /// Everybody who tries Stoa.
    First,
    /// Every change, in CI.
    Rest,
    /// A release.
    Release,
}

/// The files of scenarios in the first tier, below `tests/`: a main path of each part. They may use
/// Node.js, Chromium and FFmpeg, but no Python, no other tool and no rights of root.
pub(crate) const FIRST_SCENARIOS: &[&str] = &[
    // Calls, with LiveKit's SDKs.
    "e2e/guides/call",
    "e2e/admission",
    "e2e/agents/dispatch",
    "e2e/phone/applications",
    "e2e/live/ingress",
    "solo/live/egress-recording",
    // Chat and notifications.
    "e2e/chatpage",
    "e2e/files/links",
    "e2e/callbacks/after",
    "e2e/push/dispatch",
    "e2e/sms/messages",
    // Live streams and the library.
    "e2e/guides/go-live",
    "e2e/guides/video-site",
    // The console; killed nodes and a restore.
    "e2e/operators/first-run",
    "e2e/cluster",
];

/// How the folders of the crates begin whose tests are not in the first tier.
const LATER_CRATES: &[&str] = &[
    // They are not the server.
    "examples/",
    "loadgen",
    "sdk/",
    "tests/fuzz",
    "xtask",
    // Its tests need nginx, GStreamer and a second FFmpeg.
    "live/origin",
];

/// The other folders in which a runner looks for tests. It looks in no folder below them.
const FOLDERS: &[(&str, Tier)] = &[
    ("tests/arm64", Tier::Release),
    ("tests/deploy", Tier::Release),
    ("tests/models", Tier::Release),
    ("tests/swift", Tier::Release),
    ("web/im/tests", Tier::Rest),
    ("web/src/tests", Tier::Rest),
];
/// The files that a runner names. `cargo xtask sweep` runs those in `tests/sweep`.
const RELEASE_FILES: &[&str] = &[
    "tests/released/upgrade.test.mjs",
    "tests/sweep/operations.test.mjs",
    "tests/sweep/processes.test.mjs",
    "tests/sweep/soak.test.mjs",
];

/// The minutes that a tier may take on two Xeon cores at 2 GHz, with nothing installed or compiled.
/// A change that adds tests makes others cheaper, and raises none of these.
pub(crate) struct Budget {
    /// From start to end.
    pub(crate) total: f64,
    /// For the rows of a run's summary. They overlap, so their sum is more than the total.
    pub(crate) parts: &'static [(&'static str, f64)],
}

/// Of `cargo xtask test`.
pub(crate) const FIRST_BUDGET: Budget = Budget {
    total: 45.0,
    parts: &[
        ("install", 1.5),
        ("build", 18.0),
        ("compile", 12.0),
        ("unit", 9.0),
        ("e2e", 2.0),
        ("solo", 0.5),
    ],
};

/// Of `cargo xtask test --rest`.
pub(crate) const REST_BUDGET: Budget = Budget {
    total: 43.0,
    parts: &[
        ("install", 2.0),
        ("build", 3.0),
        ("compile", 1.5),
        ("released", 3.5),
        ("web", 1.0),
        ("unit", 1.5),
        ("sdk", 1.5),
        ("e2e", 25.0),
        ("clippy", 1.5),
        ("solo", 6.5),
    ],
};

/// The tier of the tests of the crate in a folder.
pub(crate) fn of_crate(folder: &str) -> Tier {
    if LATER_CRATES.iter().any(|start| folder.starts_with(start)) {
        Tier::Rest
    } else {
        Tier::First
    }
}

/// The tier of a file of tests in JavaScript or TypeScript; `None`: nothing runs it. Extended
/// scenarios are in [`Tier::Release`], whatever their file's tier is.
pub(crate) fn of_script(path: &str) -> Option<Tier> {
    if is_scenario_file(path) {
        let is_first = FIRST_SCENARIOS.iter().any(|name| path == scenario_path(name));
        return Some(if is_first { Tier::First } else { Tier::Rest });
    }
    if RELEASE_FILES.contains(&path) {
        return Some(Tier::Release);
    }

    let (folder, _) = path.rsplit_once('/')?;
    let ending = if folder.starts_with("web/") { ".test.ts" } else { ".test.mjs" };
    let (_, tier) = FOLDERS.iter().find(|(known, _)| *known == folder && path.ends_with(ending))?;
    Some(*tier)
}

/// The path of an entry of [`FIRST_SCENARIOS`].
pub(crate) fn scenario_path(name: &str) -> String {
    format!("tests/{name}.test.mjs")
}
