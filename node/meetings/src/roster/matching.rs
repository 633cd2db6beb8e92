//! Which account a line of a roster means.
//!
//! A line with a user id means that account. A line without one means the account that an earlier
//! roster has listed under its name, and namesakes are told apart by their groups. Wherever two
//! people could be mistaken for one, the line gets a problem, which `same_person` answers. A name
//! that was never listed decides nothing, because a pupil can call themselves like a teacher.

use std::collections::{HashMap, HashSet};

use im_core::requests;
use proto::{
    im::{AccountState, GroupId, UserId},
    store::View,
    time::LogTime,
};
use state_calls::owned_rooms;
use state_chat::{ChatRows, NameDigest};

use super::{
    bodies::{RosterCause, RosterProblem},
    plan::{Class, Person, Plan, person_digest, plain_words},
};

/// Most accounts whose names are compared. Others are found by the ids that their names suggest.
const COMPARED_ACCOUNTS_MAX: usize = 10_000;
/// The longest beginning of a made id. It leaves room for a namesake's number.
const STEM_BYTES_MAX: usize = 56;
/// The beginning of the id of a name without Latin letters.
const FALLBACK_STEM: &str = "user";

/// An account that exists.
#[derive(Clone)]
pub(super) struct StoredAccount {
    pub(super) state: AccountState,
    pub(super) created_at: LogTime,
    pub(super) name: String,
    /// The name under which a roster has listed it.
    pub(super) listed_name: Option<NameDigest>,
    pub(super) password_hash: Option<String>,
    pub(super) is_room_owner: bool,
    /// Its groups that rosters have listed.
    groups: Vec<GroupId>,
}

/// Why an account that was listed under a line's name is that line's, the strongest reason first.
#[derive(Clone, Copy)]
enum Evidence {
    SameSpellingAndGroup,
    RenamedInSameGroup,
    /// No groups tell them apart, or both are teachers, who take other groups every year.
    NothingAgainst,
}

struct Directory<'a> {
    rows: &'a dyn View,
    is_foreign: &'a dyn Fn(&str) -> bool,
    listed_groups: HashSet<GroupId>,
    /// The accounts of each name of the list that no line has got yet.
    namesakes: HashMap<NameDigest, Vec<(UserId, StoredAccount)>>,
    /// The ids that lines have got, in lower case.
    taken: HashSet<String>,
    /// For each stem, the number from which ids may be free.
    next_numbers: HashMap<String, usize>,
}

/// Gives each person a user id or a problem, and the stored account if there is one.
pub(super) fn find_accounts(
    plan: &mut Plan,
    rows: &dyn View,
    is_foreign: &dyn Fn(&str) -> bool,
    listed_groups: HashSet<GroupId>,
) {
    let mut directory = Directory {
        rows,
        is_foreign,
        listed_groups,
        namesakes: HashMap::new(),
        taken: HashSet::new(),
        next_numbers: HashMap::new(),
    };
    let (with_id, mut open): (Vec<_>, Vec<_>) =
        plan.people.iter_mut().partition(|person| !person.line.user.is_empty());
    for person in with_id {
        directory.find_by_id(person);
    }

    open.retain(|person| !person.line.name.is_empty());
    directory.collect_namesakes(&open);
    for evidence in
        [Evidence::SameSpellingAndGroup, Evidence::RenamedInSameGroup, Evidence::NothingAgainst]
    {
        open.retain_mut(|person| !directory.find_by_name(person, &plan.classes, evidence));
    }
    for person in open {
        directory.ask_or_make_id(person);
    }
}

impl Directory<'_> {
    fn account(&self, user: &UserId) -> Option<StoredAccount> {
        let chat = ChatRows(self.rows);
        let account = chat.account(user)?;
        let conversations = chat.conversations(user);
        let groups = conversations.iter().filter_map(|conversation| conversation.group());
        Some(StoredAccount {
            state: account.state,
            created_at: account.created_at,
            name: chat.profile(user).unwrap_or_default().name,
            listed_name: state_chat::listed_name(self.rows, user),
            password_hash: chat.password_hash(user),
            is_room_owner: owned_rooms::is_marked(self.rows, user),
            groups: groups.filter(|group| self.listed_groups.contains(*group)).cloned().collect(),
        })
    }

    fn own_id(&self, text: &str) -> Option<UserId> {
        requests::unchecked_id("user", text).ok().filter(|_| !(self.is_foreign)(text))
    }

    fn find_by_id(&mut self, person: &mut Person) {
        let text = person.line.user.clone();
        let Some(user) = self.own_id(&text) else {
            return person.refuse(RosterCause::UserInvalid, &text);
        };
        if !self.taken.insert(text.to_ascii_lowercase()) {
            return person.refuse(RosterCause::UserTwice, &text);
        }

        let stored = self.account(&user);
        if let Some(stored) = &stored {
            if stored.state == AccountState::Deleted {
                return person.refuse(RosterCause::UserDeleted, &text);
            }
            let is_same = person.line.same_person == Some(true)
                || person.line.name.is_empty()
                || stored.name.is_empty()
                || stored.listed_name == Some(person.digest)
                || person_digest(&stored.name) == person.digest;
            if !is_same {
                return person.problems.push(self.question(
                    RosterCause::UserOfOther,
                    &user,
                    stored,
                ));
            }
        }
        person.user = Some(user);
        person.stored = stored;
    }

    fn collect_namesakes(&mut self, people: &[&mut Person]) {
        if people.is_empty() {
            return;
        }
        let chat = ChatRows(self.rows);
        let mut profiles = chat.first_profiles(COMPARED_ACCOUNTS_MAX);
        for person in people {
            let stem = self.stem(person);
            if self.next_numbers.contains_key(&stem) {
                continue;
            }
            let ids = (1..).map_while(|number| numbered(&stem, number));
            let used: Vec<UserId> = ids.take_while(|user| chat.account(user).is_some()).collect();
            self.next_numbers.insert(stem, used.len() + 1);
            profiles.extend(used.iter().filter_map(|id| Some((id.clone(), chat.profile(id)?))));
        }

        let wanted: HashSet<NameDigest> = people.iter().map(|person| person.digest).collect();
        let mut seen = HashSet::new();
        for (user, profile) in profiles {
            let listed = state_chat::listed_name(self.rows, &user);
            let digest = listed.unwrap_or_else(|| person_digest(&profile.name));
            let is_candidate = wanted.contains(&digest)
                && !(self.is_foreign)(user.as_str())
                && !self.taken.contains(&user.as_str().to_ascii_lowercase())
                && seen.insert(user.to_string());
            if is_candidate && let Some(stored) = self.account(&user) {
                self.namesakes.entry(digest).or_default().push((user, stored));
            }
        }
    }

    /// Gives a person the first namesake with this evidence, and returns whether there is one.
    fn find_by_name(&mut self, person: &mut Person, classes: &[Class], evidence: Evidence) -> bool {
        let Some(namesakes) = self.namesakes.get_mut(&person.digest) else { return false };
        let own_groups = person.classes.iter().filter_map(|at| classes.get(*at)?.stored.as_ref());
        let own_groups: Vec<&GroupId> = own_groups.collect();

        let fits = |stored: &StoredAccount| {
            let shares_group = stored.groups.iter().any(|group| own_groups.contains(&group));
            // Another spelling may be a correction, or a name that differs only by its accents.
            let is_spelled_alike = stored.name == person.line.name;
            let is_renamed = person_digest(&stored.name) != person.digest;
            match evidence {
                Evidence::SameSpellingAndGroup => is_spelled_alike && shares_group,
                Evidence::RenamedInSameGroup => is_renamed && shares_group,
                Evidence::NothingAgainst => {
                    let has_no_groups = person.classes.is_empty() || stored.groups.is_empty();
                    (is_spelled_alike || is_renamed)
                        && person.line.teacher == stored.is_room_owner
                        && (person.line.teacher || has_no_groups)
                }
            }
        };
        let found = namesakes.iter().position(|(_, one)| one.listed_name.is_some() && fits(one));
        let Some(place) = found else { return false };

        let (user, stored) = namesakes.remove(place);
        person.user = Some(user);
        person.stored = Some(stored);
        true
    }

    fn ask_or_make_id(&mut self, person: &mut Person) {
        let namesakes = self.namesakes.get_mut(&person.digest).filter(|left| !left.is_empty());
        let namesakes = namesakes.filter(|_| person.line.same_person != Some(false));
        match namesakes.map(|left| left.remove(0)) {
            Some((user, stored)) if person.line.same_person == Some(true) => {
                person.user = Some(user);
                person.stored = Some(stored);
            }
            Some((user, stored)) => {
                person.problems.push(self.question(RosterCause::MaybeSamePerson, &user, &stored));
            }
            None => person.user = self.free_id(&self.stem(person)),
        }
    }

    /// A problem that shows whose account it is about.
    fn question(&self, cause: RosterCause, user: &UserId, stored: &StoredAccount) -> RosterProblem {
        let groups = stored.groups.iter().filter_map(|group| ChatRows(self.rows).group(group));
        let holder = [stored.name.clone()].into_iter().chain(groups.map(|group| group.info.name));
        RosterProblem { holder: holder.collect(), ..RosterProblem::new(cause, user.as_str()) }
    }

    /// What the ids of a person and of their namesakes begin with.
    fn stem(&self, person: &Person) -> String {
        let mut words = plain_words(&person.line.name);
        for word in &mut words {
            word.retain(|letter| letter.is_ascii_alphanumeric());
        }
        words.retain(|word| !word.is_empty());

        let stems = [person.line.suggested_user.clone(), words.join(".")];
        let mut stems = stems.into_iter().map(|stem| stem.chars().take(STEM_BYTES_MAX).collect());
        let stem = stems.find(|stem: &String| self.own_id(stem).is_some());
        stem.unwrap_or_else(|| FALLBACK_STEM.to_owned())
    }

    fn free_id(&mut self, stem: &str) -> Option<UserId> {
        let next = self.next_numbers.entry(stem.to_owned()).or_insert(1);
        loop {
            let user = numbered(stem, *next)?;
            *next += 1;
            let is_unused = ChatRows(self.rows).account(&user).is_none();
            if is_unused && self.taken.insert(user.as_str().to_ascii_lowercase()) {
                return Some(user);
            }
        }
    }
}

/// `ada`, `ada2`, `ada3` and so on.
fn numbered(stem: &str, number: usize) -> Option<UserId> {
    let id = if number == 1 { stem.to_owned() } else { format!("{stem}{number}") };
    id.parse().ok()
}
