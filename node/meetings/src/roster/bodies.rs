//! The requests and responses of rosters.

use proto::im::UserId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::plan::{Class, Person, Plan};

/// A list of people with their groups.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Roster {
    /// At most 2,000 people, with 500 groups and 10,000 memberships.
    pub(super) accounts: Vec<RosterLine>,
    /// A random text of at least 16 bytes, which an import needs. For a day, a request with the
    /// same seed returns the same first passwords again, so a lost response loses none.
    pub(super) password_seed: String,
}

/// A person of a roster. It needs a name or a user id.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct RosterLine {
    /// The display name.
    pub(super) name: String,
    /// The user id. Without it, the account is found by its name and groups, or gets a free id.
    pub(super) user: String,
    /// What a free id begins with. By default, that is the Latin letters of the name.
    pub(super) suggested_user: String,
    /// The first password of a new account. By default, one is made.
    pub(super) password: String,
    /// The names of the person's groups.
    pub(super) groups: Vec<String>,
    /// A teacher may own rooms. The first teacher of a new group owns it, and the others are its
    /// administrators.
    pub(super) teacher: bool,
    /// Answers the problems `maybeSamePerson` and `userOfOther`. True also corrects the name.
    pub(super) same_person: Option<bool>,
}

/// What an import would do, or has done.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct RosterResult {
    /// Whether the list is stored. If not, nothing of it is.
    pub(super) imported: bool,
    /// The passwords that repetitions of this import have yet to hash.
    pub(super) passwords_left: usize,
    /// One for each person of the request, in its order.
    pub(super) accounts: Vec<RosterAccount>,
    groups: Vec<RosterGroup>,
}

/// The account of a person of a roster.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct RosterAccount {
    /// Empty while a problem leaves it open.
    user: String,
    /// Whether it existed before this request.
    exists: bool,
    /// The name that it had, if the list corrects it.
    #[serde(skip_serializing_if = "Option::is_none")]
    former_name: Option<String>,
    /// The groups that it was not in.
    joins: Vec<String>,
    /// After an import: its first password, unless that was changed or is from another import.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) password: Option<String>,
    problems: Vec<RosterProblem>,
}

/// A group of a roster.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct RosterGroup {
    name: String,
    /// Whether it existed before this request.
    exists: bool,
    /// Its owner's name; empty if it lacks a teacher.
    owner_name: String,
    /// How many people of the list it did not have.
    joining: usize,
    /// How many of its members the list lacks. They stay.
    unlisted: usize,
}

/// Why a person of a roster cannot be imported.
#[derive(Clone, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct RosterProblem {
    pub(super) cause: RosterCause,
    /// `name`, `user`, `password` or `groups`.
    pub(super) field: &'static str,
    /// The cause and its remedy, in English.
    pub(super) message: &'static str,
    /// The user id or the group's name that it is about, if any.
    pub(super) subject: String,
    /// The name and the groups of the account `subject`, if that may be another person's.
    pub(super) holder: Vec<String>,
}

/// The kind of a problem of a roster.
#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(super) enum RosterCause {
    NameMissing,
    NameTooLong,
    MaybeSamePerson,
    UserInvalid,
    UserTwice,
    UserDeleted,
    UserOfOther,
    AccountDisabled,
    PasswordLength,
    GroupNameTooLong,
    GroupWithoutTeacher,
    Banned,
}

impl RosterProblem {
    pub(super) fn new(cause: RosterCause, subject: &str) -> Self {
        let (field, message) = match cause {
            RosterCause::NameMissing => ("name", "give a name or a user id"),
            RosterCause::NameTooLong => ("name", "shorten this to 128 bytes"),
            RosterCause::MaybeSamePerson => ("name", "an account has this name; set samePerson"),
            RosterCause::UserInvalid => {
                ("user", "use 1 to 64 of A-Za-z0-9-_.@+=|~, without an application's prefix")
            }
            RosterCause::UserTwice => ("user", "an earlier person has this id; choose another"),
            RosterCause::UserDeleted => ("user", "a deleted account had this id; choose another"),
            RosterCause::UserOfOther => {
                ("user", "this account has another name; choose another id, or set samePerson")
            }
            RosterCause::AccountDisabled => {
                ("user", "a disabled account cannot join a group; enable it, or leave it out")
            }
            RosterCause::PasswordLength => ("password", "use 8 to 256 bytes, or leave this out"),
            RosterCause::GroupNameTooLong => ("groups", "shorten each name to 128 bytes"),
            RosterCause::GroupWithoutTeacher => {
                ("groups", "a new group needs an owner; list a teacher with this group")
            }
            RosterCause::Banned => {
                ("groups", "the account is banned from a group; lift the ban, or leave that out")
            }
        };
        Self { cause, field, message, subject: subject.to_owned(), holder: Vec::new() }
    }
}

impl RosterResult {
    /// A plan, as a preview shows it.
    pub(super) fn of(plan: &Plan) -> Self {
        let account = |person: &Person| RosterAccount {
            user: person.user.as_ref().map(UserId::to_string).unwrap_or_default(),
            exists: person.stored.is_some(),
            former_name: person.former_name().map(str::to_owned),
            joins: person.joins.clone(),
            password: None,
            problems: person.problems.clone(),
        };
        let group = |class: &Class| RosterGroup {
            name: class.name.clone(),
            exists: class.stored.is_some(),
            owner_name: class.owner_name.clone(),
            joining: class.joining.len(),
            unlisted: class.unlisted,
        };
        Self {
            imported: false,
            passwords_left: 0,
            accounts: plan.people.iter().map(account).collect(),
            groups: plan.classes.iter().map(group).collect(),
        }
    }
}
