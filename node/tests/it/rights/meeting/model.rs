//! What the manual promises about the credentials of a meeting.

use std::collections::{BTreeMap, BTreeSet};

/// The main room. Breakout rooms have the following numbers.
pub(super) const MAIN_ROOM: usize = 0;

/// A token or a link that somebody has got.
#[derive(Clone, Debug)]
pub(super) struct Credential {
    pub(super) token: String,
    pub(super) kind: Kind,
    pub(super) is_host: bool,
    /// Whom it came through, and at last its bearer. Links and operators have names too.
    pub(super) chain: Vec<String>,
    /// The places in the chain that have ended since it was made.
    lost: BTreeSet<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Link,
    /// For the room of this number, from a link.
    Derived(usize),
    /// For the room of this number, from the back end.
    Signed(usize),
}

#[derive(Debug, Default)]
pub(super) struct Model {
    pub(super) credentials: Vec<Credential>,
    /// Who is in which room.
    pub(super) inside: BTreeMap<String, usize>,
    assigned: BTreeMap<String, usize>,
    kept_out: BTreeSet<String>,
    /// To whom links give no token.
    barred: BTreeSet<String>,
    silenced: BTreeSet<String>,
}

impl Credential {
    pub(super) const fn new(token: String, kind: Kind, is_host: bool, chain: Vec<String>) -> Self {
        Self { token, kind, is_host, chain, lost: BTreeSet::new() }
    }

    pub(super) fn bearer(&self) -> &str {
        self.chain.last().unwrap()
    }

    /// `None` for a link.
    pub(super) const fn room(&self) -> Option<usize> {
        match self.kind {
            Kind::Link => None,
            Kind::Derived(room) | Kind::Signed(room) => Some(room),
        }
    }

    /// A token that the call gives in place of this one.
    pub(super) fn successor(&self, token: String, room: usize) -> Self {
        let is_signed = matches!(self.kind, Kind::Signed(_));
        let kind = if is_signed { Kind::Signed(room) } else { Kind::Derived(room) };
        Self { token, kind, ..self.clone() }
    }
}

impl Model {
    pub(super) fn holds(&self, credential: &Credential) -> bool {
        let bearer = credential.bearer();
        let is_room_open = credential.room().is_none_or(|room| {
            room == MAIN_ROOM || credential.is_host || self.assigned.get(bearer) == Some(&room)
        });
        credential.lost.is_empty() && is_room_open && !self.kept_out.contains(bearer)
    }

    pub(super) fn gets_token_from_link(&self, person: &str) -> bool {
        !self.barred.contains(person)
    }

    pub(super) fn may_publish(&self, person: &str) -> bool {
        !self.silenced.contains(person)
    }

    pub(super) fn join(&mut self, person: &str, room: usize) {
        self.inside.insert(person.to_owned(), room);
        self.spare_those_inside();
    }

    pub(super) fn assign(&mut self, person: &str, room: usize) {
        self.assigned.insert(person.to_owned(), room);
        self.inside.entry(person.to_owned()).and_modify(|own| *own = room);
    }

    pub(super) fn silence(&mut self, person: &str) {
        self.silenced.insert(person.to_owned());
    }

    /// Ends a link or a person, and all that came through it. A back end's tokens are revoked only
    /// by a removal from the call.
    pub(super) fn end(&mut self, name: &str) {
        let was_inside = self.inside.remove(name).is_some();
        for credential in &mut self.credentials {
            if was_inside || !matches!(credential.kind, Kind::Signed(_)) {
                let places = credential.chain.iter().enumerate().filter(|(_, own)| *own == name);
                credential.lost.extend(places.map(|(place, _)| place));
            }
        }
        self.spare_those_inside();
    }

    pub(super) fn remove(&mut self, person: &str) {
        self.barred.insert(person.to_owned());
        self.end(person);
    }

    pub(super) fn keep_out(&mut self, person: &str) {
        self.kept_out.insert(person.to_owned());
        self.remove(person);
    }

    pub(super) fn admit(&mut self, person: &str) {
        self.kept_out.remove(person);
        self.barred.remove(person);
    }

    /// Whoever is in the call no longer depends on those by whom they came.
    fn spare_those_inside(&mut self) {
        for Credential { chain, lost, .. } in &mut self.credentials {
            if let Some(last) = chain.iter().rposition(|name| self.inside.contains_key(name)) {
                lost.retain(|place| *place >= last);
            }
        }
    }
}
