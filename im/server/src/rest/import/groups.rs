//! The import of groups, and of the channels of communities.

use cluster_http::Error;
use im_core::{
    requests::{self, time},
    wire::pb,
};
use proto::{
    im::id::{ClientKey, UserId},
    time::LogTime,
};
use state_chat::model::{
    command::{ChatAction, NewChannel, NewGroup, OldChannel, OldGroup},
    group::{Announcement, GroupInfo},
    limit::IMPORT_MAX,
};

use super::{ImportBody, Importer, Row, Rows, import_rows, with_ignored};

/// Imports the groups first, so that a channel finds its community in any row of the request.
pub(super) async fn import_groups(
    importer: &mut Importer<'_>,
    body: &mut ImportBody,
) -> Result<Vec<pb::ImportedRow>, Error> {
    let now = importer.chat.shared.clock.now();
    let Rows { rows, ignored } = body.take::<pb::GroupImport>("groups")?;
    let count: usize = rows.iter().flatten().map(|group| group.members.len() + 1).sum();
    if count > IMPORT_MAX {
        let what = "groups and members of one request";
        return Err(Error::TooMany { what, limit: IMPORT_MAX });
    }

    let is_channel =
        |row: &Row<pb::GroupImport>| row.as_ref().is_ok_and(|row| !row.community.is_empty());
    let are_channels: Vec<bool> = rows.iter().map(is_channel).collect();
    let (channels, groups) = rows.into_iter().partition(is_channel);
    let groups = Rows { rows: groups, ignored: Vec::new() }.map(|row| group(&row, now));
    let channels = Rows { rows: channels, ignored: Vec::new() }.map(|row| channel(&row, now));

    let of_groups = |groups| ChatAction::ImportGroups { groups };
    let of_channels = |channels| ChatAction::ImportChannels { channels };
    let mut groups = import_rows(importer, groups, of_groups).await?.into_iter();
    let mut channels = import_rows(importer, channels, of_channels).await?.into_iter();

    let next = |is_channel| if is_channel { channels.next() } else { groups.next() };
    Ok(with_ignored(are_channels.into_iter().filter_map(next).collect(), &ignored))
}

fn group(row: &pb::GroupImport, now: LogTime) -> Row<OldGroup> {
    if row.private {
        return Err(Error::field("private", "this is for a channel, which needs `community`"));
    }

    let kind = requests::read_kind(row.kind());
    let rules = row.rules.as_ref().map(|rules| requests::read_group_rules(kind, rules));
    Ok(OldGroup {
        group: requests::unchecked_id("id", &row.id)?,
        owner: requests::unchecked_id("owner", &row.owner)?,
        new: NewGroup {
            key: ClientKey::default(),
            kind,
            info: info(row),
            rules: rules.transpose()?,
            members: members(row)?,
        },
        created_at: time::past("createdAt", row.created_at, now)?,
    })
}

fn channel(row: &pb::GroupImport, now: LogTime) -> Row<OldChannel> {
    let of_community = [
        ("owner", !row.owner.is_empty()),
        ("kind", !matches!(row.kind(), pb::GroupKind::Private | pb::GroupKind::Community)),
        ("rules", row.rules.is_some()),
    ];
    if let Some((field, _)) = of_community.into_iter().find(|(_, is_given)| *is_given) {
        return Err(Error::field(field, "a channel takes this from its community; leave it out"));
    }
    if !row.private && !row.members.is_empty() {
        return Err(Error::field("members", "only a private channel has members of its own"));
    }

    Ok(OldChannel {
        channel: requests::unchecked_id("id", &row.id)?,
        new: NewChannel {
            key: ClientKey::default(),
            community: requests::unchecked_id("community", &row.community)?,
            info: info(row),
            is_private: row.private,
            members: members(row)?,
        },
        created_at: time::past("createdAt", row.created_at, now)?,
    })
}

fn info(row: &pb::GroupImport) -> GroupInfo {
    GroupInfo {
        name: row.name.clone(),
        avatar: row.avatar.clone(),
        about: row.about.clone(),
        notice: Announcement { text: row.notice.clone(), ..Announcement::default() },
        custom: row.custom.clone(),
    }
}

fn members<C: FromIterator<UserId>>(row: &pb::GroupImport) -> Row<C> {
    row.members.iter().map(|user| requests::unchecked_id("members", user)).collect()
}
