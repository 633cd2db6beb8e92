//! Gifts and red envelopes as an audience sees them.
//!
//! They do not pass the sequencer. Every node learns them from the log and tells its own members,
//! in a field that no message of a client can fill. A hot room costs no more frames than a calm
//! one, and its comments are not pushed out of the ring.

use std::{cmp::Reverse, collections::BTreeMap, time::Duration};

use proto::{im::LiveChatId, store::View, time::LogTime};
use state_chat::{
    audience::{Exposure, Person, Restrictions, Words},
    envelopes,
    envelopes::{Envelope, Share},
    gifts,
    gifts::{Gift, Ranking, Sum, Tally},
};

use super::LiveChats;
use crate::wire::pb;

/// The least time between two pushes of gifts to one audience.
pub const PUSH_EVERY: Duration = Duration::from_millis(250);
/// Most gifts of one push. Those of less value only show in the sums.
const GIFTS_SHOWN_MAX: usize = 10;
/// Most senders that an audience sees in the ranking.
const RANKS_SHOWN_MAX: usize = 10;
/// Most senders that are read to find them, since the hidden ones are left out.
const RANKS_READ_MAX: usize = 30;
/// Most envelopes of one push: all that were open may have ended, and as many opened.
const ENVELOPES_SHOWN_MAX: usize = 2 * envelopes::OPEN_MAX;

/// What has happened since the last push, by live chat.
#[derive(Clone, Debug, Default)]
pub struct GiftNews(BTreeMap<LiveChatId, RoomNews>);

#[derive(Clone, Debug, Default)]
struct RoomNews {
    is_ranking_changed: bool,
    /// The most valuable first.
    gifts: Vec<Gift>,
    envelopes: Vec<Envelope>,
}

impl GiftNews {
    /// Notes gifts. A later count of a run replaces the earlier one.
    pub fn add_gifts(&mut self, event: gifts::GiftEvent) {
        let news = self.0.entry(event.room).or_default();
        news.is_ranking_changed = true;
        for gift in event.gifts {
            news.gifts.retain(|earlier| earlier.id != gift.id);
            news.gifts.push(gift);
        }

        news.gifts.sort_by_key(|gift| Reverse(gift.value()));
        news.gifts.truncate(GIFTS_SHOWN_MAX);
    }

    /// Notes an envelope that has opened or ended.
    pub fn add_envelope(&mut self, envelope: Envelope) {
        let news = self.0.entry(envelope.id.room.clone()).or_default();
        news.envelopes.retain(|earlier| earlier.id != envelope.id);
        news.envelopes.push(envelope);
        if news.envelopes.len() > ENVELOPES_SHOWN_MAX {
            news.envelopes.remove(0);
            metrics::counter!("stoa_im_envelopes_unannounced_total").increment(1);
        }
    }

    /// Whether there is nothing to push.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// What to push to each live chat.
    #[must_use]
    pub fn pushes(self, rows: &dyn View, now: LogTime) -> Vec<(LiveChatId, pb::LiveGifts)> {
        let push = |(room, news): (LiveChatId, RoomNews)| {
            let restrictions = Restrictions::read(rows, &room, now);
            let gifts = news.gifts.into_iter().filter_map(|gift| shown_gift(&restrictions, gift));
            let push = pb::LiveGifts {
                gifts: gifts.collect(),
                ranking: news.is_ranking_changed.then(|| shown_ranking(rows, &restrictions, &room)),
                envelopes: shown_envelopes(&restrictions, news.envelopes),
                own: None,
            };
            (room, push)
        };
        self.0.into_iter().map(push).collect()
    }
}

impl LiveChats {
    /// Whether anybody on this node may be listening to a live chat.
    #[must_use]
    pub fn has_members(&self, room: &LiveChatId) -> bool {
        self.edges.contains_key(room)
    }

    /// Sends news of gifts and envelopes to this node's members.
    pub fn push_gifts(&self, room: &LiveChatId, gifts: pb::LiveGifts) {
        if let Some(edge) = self.edges.get(room) {
            edge.push_gifts(room.as_str(), gifts);
        }
    }
}

/// The answer to a member's `liveGiftsGet`.
#[must_use]
pub fn overview(
    rows: &dyn View,
    now: LogTime,
    room: &LiveChatId,
    member: &Person,
) -> pb::LiveGifts {
    let restrictions = Restrictions::read(rows, room, now);
    let own = Ranking::for_members(rows, room).and_then(|ranking| ranking.tally(rows, member));
    pb::LiveGifts {
        gifts: Vec::new(),
        ranking: Some(shown_ranking(rows, &restrictions, room)),
        envelopes: shown_envelopes(&restrictions, envelopes::open_in(rows, room)),
        own: own.map(write_rank),
    }
}

/// Sums and senders in wire form.
#[must_use]
pub fn write_ranking(Sum { value, count }: Sum, tallies: Vec<Tally>) -> pb::GiftRanking {
    let ranks = tallies.into_iter().map(write_rank).collect();
    pb::GiftRanking { value, count, ranks, next: String::new() }
}

/// An envelope in wire form.
#[must_use]
pub fn write_envelope(envelope: Envelope) -> pb::RedEnvelope {
    let state = match envelope.ended_at {
        None => pb::RedEnvelopeState::Open,
        Some(_) if envelope.is_empty() => pb::RedEnvelopeState::Empty,
        Some(_) => pb::RedEnvelopeState::Expired,
    };
    let expires_at = envelope.expires_at().0;
    let Envelope { id, terms, words, created_at, claimed, rest, .. } = envelope;
    pb::RedEnvelope {
        id: id.name,
        sender: terms.sender.as_ref().map_or("", Person::id).to_owned(),
        guest: terms.sender.as_ref().is_some_and(Person::is_guest),
        name: words.name,
        text: words.text,
        amount: terms.amount,
        shares: terms.shares,
        equal: terms.is_equal,
        for_guests: terms.admits_guests,
        created_at: created_at.0,
        expires_at,
        state: state.into(),
        claimed,
        rest,
    }
}

/// A share in wire form.
#[must_use]
pub fn write_share(Share { number, claimer, amount, at }: Share) -> pb::RedEnvelopeShare {
    let who = claimer.id().to_owned();
    pb::RedEnvelopeShare { number, who, guest: claimer.is_guest(), amount, at: at.0 }
}

fn write_rank(Tally { sender, name, sum }: Tally) -> pb::GiftRank {
    let Sum { value, count } = sum;
    pb::GiftRank { sender: sender.id().to_owned(), guest: sender.is_guest(), name, value, count }
}

fn shown_gift(restrictions: &Restrictions<'_>, gift: Gift) -> Option<pb::Gift> {
    let Gift { id, sender, kind, price, count, words } = gift;
    let Words { name, text } = match restrictions.exposure(&sender) {
        Exposure::Full => words,
        Exposure::WithoutWords => Words::default(),
        Exposure::Hidden => return None,
    };
    let guest = sender.is_guest();
    let sender = sender.id().to_owned();
    Some(pb::Gift { id, sender, guest, name, kind, price, count: Some(count), text })
}

fn shown_ranking(
    rows: &dyn View,
    restrictions: &Restrictions<'_>,
    room: &LiveChatId,
) -> pb::GiftRanking {
    let Some(ranking) = Ranking::for_members(rows, room) else { return pb::GiftRanking::default() };
    let shown = |tally: Tally| match restrictions.exposure(&tally.sender) {
        Exposure::Full => Some(tally),
        Exposure::WithoutWords => Some(Tally { name: String::new(), ..tally }),
        Exposure::Hidden => None,
    };
    let first = ranking.page(rows, &[], RANKS_READ_MAX).into_iter().filter_map(shown);
    write_ranking(ranking.sum, first.take(RANKS_SHOWN_MAX).collect())
}

/// The envelope of a hidden sender is still to be had, as one from nobody.
fn shown_envelopes(restrictions: &Restrictions<'_>, all: Vec<Envelope>) -> Vec<pb::RedEnvelope> {
    let shown = |mut envelope: Envelope| {
        let sender = envelope.terms.sender.as_ref();
        let exposure = sender.map_or(Exposure::Full, |sender| restrictions.exposure(sender));
        if exposure != Exposure::Full {
            envelope.words = Words::default();
        }
        if exposure == Exposure::Hidden {
            envelope.terms.sender = None;
        }
        write_envelope(envelope)
    };
    all.into_iter().map(shown).collect()
}
