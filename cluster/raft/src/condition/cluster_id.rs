//! The cluster's identity in a data folder. The rows have it, and so every snapshot; the log and
//! the file `cluster-id` have the id. A part that was swapped is outvoted by the others.

use std::{fs, io, path::Path};

use proto::{
    cluster::{ClusterId, ClusterIdentity},
    store::{Batch, View, space},
};

use crate::file::write_durably;

pub(crate) const FILE: &str = "cluster-id";
/// Written only with `Rule::ClusterId`.
const IDENTITY_KEY: &[u8] = &[space::CLUSTER, b'i'];

pub(crate) fn draw() -> ClusterId {
    ClusterId(rand::random())
}

pub(crate) fn read(view: &dyn View) -> Option<ClusterIdentity> {
    postcard::from_bytes(&view.get(IDENTITY_KEY)?).ok()
}

pub(crate) fn batch(identity: &ClusterIdentity) -> io::Result<Batch> {
    let mut batch = Batch::new();
    batch.put(IDENTITY_KEY.to_vec(), postcard::to_vec(identity).map_err(io::Error::other)?);
    Ok(batch)
}

/// The id in a folder's file; `None` also if that is unreadable.
pub(crate) fn read_file(dir: &Path) -> Option<ClusterId> {
    fs::read_to_string(dir.join(FILE)).ok()?.strip_suffix('\n')?.parse().ok()
}

/// Writes the file unless it is right, and returns whether it had to.
pub(crate) fn write_file(dir: &Path, id: ClusterId) -> io::Result<bool> {
    // A flipped bit may change only the case of a digit, and still tells of the disk.
    let text = format!("{id}\n");
    if fs::read(dir.join(FILE)).is_ok_and(|found| found == text.as_bytes()) {
        return Ok(false);
    }
    write_durably(&dir.join(FILE), text.as_bytes()).map(|()| true)
}

/// The id that more parts have than any other. `Err` if there is none such.
pub(crate) fn most_common(ids: &[ClusterId]) -> Result<Option<ClusterId>, Tie> {
    let count = |id: &ClusterId| ids.iter().filter(|other| *other == id).count();
    let Some(most) = ids.iter().max_by_key(|id| count(id)) else { return Ok(None) };
    let is_tie = ids.iter().any(|id| id != most && count(id) == count(most));
    if is_tie { Err(Tie) } else { Ok(Some(*most)) }
}

/// As many parts belong to one cluster as to another.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Tie;

#[cfg(test)]
mod tests {
    use super::{ClusterId, Tie, most_common};

    #[test]
    fn one_foreign_part_is_outvoted_and_an_even_split_decides_nothing() {
        let [own, other] = [ClusterId([1; 16]), ClusterId([2; 16])];
        assert_eq!(most_common(&[]), Ok(None));
        assert_eq!(most_common(&[other, own, own]), Ok(Some(own)));
        assert_eq!(most_common(&[own, other]), Err(Tie));
        assert_eq!(most_common(&[own, other, other, own]), Err(Tie));
    }
}
