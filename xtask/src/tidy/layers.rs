//! The layout of ARCHITECTURE.md: the order of the folders, the names of packages, and purity.

use std::collections::BTreeSet;

use super::{File, edges::Graph};

/// A crate may use those of its own folder, and of the folders before it.
pub(crate) const ORDER: &[&str] = &[
    "workspace-hack",
    "proto",
    "runtime",
    "sfu",
    "mesh",
    "state",
    // It describes the bodies of every part, and uses no crate of ours.
    "proto/schema",
    "platform",
    "storage",
    "cluster",
    "rooms",
    "live",
    "phone",
    "im",
    "notify",
    "media",
    "meetings",
    "applications",
    "operators",
    "gateway",
    "manual",
    "node",
    "sdk",
    "examples",
    "loadgen",
    "chaos",
    "fuzz",
    "xtask",
];

/// Packages that decide and do nothing else.
pub(crate) const PURE: &[&str] = &[
    "proto",
    "sfu-rtp",
    "sfu-core",
    "sfu-relay",
    "state-rooms",
    "state-chat",
    "proto",
    "state-machine",
    "state-calls",
    "state-chat",
    "state-chat",
    "state-cluster",
    "state-library",
    "state-cluster",
    "state-cluster",
    "state-streams",
    "state-telephony",
    "state-registry",
    "platform-formats",
    "cluster-admin",
    "rooms-signal",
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
pub(crate) const STATE: &[&str] = &["state-rooms", "state-chat", "state-machine"];

/// The program's folder. Its package is named after the program, and it alone uses the gateway.
const NODE: &str = "node";
const GATEWAY: &str = "gateway";
/// It replaces a library, and must have that one's name.
const PATCH: &str = "cluster/base2histogram";
/// It belongs to the crate around it, and is apart only so as to have no dependencies.
const TRIGGER: &str = "xtask/workspace-hack/trigger";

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
            } else if used == GATEWAY && ![NODE, GATEWAY].contains(&path.as_str()) {
                broken.push(format!("{path} may not use {GATEWAY}: only {NODE} does"));
            }
        }
    }
    broken
}

/// Crates inside crates, and packages that are not named after their path.
pub(crate) fn misplaced(graph: &Graph) -> Vec<String> {
    let mut broken = Vec::new();

    for (id, path) in &graph.members {
        let is_inside = |outer: &&String| path != TRIGGER && path.starts_with(&format!("{outer}/"));
        if let Some(outer) = graph.members.values().find(is_inside) {
            broken.push(format!("{path} is a crate inside the crate {outer}"));
        }

        let name = path.replace('/', "-");
        if path != NODE && path != PATCH && graph.name(id) != name {
            broken.push(format!("the package in {path} must be named {name}"));
        }
    }
    broken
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
