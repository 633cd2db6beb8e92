//! What pulls and recordings on request share: their limit, and the files in which a data folder
//! may still hold them.

use std::{collections::BTreeMap, fs, io, path::Path};

use cluster_http::Error;
use cluster_log::jobs::JobQueue;
use proto::error::NodeError;
use serde::de::DeserializeOwned;

/// Refuses a new job if there are `per_node`, the value of `key`, for each node that could run
/// them. `reserved` places are kept for tasks.
pub(crate) fn check_capacity(
    queue: &JobQueue,
    name: &str,
    key: &str,
    per_node: usize,
    reserved: usize,
) -> Result<(), Error> {
    let limit = per_node * queue.log().reachable().len();
    if queue.count() + reserved < limit || queue.job(name).is_some() {
        return Ok(());
    }
    let message = format!("{key} is reached: {per_node} for each node, {limit} in all");
    Err(NodeError { message, ..cluster_http::overloaded() }.into())
}

/// The entries of a file, which is a JSON object by name; none if it does not exist.
pub(crate) fn read<T: DeserializeOwned>(file: &Path) -> io::Result<BTreeMap<String, T>> {
    match fs::read(file) {
        Ok(text) => Ok(serde_json::from_slice(&text)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(BTreeMap::new()),
        Err(error) => Err(error),
    }
}
