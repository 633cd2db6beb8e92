//! The layout of ARCHITECTURE.md: the order of the folders, the names of packages, and purity.

use std::collections::BTreeSet;

use super::{File, edges::Graph};

/// A crate may use those of its own folder, and of the folders before it.
pub(crate) const ORDER: &[&str] = &[
    // Every crate has it for its tests, and it uses no crate of ours.
    "xtask/workspace-hack",
    "proto",
    "platform",
    "state",
    "sfu",
    "cluster",
    "rooms",
    "live",
    "im",
    "phone",
    "media",
    "node",
    "sdk",
    "examples",
    "loadgen",
    "chaos",
    "tests",
    "xtask",
];

/// Packages that decide and do nothing else.
pub(crate) const PURE: &[&str] = &[
    "proto",
    "platform-formats",
    // It reaches every other crate of `state/`.
    "state-registry",
    "sfu-rtp",
    "sfu-core",
    "sfu-relay",
    "live-core",
    "phone-core",
    "media-model",
    "sdk-core",
];

/// What a pure package may not reach by any path of normal dependencies: runtimes, sockets, disks,
/// consensus, randomness.
pub(crate) const IMPURE: &[&str] = &[
    "tokio",
    "mio",
    "socket2",
    "sled",
    "openraft",
    "str0m",
    "getrandom",
    "rand",
    "quinn",
    "axum",
    "chrono",
    "time",
];

/// Raft knows nothing of what it replicates.
pub(crate) const RAFT: &[&str] = &["cluster-raft"];
/// What it replicates. Every other crate with domains reaches the last of these.
pub(crate) const STATE: &[&str] = &["state-rooms", "state-machine"];

/// The crates at the top of the products that a change of chat's messages must not recompile.
pub(crate) const BESIDE_CHAT: &[&str] = &["phone-service", "media-compat"];
/// The crates that such a change edits.
pub(crate) const CHAT: &[&str] = &["state-chat", "proto-chat"];

/// The gateway serves the routes that the products hand to it, and knows none of them.
pub(crate) const GATEWAY: &[&str] = &["gateway"];
/// The lowest crate of each product.
pub(crate) const PRODUCTS: &[&str] =
    &["rooms-signal", "live-core", "state-chat", "proto-chat", "phone-core", "media-model"];

/// The packages that are not named after their path, with their names.
const OTHER_NAMES: &[(&str, &str)] = &[
    // The program's name.
    ("node", "stoa"),
    // It replaces a library, and must have that one's name.
    ("cluster/base2histogram", "base2histogram"),
];
/// The folders whose crates are named without the folder, since they are no layer that others use.
const UNNAMED_FOLDERS: &[&str] = &["node/", "tests/", "xtask/"];

/// Dependencies of any kind that point against `order`, and folders that are not in it.
pub(crate) fn against_order(graph: &Graph, order: &[&str]) -> Vec<String> {
    let position = |path: &str| order.iter().position(|folder| *folder == path);
    let rank = |path: &str| position(path).or_else(|| position(top_folder(path)));
    let mut broken = Vec::new();

    for (id, path) in &graph.members {
        if rank(path).is_none() {
            broken.push(format!("{path} is in none of the folders {}", order.join(", ")));
            continue;
        }

        let used = graph.all.get(id).into_iter().flatten();
        for used in used.filter_map(|id| graph.members.get(id)) {
            if rank(used) > rank(path) {
                broken.push(format!("{path} may not use {used}, whose folder comes later"));
            }
        }
    }
    broken
}

/// Packages that are not named after their path.
pub(crate) fn misnamed(graph: &Graph) -> Vec<String> {
    let name_of = |path: &str| {
        let other = OTHER_NAMES.iter().find(|(folder, _)| *folder == path).map(|(_, name)| *name);
        let short = UNNAMED_FOLDERS.iter().find_map(|folder| path.strip_prefix(folder));
        other.or(short).unwrap_or(path).replace('/', "-")
    };
    let misnamed = graph.members.iter().filter(|(id, path)| graph.name(id) != name_of(path));
    misnamed
        .map(|(_, path)| format!("the package in {path} must be named {}", name_of(path)))
        .collect()
}

/// Folders of the repository that have no row in the codemap of `page`, or several.
pub(crate) fn unmapped(files: &[File], page: &str) -> Vec<String> {
    let text = files.iter().find(|file| file.path == page).and_then(|file| file.text.as_deref());
    let rows = |folder: &str| text.unwrap_or_default().matches(&format!("| `{folder}/` |")).count();

    let folders = files.iter().filter_map(|file| Some(file.path.split_once('/')?.0));
    let folders: BTreeSet<&str> = folders.filter(|folder| !folder.starts_with('.')).collect();
    let unmapped = folders.into_iter().filter(|folder| rows(folder) != 1);
    unmapped.map(|folder| format!("{folder}/ needs one row in the codemap of {page}")).collect()
}

fn top_folder(path: &str) -> &str {
    path.split_once('/').map_or(path, |(folder, _)| folder)
}
