//! What an upgrade tells the operator.

use super::plan::{Goal, Obstacle, Step, serves, voters};
use crate::{
    build_info::release,
    model::{Status, Supervisor},
};

const KUBERNETES: &str = "in Kubernetes, `helm upgrade` replaces the pods one by one and `helm rollback` goes back, and `kubectl rollout restart` restarts them; this command only checks";

pub(super) fn is_kubernetes(status: &Status) -> bool {
    let mut processes = status.nodes.iter().filter_map(|node| node.process.as_ref());
    processes.any(|process| process.supervisor == Supervisor::Kubernetes)
}

pub(super) fn obstacles(status: &Status, obstacles: &[Obstacle]) -> String {
    let mut lines: Vec<_> = obstacles.iter().map(Obstacle::to_string).collect();
    lines.extend(is_kubernetes(status).then(|| KUBERNETES.to_owned()));
    lines.join("\n  ")
}

/// The plan, and what it will cost.
pub(super) fn overview(status: &Status, steps: &[Step]) -> String {
    if is_kubernetes(status) {
        return format!("every node is ready; {KUBERNETES}");
    }
    if steps.is_empty() {
        return "nothing to do: every node is ready and runs the program on its disk. After a change of settings, use `stoa cluster restart`".to_owned();
    }
    let line = |Step { node, from, to, leads, .. }: &Step| {
        let hands_over = *leads && voters(status) > 1;
        let note = if hands_over { ", after handing over leadership" } else { "" };
        if from == to {
            format!("plan: restart node {node}{note}")
        } else {
            format!("plan: node {node} from {from} to {to}{note}")
        }
    };
    let warning = match (status.nodes.len(), voters(status)) {
        (1, _) => Some(
            "a single node: calls and chat pause until it is back. It takes a new feature level at its start, unless you ran `stoa cluster level hold`",
        ),
        (_, ..3) => Some("fewer than three voters: writes pause while a voter restarts"),
        _ => None,
    };
    steps.iter().map(line).chain(warning.map(str::to_owned)).collect::<Vec<_>>().join("\n")
}

/// What the command is called, and what it says when it is done.
pub(super) const fn words(goal: &Goal) -> (&'static str, &'static str) {
    match goal {
        Goal::Upgrade => ("upgrade", "every node runs the program on its disk"),
        Goal::Restart(_) => ("restart", "every node has restarted"),
    }
}

/// What to do after a failed step. `command` is the command line of this run.
pub(super) fn way_back(
    status: Option<&Status>,
    Step { node, from, to, .. }: &Step,
    command: impl Iterator<Item = String>,
) -> String {
    let ready = status.iter().flat_map(|status| &status.nodes).filter(|node| serves(node));
    let ready = match ready.map(|node| node.node.to_string()).collect::<Vec<_>>().join(", ") {
        none if none.is_empty() => none,
        nodes => format!(" Ready nodes: {nodes}."),
    };
    let stopped =
        format!("No further node was restarted.{ready} See `journalctl -u stoa` on node {node}.");
    if from == to {
        return format!(
            "{stopped}\nCorrect its configuration or the other cause, start it, and run this command again."
        );
    }

    let package = release(from).replacen('-', "~", 1);
    let command = command.map(shell_word).collect::<Vec<_>>().join(" ");
    format!(
        "{stopped}
To go on, fix the cause and run this command again. To go back to {from}:
    apt install --allow-downgrades ./stoa*_{package}[_+]*.deb  # those installed, on every node; or put the old file back
    systemctl restart stoa  # on node {node}
    {command}"
    )
}

fn shell_word(word: String) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        word
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

/// How to keep the way back open, if a higher level waits.
pub(super) fn level(status: &Status) -> Option<&'static str> {
    status.level.waits_for.as_ref()?;
    let is_held = status.nodes.iter().any(|node| node.holds == Some(true));
    (!is_held).then_some("after that only a backup leads back; `stoa cluster level hold` defers it")
}
