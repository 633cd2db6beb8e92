//! The sums of a live chat's gifts: in all, and by sender.

use alloc::{collections::BTreeSet, string::String, vec::Vec};

use proto::{
    im::{LiveChatId, UserId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{Gift, Gifts};
use crate::audience::Person;

/// By live chat.
const RANKINGS: Table<Ranking> = Table::of::<Gifts>(2);
/// By the ranking's number and [`Tally::position`].
const TALLIES: Table<Tally> = Table::of::<Gifts>(3);
/// By the ranking's number and sender: the value by which its tally is found.
const VALUES: Table<u64> = Table::of::<Gifts>(4);
/// One row: the last [`Ranking::number`].
const LAST_NUMBER: Table<u64> = Table::of::<Gifts>(5);
/// By live chat: the rankings of calls that have ended, which only back ends read.
const CLOSED: Table<()> = Table::of::<Gifts>(6);

/// Gifts, added up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sum {
    /// Of their prices.
    pub value: u64,
    /// How many they are.
    pub count: u64,
}

/// The ranking of a live chat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ranking {
    /// The gifts of all senders.
    pub sum: Sum,
    /// Never used twice, so that the next ranking begins while this one's tallies are removed.
    pub(super) number: u64,
    pub(super) last_gift_at: LogTime,
}

/// What one sender has given.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    pub sender: Person,
    /// A guest's name in the latest gift.
    pub name: String,
    /// The gifts.
    pub sum: Sum,
}

impl Ranking {
    /// That of a live chat, if it has had a gift.
    #[must_use]
    pub fn of(rows: &dyn View, room: &LiveChatId) -> Option<Self> {
        RANKINGS.get(rows, room.as_str().as_bytes())
    }

    /// The one that the members of a live chat see: none of a call that has ended.
    #[must_use]
    pub fn for_members(rows: &dyn View, room: &LiveChatId) -> Option<Self> {
        Self::of(rows, room).filter(|_| !is_closed(rows, room))
    }

    /// At most `limit` senders behind the [`Tally::position`] `after`, which is empty at first.
    #[must_use]
    pub fn page(&self, rows: &dyn View, after: &[u8], limit: usize) -> Vec<Tally> {
        // No position begins with another, so a longer key that begins with one follows it.
        let from = if after.is_empty() { Vec::new() } else { [after, &[0]].concat() };
        TALLIES.page(rows, &self.number.to_be_bytes(), &row(self.number, &from), limit)
    }

    /// What a sender has given, if anything.
    #[must_use]
    pub fn tally(&self, rows: &dyn View, sender: &Person) -> Option<Tally> {
        let value = VALUES.get(rows, &row(self.number, &sender.key()))?;
        TALLIES.get(rows, &row(self.number, &position(value, sender)))
    }

    pub(super) fn begin(tx: &mut Transaction<'_>) -> Self {
        let number = LAST_NUMBER.get(tx, &[]).unwrap_or(0) + 1;
        LAST_NUMBER.put(tx, &[], &number);
        Self { sum: Sum::default(), number, last_gift_at: tx.at }
    }

    /// Adds what is new in a gift. The caller saves the ranking.
    pub(super) fn add(&mut self, tx: &mut Transaction<'_>, gift: &Gift, new: Sum) {
        let before = self.tally(tx, &gift.sender);
        if let Some(before) = &before {
            TALLIES.remove(tx, &row(self.number, &before.position()));
        }

        let sum = before.map_or(new, |before| before.sum.plus(new));
        let tally = Tally { sender: gift.sender.clone(), name: gift.words.name.clone(), sum };
        TALLIES.put(tx, &row(self.number, &tally.position()), &tally);
        VALUES.put(tx, &row(self.number, &gift.sender.key()), &sum.value);

        self.sum = self.sum.plus(new);
        self.last_gift_at = tx.at;
    }

    pub(super) fn save(&self, tx: &mut Transaction<'_>, room: &LiveChatId) {
        RANKINGS.put(tx, room.as_str().as_bytes(), self);
    }
}

impl Tally {
    /// Its place in the ranking: the highest value first, and equal ones by sender.
    #[must_use]
    pub fn position(&self) -> Vec<u8> {
        position(self.sum.value, &self.sender)
    }
}

impl Sum {
    const fn plus(self, other: Self) -> Self {
        Self {
            value: self.value.saturating_add(other.value),
            count: self.count.saturating_add(other.count),
        }
    }
}

/// Ends the ranking of a live chat. Its tallies are left to [`remove_tallies`].
pub(super) fn remove(tx: &mut Transaction<'_>, room: &LiveChatId) {
    RANKINGS.remove(tx, room.as_str().as_bytes());
    if is_closed(tx, room) {
        CLOSED.remove(tx, room.as_str().as_bytes());
    }
}

/// Hides the ranking of a call that has ended from the later members of its live chat.
pub(super) fn close(tx: &mut Transaction<'_>, room: &LiveChatId) {
    if Ranking::of(tx, room).is_some() {
        CLOSED.put(tx, room.as_str().as_bytes(), &());
    }
}

/// Whether the ranking of a live chat is that of a call that has ended.
pub(super) fn is_closed(rows: &dyn View, room: &LiveChatId) -> bool {
    CLOSED.get(rows, room.as_str().as_bytes()).is_some()
}

/// Removes up to `limit` tallies of a ranking, and returns how many.
pub(super) fn remove_tallies(tx: &mut Transaction<'_>, number: u64, limit: usize) -> usize {
    let tallies = TALLIES.list(tx, &number.to_be_bytes(), limit);
    for tally in &tallies {
        TALLIES.remove(tx, &row(number, &tally.position()));
        VALUES.remove(tx, &row(number, &tally.sender.key()));
    }
    tallies.len()
}

/// Blanks the names under which people have given as guests, with their ids as identities.
pub(super) fn erase_names(
    tx: &mut Transaction<'_>,
    people: &BTreeSet<UserId>,
    from: &[u8],
) -> Option<Vec<u8>> {
    TALLIES.visit_page(tx, from, |tx, key, tally| {
        if !tally.name.is_empty() && tally.sender.is_among(people) {
            TALLIES.put(tx, key, &Tally { name: String::new(), ..tally });
        }
    })
}

fn position(value: u64, sender: &Person) -> Vec<u8> {
    [(!value).to_be_bytes().as_slice(), &sender.key()].concat()
}

fn row(number: u64, rest: &[u8]) -> Vec<u8> {
    [number.to_be_bytes().as_slice(), rest].concat()
}
