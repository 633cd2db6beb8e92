//! The former members of the groups that a restore has closed, as files for their import.

use std::{
    fs::{self, DirBuilder, File},
    io::{self, Write as _},
    os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _},
    path::{Path, PathBuf},
};

use proto::im::{NewMember, Role};
use serde_json::{Value, json};
use state_chat::model::limit::IMPORT_MAX;
use state_machine::restore::Roster;

/// Their folder in the data folder. No node reads or changes it.
const FOLDER: &str = "closed-groups";
/// The file that names each group, its owner and its files.
pub(super) const INDEX: &str = "groups.json";

/// Removes the files of an interrupted restore, which the next one may not replace.
pub(super) fn remove(data: &Path) -> io::Result<()> {
    let folder = data.join(FOLDER);
    if folder.exists() { fs::remove_dir_all(folder) } else { Ok(()) }
}

/// Writes one file for each request, and the index. Returns their folder, which only its owner can
/// read.
pub(super) fn write(data: &Path, rosters: &[Roster]) -> io::Result<PathBuf> {
    let folder = data.join(FOLDER);
    DirBuilder::new().mode(0o700).create(&folder)?;

    let mut index = Vec::new();
    for (number, roster) in (1_usize..).zip(rosters) {
        let mut files = Vec::new();
        for (page, members) in (1_usize..).zip(roster.members.chunks(IMPORT_MAX)) {
            let name = format!("members-{number}-{page}.json");
            let members = Vec::from_iter(members.iter().map(row));
            write_private(&folder.join(&name), &json!({ "members": members }))?;
            files.push(name);
        }
        index.push(json!({ "group": roster.group, "owner": roster.owner, "files": files }));
    }
    write_private(&folder.join(INDEX), &Value::Array(index))?;
    File::open(&folder)?.sync_all()?;
    Ok(folder)
}

fn row(member: &NewMember) -> Value {
    json!({
        "user": member.user,
        "role": if member.role == Role::Admin { "ROLE_ADMIN" } else { "ROLE_MEMBER" },
        "card": member.card,
        // As strings, since an editor may round large numbers.
        "joinedAt": member.joined_at.0.to_string(),
        "mutedUntil": member.muted_until.0.to_string(),
    })
}

fn write_private(path: &Path, value: &Value) -> io::Result<()> {
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(format!("{value:#}\n").as_bytes())?;
    file.sync_all()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use proto::time::LogTime;

    use super::*;

    #[test]
    fn a_large_group_is_split_into_private_files_that_one_request_takes() {
        let member = |number| NewMember {
            user: format!("user{number}").parse().unwrap(),
            role: Role::Member,
            card: String::new(),
            joined_at: LogTime(1),
            muted_until: LogTime(0),
        };
        let members = (0..=IMPORT_MAX).map(member).collect();
        let roster = Roster { group: "team".parse().unwrap(), owner: None, members };
        let data = tempfile::tempdir().unwrap();
        let folder = write(data.path(), &[roster]).unwrap();

        let read = |name: &str| -> Value {
            let path = folder.join(name);
            assert_eq!(path.metadata().unwrap().permissions().mode() & 0o077, 0);
            serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
        };
        let files = ["members-1-1.json", "members-1-2.json"];
        assert_eq!(read(INDEX), json!([{ "group": "team", "owner": null, "files": files }]));
        let rows = files.map(|name| read(name)["members"].as_array().unwrap().len());
        assert_eq!(rows, [IMPORT_MAX, 1]);
    }
}
