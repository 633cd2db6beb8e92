//! Gifts in live chats, added up by chat and sender. Only a back end reports them, after it has
//! charged for them.
//!
//! A report states how many were given under its id *so far*, and only what exceeds the earlier
//! reports is added. So reports may be repeated, overtake each other or be left out, and a run of
//! taps needs no command for each.
//!
//! Codemap: this file commands; `ranking` the sums.

mod ranking;
#[cfg(test)]
mod tests;

use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::String,
    vec,
    vec::Vec,
};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    im::{LiveChatId, UserId},
    room::RoomEvent,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Table, Tick, Transaction,
    application_sweep::{SWEPT_ROWS_MAX, Sweep},
    key,
};

pub use self::ranking::{Ranking, Sum, Tally};
use crate::{
    audience::{Person, Words, chats_of_ended_calls, check_id, check_range},
    model::limit::KEYS_KEPT,
};

/// Most gifts of one command.
pub const GIFTS_MAX: u64 = 100;
/// The highest price. Times [`COUNT_MAX`], it is still exact in JavaScript.
pub const PRICE_MAX: u64 = 1_000_000_000;
/// Most gifts under one id.
pub const COUNT_MAX: u64 = 1_000_000;
/// How long a ranking outlasts its last gift.
pub const RANKING_KEPT_FOR: Duration = Duration::from_hours(24 * 30);
/// Most ids or senders that one command forgets.
const EXPIRED_MAX: usize = 500;

/// By live chat and id.
const COUNTED: Table<Counted> = Table::of::<Gifts>(0);
/// By [`Expiry::key`].
const EXPIRIES: Table<Expiry> = Table::of::<Gifts>(1);

/// A gift, or a run of equal ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gift {
    /// Chosen by the back end, unique in the live chat.
    pub id: String,
    /// Who gives it.
    pub sender: Person,
    /// What the application calls it.
    pub kind: String,
    /// The value of one, in the back end's unit.
    pub price: u64,
    /// How many have been given under this id so far.
    pub count: u32,
    /// What the audience reads.
    pub words: Words,
}

/// A change of a ranking.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GiftCommand {
    /// Counts what is new in these gifts, or refuses them all.
    Add(LiveChatId, Vec<Gift>),
    /// Starts a ranking anew. The ids of its gifts stay known.
    Reset(LiveChatId),
    /// Forgets old ids and rankings.
    Expire,
}

/// A ranking has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GiftEvent {
    pub room: LiveChatId,
    /// The gifts whose count has risen. None: it was reset.
    pub gifts: Vec<Gift>,
}

/// What has been counted under an id.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Counted {
    sender: Person,
    kind: String,
    price: u64,
    count: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Expiry {
    at: LogTime,
    room: LiveChatId,
    of: Expiring,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Expiring {
    Id(String),
    /// By [`Ranking::number`].
    Ranking(u64),
}

/// The domain of gifts.
pub struct Gifts;

impl Domain for Gifts {
    const TAG: u8 = 50;
    const TRACE_NAME: &'static str = "state::gifts::Gifts";
    type Command = GiftCommand;
    /// The sum of the live chat after [`GiftCommand::Add`].
    type Output = Sum;
    type Reject = NodeError;
    type Event = GiftEvent;

    fn apply(tx: &mut Transaction<'_>, command: GiftCommand) -> Result<Sum, NodeError> {
        match command {
            GiftCommand::Add(room, gifts) => return add(tx, room, gifts),
            GiftCommand::Reset(room) => reset(tx, room),
            GiftCommand::Expire => expire(tx),
        }
        Ok(Sum::default())
    }

    fn follow(tx: &mut Transaction<'_>, events: &[RoomEvent]) {
        for room in chats_of_ended_calls(tx.level, events) {
            ranking::close(tx, &room);
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<GiftCommand> {
        let is_due = EXPIRIES.list(tick.rows, &[], 1).iter().any(|expiry| expiry.at <= tick.now);
        if is_due { vec![GiftCommand::Expire] } else { Vec::new() }
    }

    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, from: &[u8]) -> Option<Vec<u8>> {
        ranking::erase_names(tx, people, from)
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        // Every row has an expiry.
        sweep.visit(tx, &EXPIRIES, |tx, row, Expiry { room, of, .. }| {
            if !application.owns(room.as_str()) {
                return 0;
            }
            let mut tallies = 0;
            match of {
                Expiring::Id(id) => COUNTED.remove(tx, &key(&[room.as_str(), &id])),
                Expiring::Ranking(number) => {
                    ranking::remove(tx, &room);
                    tallies = ranking::remove_tallies(tx, number, SWEPT_ROWS_MAX);
                }
            }
            if tallies < SWEPT_ROWS_MAX {
                EXPIRIES.remove(tx, row);
            }
            1 + tallies
        });
    }
}

impl Growth for GiftCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Add(..) => true,
            Self::Reset(_) | Self::Expire => false,
        }
    }
}

impl Gift {
    /// Its price times its count.
    #[must_use]
    pub fn value(&self) -> u64 {
        self.price.saturating_mul(self.count.into())
    }

    fn counted(&self) -> Counted {
        let Self { sender, kind, price, count, .. } = self;
        Counted { sender: sender.clone(), kind: kind.clone(), price: *price, count: *count }
    }
}

impl Expiry {
    fn key(&self) -> Vec<u8> {
        let of = match &self.of {
            Expiring::Id(id) => key(&["id", id]),
            Expiring::Ranking(number) => key(&["ranking", &format!("{number}")]),
        };
        [self.at.0.to_be_bytes().as_slice(), &key(&[self.room.as_str()]), &of].concat()
    }
}

fn add(tx: &mut Transaction<'_>, room: LiveChatId, gifts: Vec<Gift>) -> Result<Sum, NodeError> {
    check(tx, &room, &gifts)?;

    // A late count of a known gift belongs to the call that has ended, and a new gift does not.
    let is_new = |gift: &Gift| COUNTED.get(tx, &key(&[room.as_str(), &gift.id])).is_none();
    if ranking::is_closed(tx, &room) && gifts.iter().any(is_new) {
        reset(tx, room.clone());
    }

    let mut ranking = Ranking::of(tx, &room);
    let mut risen = Vec::new();
    for mut gift in gifts {
        let row = key(&[room.as_str(), &gift.id]);
        let before = COUNTED.get(tx, &row).map_or(0, |counted| counted.count);
        let count = u64::from(gift.count.saturating_sub(before));
        if count == 0 {
            continue;
        }

        if gift.words != Words::default() && gift.sender.is_erased(tx) {
            gift.words = Words::default();
        }
        if before == 0 {
            schedule(tx, tx.at + KEYS_KEPT, &room, Expiring::Id(gift.id.clone()));
        }
        COUNTED.put(tx, &row, &gift.counted());
        let ranking = ranking.get_or_insert_with(|| begin_ranking(tx, &room));
        ranking.add(tx, &gift, Sum { value: gift.price * count, count });
        risen.push(gift);
    }

    let Some(ranking) = ranking else { return Ok(Sum::default()) };
    if !risen.is_empty() {
        ranking.save(tx, &room);
        if !ranking::is_closed(tx, &room) {
            tx.emit::<Gifts>(vec![GiftEvent { room, gifts: risen }]);
        }
    }
    Ok(ranking.sum)
}

fn check(tx: &Transaction<'_>, room: &LiveChatId, gifts: &[Gift]) -> Result<(), NodeError> {
    check_range("the number of gifts", gifts.len() as u64, 1, GIFTS_MAX)?;

    let mut known = BTreeMap::new();
    for gift in gifts {
        check_id("id", &gift.id)?;
        check_id("kind", &gift.kind)?;
        check_range("price", gift.price, 0, PRICE_MAX)?;
        check_range("count", gift.count.into(), 1, COUNT_MAX)?;
        gift.sender.check(tx, "sender")?;
        gift.words.check(Some(&gift.sender))?;

        let stored = || COUNTED.get(tx, &key(&[room.as_str(), &gift.id]));
        let first =
            known.entry(&gift.id).or_insert_with(|| stored().unwrap_or_else(|| gift.counted()));
        if (&first.sender, &first.kind, first.price) != (&gift.sender, &gift.kind, gift.price) {
            let message = format!("the gift {:?} had another sender, kind or price", gift.id);
            return Err(NodeError::new(ErrorCode::KeyUsed, message));
        }
    }
    Ok(())
}

fn begin_ranking(tx: &mut Transaction<'_>, room: &LiveChatId) -> Ranking {
    let ranking = Ranking::begin(tx);
    schedule(tx, tx.at + RANKING_KEPT_FOR, room, Expiring::Ranking(ranking.number));
    ranking
}

fn reset(tx: &mut Transaction<'_>, room: LiveChatId) {
    let Some(ranking) = Ranking::of(tx, &room) else { return };
    ranking::remove(tx, &room);
    schedule(tx, tx.at, &room, Expiring::Ranking(ranking.number));
    tx.emit::<Gifts>(vec![GiftEvent { room, gifts: Vec::new() }]);
}

fn schedule(tx: &mut Transaction<'_>, at: LogTime, room: &LiveChatId, of: Expiring) {
    let expiry = Expiry { at, room: room.clone(), of };
    EXPIRIES.put(tx, &expiry.key(), &expiry);
}

fn expire(tx: &mut Transaction<'_>) {
    let mut budget = EXPIRED_MAX;
    while budget > 0 {
        let next = EXPIRIES.list(tx, &[], 1).pop();
        let Some(expiry) = next.filter(|expiry| expiry.at <= tx.at) else { return };
        let used = match &expiry.of {
            Expiring::Id(id) => {
                COUNTED.remove(tx, &key(&[expiry.room.as_str(), id]));
                0
            }
            Expiring::Ranking(number) => expire_ranking(tx, &expiry.room, *number, budget),
        };
        if used == budget {
            break;
        }
        EXPIRIES.remove(tx, &expiry.key());
        budget -= used.max(1);
    }
    tx.wake_leader();
}

/// Removes up to `limit` senders of a ranking that is over, and returns how many.
fn expire_ranking(tx: &mut Transaction<'_>, room: &LiveChatId, number: u64, limit: usize) -> usize {
    if let Some(ranking) = Ranking::of(tx, room).filter(|ranking| ranking.number == number) {
        // Gifts do not move the expiry, which would cost each of them two rows.
        let ends_at = ranking.last_gift_at + RANKING_KEPT_FOR;
        if ends_at > tx.at {
            schedule(tx, ends_at, room, Expiring::Ranking(number));
            return 0;
        }
        ranking::remove(tx, room);
    }
    ranking::remove_tallies(tx, number, limit)
}
