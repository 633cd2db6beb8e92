//! The node starts its tasks through `platform_runtime::spawn`. Clippy's `disallowed-methods` would
//! hold tests and tools to that too.

use super::{File, budget::is_test, layers::ORDER};

const TOKIO_CALLS: [&str; 3] = ["tokio::spawn(", "task::spawn(", "task::spawn_blocking"];

/// Where a box would cost an allocation for each packet, chat message or segment of a stream.
const HOT_PATHS: [&str; 4] =
    ["sfu/", "im/server/src/hold.rs", "im/server/src/log/mod.rs", "node/gateway/src/http2.rs"];

/// Lines of the node's code that call Tokio directly.
pub(super) fn direct(files: &[File]) -> Vec<String> {
    let mut broken = Vec::new();

    for file in files.iter().filter(|file| is_checked(&file.path)) {
        for (index, line) in file.without_tests().lines().enumerate() {
            if TOKIO_CALLS.iter().any(|call| line.contains(call)) {
                let place = format!("{}:{}", file.path, index + 1);
                broken.push(format!("{place}: use spawn::task or spawn::blocking"));
            }
        }
    }
    broken
}

fn is_checked(path: &str) -> bool {
    let Some((folder, _)) = path.split_once('/') else { return false };
    let users = ORDER.iter().skip_while(|name| **name != "platform");
    let is_of_the_node = users.take_while(|name| **name != "sdk").any(|name| *name == folder);

    let is_source = path.ends_with(".rs") && path.contains("/src/");
    let is_for_tests = is_test(path) || path.ends_with("/testing.rs");
    let is_hot = HOT_PATHS.iter().any(|hot| path.starts_with(hot));
    is_of_the_node
        && is_source
        && !is_for_tests
        && !is_hot
        && !path.starts_with("platform/runtime/")
}
