//! Account queries.

use proto::{
    im::{Account, Profile, Reject, UserId, reject::Part},
    store::View,
};
use proto_chat as pb;

use super::Reader;
use crate::{
    ChatRows, check, key,
    model::{QueryKind, Response, limit::PAGE_MAX},
    profile::{self, Relationship},
    session, to_wire,
};

pub(super) fn respond(reader: &Reader<'_>, ask: &QueryKind) -> Result<Response, Reject> {
    match ask {
        QueryKind::Account(user) => {
            reader.only(user)?;
            Ok(Response::Account(to_wire::account(user.as_str(), &stored(reader, user)?)))
        }
        QueryKind::Devices(user) => {
            reader.only(user)?;
            let devices = session::devices(reader.view, user);
            let devices = devices.iter().map(|(id, device)| to_wire::device(id, device)).collect();
            Ok(Response::Devices(pb::Devices { devices }))
        }
        QueryKind::Profiles(users) => {
            check::within(Part::List, users.len(), PAGE_MAX)?;
            let profiles = users.iter().filter_map(|user| profile(reader, user)).collect();
            Ok(Response::Profiles(pb::Profiles { profiles }))
        }
        _ => Err(Reject::NotPermitted),
    }
}

pub(super) fn stored(reader: &Reader<'_>, user: &UserId) -> Result<Account, Reject> {
    reader.read(&key::account(user)).ok_or_else(|| Reject::AccountNotFound { user: user.clone() })
}

/// An account's profile as the viewer may see it.
pub(super) fn profile(reader: &Reader<'_>, user: &UserId) -> Option<pb::Profile> {
    reader.read(&key::account(user))?;
    Some(to_wire::profile(user.as_str(), &shown_profile(reader.view, reader.viewer, user)))
}

/// The fields of a profile that `viewer`, or else the back end, may see.
pub(crate) fn shown_profile(view: &dyn View, viewer: Option<&UserId>, user: &UserId) -> Profile {
    let rows = ChatRows(view);
    let closeness = match viewer {
        None => Relationship::Owner,
        Some(viewer) if viewer == user => Relationship::Owner,
        // A friendship outlasts a block.
        Some(viewer) if rows.has_blocked(user, viewer) => Relationship::Stranger,
        Some(viewer) if view.get(key::friend(user, viewer).bytes()).is_some() => {
            Relationship::Friend
        }
        Some(_) => Relationship::Stranger,
    };
    profile::shown_to(rows.profile(user).unwrap_or_default(), closeness)
}
