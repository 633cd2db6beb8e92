//! User profiles and their visibility.

use proto::{
    im::{
        Profile, Reject, UserId,
        account::Visibility,
        reject::{LimitKind, Part},
    },
    level::Rule,
};

use crate::{
    actor::existing,
    check, key, member_index,
    model::{
        ChatEvent, ChatReply, Entity,
        command::ProfileChange,
        limit::{ABOUT_BYTES_MAX, CUSTOM_FIELDS_MAX, NAME_BYTES_MAX, URL_BYTES_MAX},
    },
    tx::Tx,
};

/// Refuses what is too long.
pub(crate) fn check(profile: &Profile) -> Result<(), Reject> {
    check::within(Part::Name, profile.name.len(), NAME_BYTES_MAX)?;
    check::within(Part::Url, profile.avatar.len(), URL_BYTES_MAX)?;
    check::within(Part::About, profile.about.len(), ABOUT_BYTES_MAX)?;
    check::at_most(LimitKind::Fields, profile.custom.len(), CUSTOM_FIELDS_MAX)?;
    profile.custom.iter().try_for_each(|(key, field)| check::field(key, &field.value))
}

/// Changes a profile.
pub(crate) fn update(
    tx: &mut Tx<'_>,
    user: &UserId,
    change: &ProfileChange,
) -> Result<ChatReply, Reject> {
    existing(tx, user)?;
    let before: Profile = tx.read(&key::profile(user)).unwrap_or_default();
    let mut profile = before.clone();
    profile.name = change.name.clone().unwrap_or(profile.name);
    profile.avatar = change.avatar.clone().unwrap_or(profile.avatar);
    profile.about = change.about.clone().unwrap_or(profile.about);
    profile.gender = change.gender.unwrap_or(profile.gender);
    profile.birthday = change.birthday.unwrap_or(profile.birthday);
    for (key, field) in &change.custom {
        match field {
            Some(field) => profile.custom.insert(key.clone(), field.clone()),
            None => profile.custom.remove(key),
        };
    }
    check(&profile)?;
    if profile != before {
        profile.version += 1;
        tx.put(key::profile(user), &profile);
        tx.changed(user, Entity::Profile);
        tx.emit(ChatEvent::ProfileChanged { user: user.clone(), version: profile.version });
        record_change(tx, user);
    }
    if profile.name != before.name {
        member_index::on_renamed(tx, user);
    }
    Ok(ChatReply::Done)
}

/// Records the time of a change, by which the syncs of friends and peers find it.
pub(crate) fn record_change(tx: &mut Tx<'_>, user: &UserId) {
    if tx.level.has(Rule::PeerSync) {
        let now = tx.at;
        tx.put(key::profile_changed(user), &now);
    }
}

/// How close the viewer of a profile is to its owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Relationship {
    Stranger,
    Friend,
    Owner,
}

/// The profile without what the viewer may not see.
pub(crate) fn shown_to(mut profile: Profile, viewer: Relationship) -> Profile {
    if viewer < Relationship::Friend {
        profile.birthday = 0;
    }
    profile.custom.retain(|_, field| {
        let needed = match field.visibility {
            Visibility::Public => Relationship::Stranger,
            Visibility::Friends => Relationship::Friend,
            Visibility::Private => Relationship::Owner,
        };
        viewer >= needed
    });
    profile
}
