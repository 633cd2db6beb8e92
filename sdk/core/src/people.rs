//! Profiles, groups and presence, for the views that show them.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    ChatCore, Interests, PRESENCE_USERS_MAX, Topic,
    dispatch::{Lane, Purpose, RequestResult},
    ids,
    link::{RateClass, Urgency},
    model::Presence,
    output::OutputQueue,
    pb,
    pb::{client_frame::Body as Request, server_frame::Body as Response},
    record::Write,
    sync::PAGE_MAX,
};

/// Beyond this many, only the profiles that are shown count as fetched.
const PROFILES_FETCHED_MAX: usize = 10_000;

/// What was fetched about others.
#[derive(Debug, Default)]
pub(crate) struct People {
    /// Profiles that this core has fetched, or is fetching.
    profiles: BTreeSet<String>,
    /// Groups whose stored state is current, or being fetched.
    groups: BTreeSet<String>,
    /// The presence subscriptions that the server may hold.
    subscribed: BTreeSet<String>,
    /// Shown users whose presence was asked for on this socket.
    asked: BTreeSet<String>,
    presences: BTreeMap<String, Presence>,
    /// The user's own presence as the server has it from this socket.
    own_presence: Option<pb::PresenceSet>,
}

impl People {
    pub(crate) fn on_connected(&mut self, resumed: bool) {
        if !resumed {
            self.subscribed.clear();
        }
    }

    /// Presence is not kept for resuming, and nothing is known of it while offline.
    pub(crate) fn on_disconnected(&mut self, out: &mut OutputQueue) {
        self.asked.clear();
        self.own_presence = None;
        if !std::mem::take(&mut self.presences).is_empty() {
            out.changed(Topic::Presence);
        }
    }

    pub(crate) fn on_presences(&mut self, presences: Vec<pb::Presence>, out: &mut OutputQueue) {
        // The user's other devices have subscriptions too.
        for presence in presences.into_iter().filter(|one| self.asked.contains(&one.user)) {
            self.presences.insert(presence.user.clone(), presence.into());
            out.changed(Topic::Presence);
        }
    }

    pub(crate) fn on_own_presence(&mut self, presence: pb::PresenceSet, result: &RequestResult) {
        if result.is_ok() {
            self.own_presence = Some(presence);
        }
    }

    pub(crate) fn refetch_profile(&mut self, user: &str) {
        self.profiles.remove(user);
    }

    pub(crate) fn refetch_group(&mut self, conversation: &str) {
        if let Some(group) = ids::group_of(conversation) {
            self.groups.remove(group);
        }
    }

    pub(crate) fn forget_fetched(&mut self) {
        self.profiles.clear();
        self.groups.clear();
    }

    pub(crate) fn keep_only(&mut self, interests: &Interests) {
        self.groups.retain(|group| interests.groups.contains(group));
        self.asked.retain(|user| interests.presence.contains(user));
        self.presences.retain(|user, _| interests.presence.contains(user));
        if self.profiles.len() > PROFILES_FETCHED_MAX {
            self.profiles.retain(|user| interests.profiles.contains(user));
        }
    }
}

impl ChatCore {
    /// The presence of a user in [`Interests::presence`], while it is known.
    #[must_use]
    pub fn presence(&self, user: &str) -> Option<&Presence> {
        self.people.presences.get(user)
    }

    pub(crate) fn dispatch_people(&mut self) {
        self.start_own_presence();
        self.start_profiles();
        self.start_subscription();

        let outdated = self.interests.groups.difference(&self.people.groups);
        for group in outdated.cloned().collect::<Vec<_>>() {
            let lane = Lane::Group(group.clone());
            if self.may_start(&lane, RateClass::Other, Urgency::Background) {
                self.people.groups.insert(group.clone());
                let request = Request::GroupGet(pb::GroupGet { group: group.clone() });
                self.start(lane, request, Purpose::Group(group));
            }
        }
    }

    pub(crate) fn store_profile(&mut self, profile: pb::Profile) {
        self.out.write(Write::Profile(Box::new(profile)));
    }

    pub(crate) fn on_profiles(&mut self, users: &[String], result: RequestResult) {
        match result {
            Ok(Response::Profiles(page)) => {
                page.profiles.into_iter().for_each(|profile| self.store_profile(profile));
            }
            Err(error) if error.is_final() => {}
            Ok(_) | Err(_) => users.iter().for_each(|user| self.people.refetch_profile(user)),
        }
    }

    pub(crate) fn on_group(&mut self, id: &str, result: RequestResult) {
        match result {
            Ok(Response::Group(group)) => {
                if let Some(record) = self.conversations.edit(&group.conversation) {
                    record.counts_unread = group.kind() != pb::GroupKind::Meeting;
                }
                self.out.write(Write::Group(Box::new(group)));
            }
            // It is fetched again if the user joins it.
            Err(error) if error.is_final() => {
                self.dispatcher.end_pause(&Lane::Group(id.to_owned()));
            }
            Ok(_) | Err(_) => {
                self.people.groups.remove(id);
            }
        }
    }

    pub(crate) fn on_subscribed(&mut self, users: Vec<String>, result: RequestResult) {
        match result {
            Ok(Response::Presences(page)) => {
                // A push that has overtaken the response is the newer.
                let mut presences = page.presences;
                presences.retain(|presence| !self.people.presences.contains_key(&presence.user));
                self.people.on_presences(presences, &mut self.out);
            }
            Ok(_) | Err(_) => self.people.asked.retain(|user| !users.contains(user)),
        }
    }

    fn start_own_presence(&mut self) {
        let wanted = self.interests.own_presence.clone();
        let Some(presence) = wanted.filter(|own| self.people.own_presence.as_ref() != Some(own))
        else {
            return;
        };

        if self.may_start(&Lane::OwnPresence, RateClass::Other, Urgency::Foreground) {
            let request = Request::PresenceSet(presence.clone());
            self.start(Lane::OwnPresence, request, Purpose::OwnPresence(presence));
        }
    }

    fn start_profiles(&mut self) {
        let users = first_page(self.interests.profiles.difference(&self.people.profiles));
        if users.is_empty()
            || !self.may_start(&Lane::Profiles, RateClass::Other, Urgency::Background)
        {
            return;
        }

        self.people.profiles.extend(users.iter().cloned());
        let request = Request::ProfileGet(pb::ProfileGet { users: users.clone() });
        self.start(Lane::Profiles, request, Purpose::Profiles(users));
    }

    fn start_subscription(&mut self) {
        let users = first_page(self.interests.presence.difference(&self.people.asked));
        if users.is_empty()
            || !self.may_start(&Lane::Presence, RateClass::Other, Urgency::Background)
        {
            return;
        }

        // A user's devices on one node share their subscriptions, so one ends only to make room.
        let subscribed = &mut self.people.subscribed;
        let unused = first_page(subscribed.difference(&self.interests.presence));
        if subscribed.len() + users.len() > PRESENCE_USERS_MAX && !unused.is_empty() {
            subscribed.retain(|user| !unused.contains(user));
            let request = Request::PresenceUnsubscribe(pb::PresenceUnsubscribe { users: unused });
            return self.start(Lane::Presence, request, Purpose::None);
        }

        subscribed.extend(users.iter().cloned());
        self.people.asked.extend(users.iter().cloned());
        let request = Request::PresenceSubscribe(pb::PresenceSubscribe { users: users.clone() });
        self.start(Lane::Presence, request, Purpose::Presence(users));
    }
}

/// The users for one request. An id that cannot be one would get all of them refused.
fn first_page<'a>(users: impl Iterator<Item = &'a String>) -> Vec<String> {
    let valid = users.filter(|user| ids::check_id("user", user).is_ok());
    valid.take(PAGE_MAX as usize).cloned().collect()
}
