//! The comparison of a roster with the stored accounts and groups.

use std::collections::HashMap;

use cluster_http::{Error, idempotency};
use proto::{
    folding::{folded, without_marks},
    im::{AccountState, ConversationId, GroupId, Role, UserId},
    store::View,
    time::LogTime,
};
use state_chat::{ChatRows, NameDigest, model::limit::NAME_BYTES_MAX, rosters};

use super::{
    bodies::{RosterCause, RosterLine, RosterProblem},
    matching::{self, StoredAccount},
    passwords::PASSWORD_BYTES,
};

/// What a roster means, given the present rows.
pub(super) struct Plan {
    /// One for each line.
    pub(super) people: Vec<Person>,
    /// Its groups, in the order in which they are first named.
    pub(super) classes: Vec<Class>,
    /// When the rows were read.
    pub(super) at: LogTime,
}

/// A line, and the account that it means.
pub(super) struct Person {
    pub(super) line: RosterLine,
    pub(super) digest: NameDigest,
    /// Its places in [`Plan::classes`].
    pub(super) classes: Vec<usize>,
    /// `None` only beside a problem.
    pub(super) user: Option<UserId>,
    /// `None`: the account is new.
    pub(super) stored: Option<StoredAccount>,
    /// The names of the groups that it is not in yet.
    pub(super) joins: Vec<String>,
    pub(super) problems: Vec<RosterProblem>,
}

/// A group of the list.
#[derive(Default)]
pub(super) struct Class {
    pub(super) name: String,
    pub(super) digest: NameDigest,
    /// `None`: the group is new.
    pub(super) stored: Option<GroupId>,
    pub(super) owner_name: String,
    /// With the owner of a new group.
    pub(super) joining: Vec<(UserId, Role)>,
    /// Members who become administrators, because the list has them as teachers.
    pub(super) promoted: Vec<UserId>,
    /// How many of its members the list lacks.
    pub(super) unlisted: usize,
}

impl Plan {
    /// `is_foreign` says whether an id is an application's.
    pub(super) fn new(
        rows: &dyn View,
        at: LogTime,
        is_foreign: &dyn Fn(&str) -> bool,
        lines: Vec<RosterLine>,
    ) -> Self {
        let mut plan = Self { people: Vec::new(), classes: Vec::new(), at };
        let mut places = HashMap::new();
        for line in lines {
            plan.add(line, &mut places);
        }

        let listed = rosters::listed_groups(rows);
        for (group, digest) in &listed {
            if let Some(class) = places.get(digest).and_then(|place| plan.classes.get_mut(*place)) {
                class.stored = Some(group.clone());
            }
        }
        let listed = listed.into_iter().map(|(group, _)| group).collect();
        matching::find_accounts(&mut plan, rows, is_foreign, listed);

        let rows = ChatRows(rows);
        plan.adopt_groups_of_teachers(rows, &places);
        plan.add_memberships(rows);
        plan.add_remaining_problems();
        plan
    }

    /// Refuses a plan with a problem.
    pub(super) fn check(&self) -> Result<(), Error> {
        for (index, person) in self.people.iter().enumerate() {
            if let Some(RosterProblem { field, message, .. }) = person.problems.first() {
                return Err(Error::field(&format!("accounts[{index}].{field}"), message));
            }
        }
        Ok(())
    }

    fn add(&mut self, mut line: RosterLine, places: &mut HashMap<NameDigest, usize>) {
        line.name = single_spaced(&line.name);
        line.user = line.user.trim().to_owned();

        let mut problems = Vec::new();
        if line.name.is_empty() && line.user.is_empty() {
            problems.push(RosterProblem::new(RosterCause::NameMissing, ""));
        }
        if line.name.len() > NAME_BYTES_MAX {
            problems.push(RosterProblem::new(RosterCause::NameTooLong, ""));
        }

        let mut classes = Vec::new();
        for name in line.groups.iter().map(|name| single_spaced(name)) {
            if name.len() > NAME_BYTES_MAX {
                problems.push(RosterProblem::new(RosterCause::GroupNameTooLong, ""));
            } else if !name.is_empty() {
                let digest = group_digest(&name);
                let place = *places.entry(digest).or_insert(self.classes.len());
                if place == self.classes.len() {
                    self.classes.push(Class { name, digest, ..Class::default() });
                }
                classes.push(place);
            }
        }
        classes.sort_unstable();
        classes.dedup();

        let digest = person_digest(&line.name);
        let joins = Vec::new();
        self.people.push(Person {
            line,
            digest,
            classes,
            user: None,
            stored: None,
            joins,
            problems,
        });
    }

    /// A group that one of its teachers has made by hand is not made again.
    fn adopt_groups_of_teachers(
        &mut self,
        rows: ChatRows<'_>,
        places: &HashMap<NameDigest, usize>,
    ) {
        for person in self.people.iter().filter(|person| person.line.teacher) {
            let Some(teacher) = &person.user else { continue };
            for conversation in rows.conversations(teacher) {
                let Some(id) = conversation.group() else { continue };
                let own = rows.group(id).filter(|group| group.owner.as_ref() == Some(teacher));
                let place = own.and_then(|group| places.get(&group_digest(&group.info.name)));
                let place = place.filter(|place| person.classes.contains(place));
                let is_taken = self.classes.iter().any(|class| class.stored.as_ref() == Some(id));
                let class = place.and_then(|place| self.classes.get_mut(*place));
                if let Some(class) = class.filter(|_| !is_taken) {
                    class.stored.get_or_insert_with(|| id.clone());
                }
            }
        }
    }

    fn add_memberships(&mut self, rows: ChatRows<'_>) {
        for class in &mut self.classes {
            let Some(id) = &class.stored else { continue };
            let head = rows.head(&ConversationId::Group(id.clone())).unwrap_or_default();
            class.unlisted = head.members as usize;
            if let Some(owner) = rows.group(id).and_then(|group| group.owner) {
                class.owner_name =
                    name_or_id(&rows.profile(&owner).unwrap_or_default().name, &owner);
            }
        }

        for person in &mut self.people {
            for place in person.classes.clone() {
                if let Some(class) = self.classes.get_mut(place) {
                    class.add(rows, self.at, person);
                }
            }
        }
    }

    /// Adds the problems that depend on what exists.
    fn add_remaining_problems(&mut self) {
        for person in &mut self.people {
            let RosterLine { password, .. } = &person.line;
            let is_unusable = !password.is_empty() && !PASSWORD_BYTES.contains(&password.len());
            match &person.stored {
                None if is_unusable => person.refuse(RosterCause::PasswordLength, ""),
                Some(stored)
                    if stored.state != AccountState::Active && !person.joins.is_empty() =>
                {
                    person.refuse(RosterCause::AccountDisabled, "");
                }
                None | Some(_) => {}
            }
        }

        // Each group's problem stands once, at the first line that names it.
        let mut is_settled: Vec<bool> =
            self.classes.iter().map(|one| one.stored.is_some()).collect();
        let (teachers, pupils): (Vec<_>, Vec<_>) =
            self.people.iter_mut().partition(|person| person.line.teacher);
        for person in teachers.into_iter().chain(pupils) {
            for place in person.classes.clone() {
                let found = self.classes.get(place).zip(is_settled.get_mut(place));
                let Some((class, is_settled)) = found else { continue };
                if !*is_settled && !person.line.teacher {
                    person.refuse(RosterCause::GroupWithoutTeacher, &class.name);
                }
                *is_settled = true;
            }
        }
    }
}

impl Class {
    /// Notes what the group must change to have a person.
    fn add(&mut self, rows: ChatRows<'_>, at: LogTime, person: &mut Person) {
        let Some(user) = person.user.clone() else { return };
        let conversation = self.stored.clone().map(ConversationId::Group);
        if let Some(member) = conversation.and_then(|id| rows.member(&id, &user)) {
            self.unlisted = self.unlisted.saturating_sub(1);
            if person.line.teacher && member.role == Role::Member {
                self.promoted.push(user);
            }
            return;
        }
        if self.stored.as_ref().is_some_and(|group| rows.is_banned(group, &user, at)) {
            person.refuse(RosterCause::Banned, &self.name);
        }

        let role = if !person.line.teacher {
            Role::Member
        } else if self.stored.is_none() && self.owner_name.is_empty() {
            self.owner_name = name_or_id(&person.line.name, &user);
            Role::Owner
        } else {
            Role::Admin
        };
        self.joining.push((user, role));
        person.joins.push(self.name.clone());
    }
}

impl Person {
    pub(super) fn refuse(&mut self, cause: RosterCause, subject: &str) {
        self.problems.push(RosterProblem::new(cause, subject));
    }

    /// The account's name, if the list corrects it. A name that was set in another way stays.
    pub(super) fn former_name(&self) -> Option<&str> {
        let stored = self.stored.as_ref()?;
        let is_news = !self.line.name.is_empty() && self.line.name != stored.name;
        let is_correction = stored.name.is_empty()
            || self.line.same_person == Some(true)
            || stored.listed_name == Some(person_digest(&stored.name));
        (is_news && is_correction).then_some(&stored.name)
    }
}

/// The words of a name, without case and accents.
pub(super) fn plain_words(name: &str) -> Vec<String> {
    let plain = without_marks(&folded(name));
    let words = plain.split(|letter: char| letter.is_whitespace() || letter == ',');
    words.filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// The same for either order of first and last name.
pub(super) fn person_digest(name: &str) -> NameDigest {
    let mut words = plain_words(name);
    words.sort();
    digest(&words.join(" "))
}

/// The same for `7b`, `7B` and `7 b`.
fn group_digest(name: &str) -> NameDigest {
    digest(&folded(name).replace(' ', ""))
}

fn digest(text: &str) -> NameDigest {
    idempotency::name(&[text.as_bytes()]).first_chunk().copied().unwrap_or_default()
}

fn single_spaced(text: &str) -> String {
    let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

fn name_or_id(name: &str, user: &UserId) -> String {
    if name.is_empty() { user.to_string() } else { name.to_owned() }
}
