//! Requests about accounts and relationships, read from the wire schema.

use std::collections::BTreeMap;

use cluster_http::Error;
use proto::im::account::{
    Allowed, ContactRules, CustomField, FriendRule, Platform, Profile, Visibility,
};
use state_chat::model::{
    command::{
        AccountAction, ChatAction, ContactRulesChange, FieldPart, FriendGroupAction, ProfileChange,
        RelationAction,
    },
    query::QueryKind,
};

use super::{ChatRequest, ParseResult, RequestActor, known, known_if_given, text, time};
use crate::wire::pb::{self, client_frame::Body};

pub(super) fn relation(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    let user = actor.user.clone();
    Ok(match body {
        Body::FriendRequest(ask) => {
            let action = if ask.cancel {
                RelationAction::Cancel
            } else {
                let pb::FriendRequest { message, source, remark, .. } = ask;
                RelationAction::Request { message, source, remark }
            };
            with(&ask.user, action)?
        }
        Body::FriendAnswer(answer) => {
            let accept = RelationAction::Accept { remark: answer.remark };
            with(&answer.user, if answer.accept { accept } else { RelationAction::Refuse })?
        }
        Body::FriendRemove(remove) => with(&remove.user, RelationAction::Unfriend)?,
        Body::FriendUpdate(update) => {
            let groups = update.groups.map(|groups| {
                let number = |number| u16::try_from(number);
                groups.numbers.into_iter().map(number).collect::<Result<_, _>>()
            });
            let groups = groups
                .transpose()
                .map_err(|_| Error::Malformed("groups contains an invalid friend group"))?;
            with(&update.user, RelationAction::SetFriend { remark: update.remark, groups })?
        }
        Body::Block(block) => {
            let off = block.unblock;
            with(&block.user, if off { RelationAction::Unblock } else { RelationAction::Block })?
        }
        Body::Follow(follow) => {
            let off = follow.unfollow;
            with(&follow.user, if off { RelationAction::Unfollow } else { RelationAction::Follow })?
        }
        Body::FriendGroupSet(set) => friend_group(set)?,
        Body::FriendList(list) => {
            ChatRequest::query(QueryKind::Friends(user, text::page(&list.after, list.limit)?))
        }
        Body::FriendRequestList(list) => {
            let page = text::page(&list.after, list.limit)?;
            let outgoing = list.outgoing;
            ChatRequest::query(if outgoing {
                QueryKind::RequestsOut(user, page)
            } else {
                QueryKind::RequestsIn(user, page)
            })
        }
        Body::BlockList(list) => {
            ChatRequest::query(QueryKind::Blocks(user, text::page(&list.after, list.limit)?))
        }
        Body::FollowList(list) => {
            let page = text::page(&list.after, list.limit)?;
            let followers = list.followers;
            ChatRequest::query(if followers {
                QueryKind::Followers(user, page)
            } else {
                QueryKind::Following(user, page)
            })
        }
        Body::FriendGroupList(_) => ChatRequest::query(QueryKind::FriendGroups(user)),
        Body::RelationGet(get) => {
            let peer = text::user(&get.user)?;
            ChatRequest::query(QueryKind::Relation { user, peer })
        }
        _ => return Err(Error::Unsupported("this request")),
    })
}

fn with(peer: &str, action: RelationAction) -> ParseResult {
    Ok(ChatRequest::change(ChatAction::Relation { peer: text::user(peer)?, action }))
}

fn friend_group(set: pb::FriendGroupSet) -> ParseResult {
    let malformed = |_| Error::Malformed("number is not a valid friend group");
    let number = u16::try_from(set.number).map_err(malformed)?;
    let name = set.name.clone();
    let name = text::label(name);
    let action = match (number, name.is_empty()) {
        (0, _) if !set.existing => FriendGroupAction::Create { name },
        (_, true) => FriendGroupAction::Remove { number },
        (_, false) => FriendGroupAction::Rename { number, name },
    };
    Ok(ChatRequest::change(ChatAction::FriendGroup(action)).with_subject(set.name))
}

pub(super) fn account(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    let user = actor.user.clone();
    let own = |action| ChatRequest::change(ChatAction::Account { user: user.clone(), action });
    Ok(match body {
        Body::ProfileGet(get) if get.users.is_empty() => {
            ChatRequest::query(QueryKind::Profiles(vec![user]))
        }
        Body::ProfileGet(get) => {
            ChatRequest::query(QueryKind::Profiles(text::users("users", &get.users)?))
        }
        Body::ProfileSet(set) => own(update_profile(set)?),
        Body::DeviceList(_) => ChatRequest::query(QueryKind::Devices(user)),
        Body::DeviceRemove(remove) => {
            own(AccountAction::Logout { session: text::session(&remove.session)? })
        }
        Body::AccountGet(_) => ChatRequest::query(QueryKind::Account(user)),
        Body::ContactRulesSet(set) => {
            own(AccountAction::ChangeRules(read_rules_change(&set.rules.unwrap_or_default())?))
        }
        _ => return Err(Error::Unsupported("this request")),
    })
}

fn update_profile(set: pb::ProfileSet) -> Result<AccountAction, Error> {
    let kept = kept_parts(&set);
    let change = Box::new(profile_change(set)?);
    Ok(if kept.is_empty() {
        AccountAction::UpdateProfile(change)
    } else {
        AccountAction::UpdateProfileKeeping { change, kept }
    })
}

/// The part that is absent, of each custom field that is set.
fn kept_parts(set: &pb::ProfileSet) -> BTreeMap<String, FieldPart> {
    let absent = |field: &pb::CustomField| match (&field.value, field.visibility) {
        _ if is_removal(field) => None,
        (None, _) => Some(FieldPart::Value),
        (_, None) => Some(FieldPart::Visibility),
        (Some(_), Some(_)) => None,
    };
    set.custom.iter().filter_map(|(key, field)| Some((key.clone(), absent(field)?))).collect()
}

/// An empty value removes a custom field, and so does an empty object.
fn is_removal(field: &pb::CustomField) -> bool {
    field.value.as_ref().map_or_else(|| field.visibility.is_none(), String::is_empty)
}

fn profile_change(set: pb::ProfileSet) -> Result<ProfileChange, Error> {
    let gender = set.gender.map(u8::try_from).transpose();
    let custom = set.custom.into_iter().map(|(key, field)| {
        let set = (!is_removal(&field)).then(|| read_field(field)).transpose()?;
        Ok::<_, Error>((key, set))
    });
    Ok(ProfileChange {
        name: set.name,
        avatar: set.avatar,
        about: set.about,
        gender: gender.map_err(|_| Error::Malformed("gender is above 255"))?,
        birthday: set.birthday.map(|day| time::day("birthday", day)).transpose()?,
        custom: custom.collect::<Result<_, _>>()?,
    })
}

/// A first profile: what is absent is empty.
///
/// # Errors
/// A field is invalid; the error names it.
pub fn profile(set: pb::ProfileSet) -> Result<Profile, Error> {
    let kept = kept_parts(&set);
    let change = profile_change(set)?.completed(&kept, &Profile::default());
    let custom = change.custom.into_iter().filter_map(|(key, field)| Some((key, field?)));
    Ok(Profile {
        name: change.name.unwrap_or_default(),
        avatar: change.avatar.unwrap_or_default(),
        about: change.about.unwrap_or_default(),
        gender: change.gender.unwrap_or_default(),
        birthday: change.birthday.unwrap_or_default(),
        custom: custom.collect(),
        version: 0,
    })
}

fn read_field(field: pb::CustomField) -> Result<CustomField, Error> {
    // An unknown visibility may be stricter than any known one.
    let visibility = match known("visibility", field.visibility.unwrap_or_default())? {
        pb::Visibility::Public => Visibility::Public,
        pb::Visibility::Friends => Visibility::Friends,
        pb::Visibility::Private => Visibility::Private,
    };
    Ok(CustomField { value: field.value.unwrap_or_default(), visibility })
}

/// A platform from its wire form.
pub const fn read_platform(platform: pb::Platform) -> Platform {
    match platform {
        pb::Platform::Web => Platform::Web,
        pb::Platform::Ios => Platform::Ios,
        pb::Platform::Android => Platform::Android,
        pb::Platform::Windows => Platform::Windows,
        pb::Platform::Mac => Platform::Mac,
        pb::Platform::Linux => Platform::Linux,
        pb::Platform::Other => Platform::Other,
    }
}

/// The contact rules of a new account: those that are given, and else the defaults.
///
/// # Errors
/// A field is invalid; the error names it.
pub fn read_rules(rules: &pb::ContactRules) -> Result<ContactRules, Error> {
    Ok(read_rules_change(rules)?.applied_to(ContactRules::default()))
}

fn read_rules_change(rules: &pb::ContactRules) -> Result<ContactRulesChange, Error> {
    let allowed = |allowed| match allowed {
        pb::Allowed::Anyone => Allowed::Anyone,
        pb::Allowed::Friends => Allowed::Friends,
        pb::Allowed::Nobody => Allowed::Nobody,
    };
    Ok(ContactRulesChange {
        friends: known_if_given("friends", rules.friends)?.map(|friends| match friends {
            pb::FriendRule::Approval => FriendRule::Approval,
            pb::FriendRule::Anyone => FriendRule::Anyone,
            pb::FriendRule::Nobody => FriendRule::Nobody,
        }),
        messages: known_if_given("messages", rules.messages)?.map(allowed),
        invitations: known_if_given("invitations", rules.invitations)?.map(allowed),
        omits_zeros: false,
    })
}
