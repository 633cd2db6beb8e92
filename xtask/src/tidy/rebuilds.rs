//! How many crates an edit of a domain recompiles. One type that a low crate takes from a domain
//! can double that number, and no test would notice.

use super::edges::Graph;

/// Each crate in this folder has a budget.
pub(crate) const FOLDER: &str = "state/";

/// The most crates that an edit recompiles in a build without tests, the edited one included.
pub(crate) const BUDGETS: &[(&str, usize)] = &[
    // The core, and the rules below it, which nearly every part needs.
    ("state/machine", 35),
    ("state/rooms", 36),
    // The domains of one product. Chat's use those of calls and streams.
    ("state/calls", 22),
    ("state/chat", 14),
    ("state/cluster", 18),
    ("state/library", 16),
    ("state/streams", 24),
    ("state/telephony", 23),
    // Itself, the replica and the program. Whatever else linked it would be recompiled with every
    // domain.
    ("state/registry", 3),
];

/// The crates in `folder` that are over their budget, or have none.
pub(crate) fn over_budget(graph: &Graph, folder: &str, budgets: &[(&str, usize)]) -> Vec<String> {
    let mut broken = Vec::new();

    for (id, path) in graph.members.iter().filter(|(_, path)| path.starts_with(folder)) {
        let Some((_, budget)) = budgets.iter().find(|(budgeted, _)| budgeted == path) else {
            broken.push(format!("{path} needs a budget in xtask/src/tidy/rebuilds.rs"));
            continue;
        };

        let recompiled: Vec<&str> = graph.recompiled(id).iter().map(|id| graph.name(id)).collect();
        if recompiled.len() > *budget {
            broken.push(format!(
                "an edit of {path} recompiles {} crates, and may {budget}: {}",
                recompiled.len(),
                recompiled.join(", ")
            ));
        }
    }
    broken
}
