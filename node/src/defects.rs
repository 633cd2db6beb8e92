//! Settings that would let anybody in, or that cannot work although the rest of the node does.
//!
//! `stoa check` and a new node refuse them, and so does a reload that adds one. A node that has
//! data starts, because an upgrade must not stop it. It runs without what would let anybody in, and
//! reports a critical finding.

use std::{fs, path::Path};

use anyhow::ensure;
use platform_runtime::conditions::Condition;
use proto::id::NodeId;

use crate::{addresses, config::Config};

const SETTING_REFUSED: Condition = Condition::new(
    "settingRefused",
    "Correct the setting in the files of all nodes, and reload them. `stoa check` lists each one.",
    "/docs/reference/operating.html#refused-settings",
)
.critical();

/// In the data folder: the defects with which the node runs, one on each line.
const FILE: &str = "refused-settings";

/// A sentence for each defect of a configuration as it was written.
pub(crate) fn find(config: &Config) -> Vec<String> {
    [config.open_access(), unworkable(config)].concat()
}

/// Refuses the defects, except those that the node has `already`.
pub(crate) fn refuse(defects: &[String], already: &[String]) -> anyhow::Result<()> {
    let new = defects.iter().filter(|defect| !already.contains(defect));
    let new: Vec<&str> = new.map(String::as_str).collect();
    ensure!(new.is_empty(), new.join("\n"));
    Ok(())
}

/// The defects with which the node of this data folder runs.
pub(crate) fn of_running_node(data: &Path) -> Vec<String> {
    fs::read_to_string(data.join(FILE)).unwrap_or_default().lines().map(str::to_owned).collect()
}

/// Raises the finding for the defects with which a node runs, or clears it, and notes them in its
/// `data` folder.
pub(crate) fn report(node: NodeId, data: &Path, defects: &[String]) {
    // The node checks each reload itself, so a wrong file only makes `stoa check` disagree with it.
    let file = data.join(FILE);
    let _ = if defects.is_empty() {
        fs::remove_file(file)
    } else {
        fs::write(file, defects.join("\n"))
    };

    for defect in defects {
        // Finding: settingRefused.
        tracing::error!("a setting is refused: {defect}");
    }
    let text =
        format!("Node {} refuses a part of its configuration: {}", node.0, defects.join(". "));
    SETTING_REFUSED.set(&node.0.to_string(), (!defects.is_empty()).then_some(text));
}

fn unworkable(config: &Config) -> Vec<String> {
    let bind = config.media_bind();
    let unheard = config.rtc.node_ips.iter().filter(|ip| !addresses::is_heard(bind, **ip));
    let mut defects: Vec<String> =
        unheard.map(|ip| addresses::unheard("rtc.node_ips", *ip, bind)).collect();

    // A browser that is given one URL of another scheme makes no connection at all.
    if !config.rtc.ice_servers.iter().flat_map(|server| &server.urls).all(|url| is_ice_url(url)) {
        defects.push("rtc.ice_servers.urls must begin with stun:, turn: or turns:".to_owned());
    }
    if config.ignores_section("callbacks") {
        defects.push(
            "[callbacks] is not read from keys_file, so its back ends guard nothing; move it to the configuration file".to_owned(),
        );
    }
    if !config.cluster.has_valid_http() {
        defects.push("cluster.http must be a URL such as https://a.example.org".to_owned());
    }

    let stores = [
        ("live.store", &config.live.store),
        ("files.store", &config.files.store),
        ("library.storage.store", &config.library.storage.store),
    ];
    for (section, _) in stores.iter().filter(|(_, store)| store.bucket.contains("://")) {
        defects.push(format!(
            "{section}.bucket must be just a name such as \"recordings\"; the URL belongs in endpoint, and a path in folder"
        ));
    }
    defects
}

fn is_ice_url(url: &str) -> bool {
    let scheme = url.split_once(':').map(|(scheme, _)| scheme.to_ascii_lowercase());
    matches!(scheme.as_deref(), Some("stun" | "stuns" | "turn" | "turns"))
}
