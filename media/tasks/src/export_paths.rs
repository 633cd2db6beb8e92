//! The [claims](state_machine::path_claims) of all that the library writes to buckets and folders.

use media_model::{Fault, location::ObjectPath};
use proto::error::NodeError;
use state_machine::path_claims::{PathClaims, PathCommand, PathHash, PathWriter};

use crate::{Tasks, rules::names::normalised};

/// Begins the warning of a step that has replaced a file, whose path follows.
pub const REPLACED_WARNING: &str = "the export replaced the file";
/// The label with the time that Tencent's API has put into a task's names. Such names look spelt
/// out, but ask to replace no file.
pub const TIMESTAMP_LABEL: &str = "OutputTimestamp";
/// A suffix has so many hexadecimal digits of its writer's id.
const SUFFIX_DIGITS: usize = 10;

impl Tasks {
    /// Claims all the paths, or none and returns `false`. The writer has seen files at the
    /// `occupied` ones.
    ///
    /// # Errors
    /// The log refuses the command.
    pub async fn claim_paths(
        &self,
        writer: &PathWriter,
        objects: &[ObjectPath],
        occupied: &[ObjectPath],
        may_replace: bool,
    ) -> Result<bool, Fault> {
        let log = &self.context.log;

        let hash_of = |object: &ObjectPath| {
            let stored = self.parts.sources.in_store(object);
            PathHash::new(&stored.location, &normalised(&stored.path))
        };
        let command = PathCommand::Claim {
            writer: writer.clone(),
            paths: objects.iter().map(hash_of).collect(),
            occupied: occupied.iter().map(hash_of).collect(),
            may_replace,
        };
        Ok(log.submit_until_applied::<PathClaims>(&command).await.map_err(NodeError::from)?)
    }
}

/// What follows the names of a writer whose claim is refused. Its id is derived without a prefix.
#[must_use]
pub fn suffix_of(writer: &PathWriter) -> String {
    let digits: String = writer.id.trim_start_matches('_').chars().take(SUFFIX_DIGITS).collect();
    format!("-{digits}")
}
