//! Data folder ownership by node id. Under another id a node could vote twice in one election.

use std::{fs, io, path::Path};

use proto::id::NodeId;

use crate::{error::StartError, file::write_durably};

/// The file with the node's id.
pub(crate) const FILE: &str = "node";

/// Checks that a folder is a node's, and makes it so if nothing says whose it is. `sole` is the
/// only member of the cluster in a folder that has none of these files: its data is older than they
/// are.
pub(crate) fn claim(dir: &Path, node: NodeId, sole: Option<NodeId>) -> Result<(), StartError> {
    let owner = owner_of(dir)?;
    if let Some(owner) = owner.or(sole).filter(|owner| *owner != node) {
        return Err(StartError::OtherNode { dir: dir.to_owned(), owner: owner.0, node: node.0 });
    }
    write(dir, node)?;
    Ok(())
}

/// Writes the file unless it is right, and returns whether it had to.
pub(crate) fn write(dir: &Path, node: NodeId) -> io::Result<bool> {
    // A flipped bit may turn the newline into other white space, and still tells of the disk.
    let text = format!("{}\n", node.0);
    if fs::read(dir.join(FILE)).is_ok_and(|found| found == text.as_bytes()) {
        return Ok(false);
    }
    write_durably(&dir.join(FILE), text.as_bytes()).map(|()| true)
}

/// The node that a folder belongs to, if it says so.
///
/// # Errors
/// The file with the id is unreadable.
pub fn owner_of(dir: &Path) -> io::Result<Option<NodeId>> {
    let path = dir.join(FILE);
    match fs::read(&path) {
        Ok(text) => parse(&path, &String::from_utf8_lossy(&text)).map(Some),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Whether a node was ever started or restored in a folder.
///
/// # Errors
/// The folder is unreadable.
pub fn has_data(dir: &Path) -> io::Result<bool> {
    Ok(dir.join("log").try_exists()? || dir.join("store").try_exists()?)
}

fn parse(path: &Path, text: &str) -> io::Result<NodeId> {
    text.trim().parse().map(NodeId).map_err(|_| {
        let message = format!(
            "{} holds no node id: write this node's id into it, as `stoa cluster status` shows it",
            path.display()
        );
        io::Error::new(io::ErrorKind::InvalidData, message)
    })
}

#[cfg(test)]
mod tests {
    use proto::id::NodeId;

    use super::{FILE, claim, write};

    #[test]
    fn a_folder_belongs_to_the_first_node_that_used_it() {
        let dir = tempfile::tempdir().unwrap();
        claim(dir.path(), NodeId(13), None).unwrap();
        claim(dir.path(), NodeId(13), Some(NodeId(13))).unwrap();
        let error = claim(dir.path(), NodeId(14), None).unwrap_err().to_string();
        assert!(error.contains("node 13") && error.contains("node 14"), "{error}");
    }

    #[test]
    fn damage_that_leaves_the_id_readable_is_mended_too() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join(FILE), "13\x0b").unwrap();
        assert!(write(dir.path(), NodeId(13)).unwrap());
        assert!(!write(dir.path(), NodeId(13)).unwrap());
    }

    #[test]
    fn older_data_goes_by_the_only_member() {
        let dir = tempfile::tempdir().unwrap();
        claim(dir.path(), NodeId(2), Some(NodeId(1))).unwrap_err();
        claim(dir.path(), NodeId(1), Some(NodeId(1))).unwrap();
        claim(dir.path(), NodeId(2), None).unwrap_err();
    }
}
