//! The command that carries out a plan.

use std::collections::BTreeSet;

use cluster_http::Error;
use proto::{
    im::{
        ClientKey, Credential, GroupId, NewMember, Profile, Role, UserId,
        account::{ContactRules, NewAccount},
    },
    time::LogTime,
};
use state_chat::{
    model::{
        Actor, ChatAction, ChatCommand, GroupKind,
        command::{AccountAction, ExtraRules, GroupAction, NewGroup, ProfileChange},
        group::{GroupInfo, GroupRules, InviteRule},
        limit::IMPORT_MAX,
    },
    rosters::RosterCommand,
};

use super::{
    passwords::IssuedPassword,
    plan::{Class, Plan},
};

/// Teachers decide who is in a class, and a pupil who comes later reads what was handed out.
const CLASS_RULES: GroupRules =
    GroupRules { invite: InviteRule::Admins, open_history: true, ..GroupKind::Private.rules() };

/// The command of a plan without problems. `passwords` has one entry for each person.
pub(super) fn of(
    plan: &Plan,
    passwords: &[Option<IssuedPassword>],
) -> Result<RosterCommand, Error> {
    let mut command = RosterCommand::default();
    let mut new_accounts = Vec::new();
    for (person, password) in plan.people.iter().zip(passwords) {
        let user = person.user.clone().ok_or(Error::Internal)?;
        let name = person.line.name.clone();
        let stored = person.stored.as_ref();

        if person.line.teacher && !stored.is_some_and(|stored| stored.is_room_owner) {
            command.room_owners.push(user.clone());
        }
        let listed_name = stored.and_then(|stored| stored.listed_name);
        if stored.is_none() || (!name.is_empty() && listed_name != Some(person.digest)) {
            command.listed_people.push((user.clone(), person.digest));
        }

        if stored.is_none() {
            let hash = password.as_ref().ok_or(Error::Internal)?.hash.clone();
            new_accounts.push(NewAccount {
                user,
                credential: Credential::Password(hash),
                profile: Profile { name, ..Profile::default() },
                rules: ContactRules::default(),
            });
        } else if person.former_name().is_some() {
            let change = Box::new(ProfileChange { name: Some(name), ..ProfileChange::default() });
            let action = AccountAction::UpdateProfile(change);
            command.steps.push(step(None, ChatAction::Account { user, action }));
        }
    }

    for accounts in new_accounts.chunks(IMPORT_MAX) {
        command.steps.push(step(None, ChatAction::ImportAccounts { accounts: accounts.to_vec() }));
    }
    for class in &plan.classes {
        add_class(&mut command, class)?;
    }
    Ok(command)
}

fn add_class(command: &mut RosterCommand, class: &Class) -> Result<(), Error> {
    let key = ClientKey(rand::random());
    let group: GroupId = match &class.stored {
        Some(group) => group.clone(),
        None => key.to_string().parse().map_err(|_| Error::Internal)?,
    };
    command.listed_groups.push((group.clone(), class.digest));
    let mut act = |user: Option<&UserId>, action| {
        command.steps.push(step(user, ChatAction::Group { group: group.clone(), action }));
    };

    let mut members = Vec::new();
    for (user, role) in &class.joining {
        if *role == Role::Owner {
            let new = Box::new(NewGroup {
                key,
                kind: GroupKind::Private,
                info: GroupInfo { name: class.name.clone(), ..GroupInfo::default() },
                rules: Some(CLASS_RULES),
                members: BTreeSet::new(),
            });
            let extra = ExtraRules { members_edit: Some(false), ..ExtraRules::default() };
            act(Some(user), GroupAction::CreateWithExtraRules { new, extra });
        } else {
            members.push(NewMember {
                user: user.clone(),
                role: *role,
                card: String::new(),
                joined_at: LogTime(0),
                muted_until: LogTime(0),
            });
        }
    }
    for members in members.chunks(IMPORT_MAX) {
        act(None, GroupAction::Import { members: members.to_vec() });
    }
    for user in &class.promoted {
        act(None, GroupAction::SetRole { user: user.clone(), role: Role::Admin });
    }
    Ok(())
}

fn step(user: Option<&UserId>, action: ChatAction) -> ChatCommand {
    ChatCommand { actor: Actor::Backend { user: user.cloned() }, action }
}
