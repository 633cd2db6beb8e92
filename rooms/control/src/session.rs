//! Node-local state of a participant's session, beside its replicated state.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};

use proto::{
    id::{Identity, ParticipantSid, PeerId, RoomName, ShardId, TrackSid},
    media::{ConnectionQuality, Encoding, MediaKind, Mid, PlayoutDelay, ViewSettings},
    room::{Device, Publication, command::TokenDates},
    time::LogTime,
};
use rooms_signal::node_api::SessionEvent;
use sfu_shard::Flow;
use tokio::sync::mpsc;

use crate::{entry_mute::EntryMute, session_commands::UnansweredCommands};

/// Tracks announced but not yet found in an offer, per session.
pub(crate) const PENDING_MAX: usize = 32;
/// View settings remembered per session.
pub(crate) const VIEWS_MAX: usize = 4096;

/// A participant whose signalling and media are on this node.
#[derive(Debug)]
pub(crate) struct LocalParticipant {
    pub(crate) room: RoomName,
    pub(crate) identity: Identity,
    /// Its session id.
    pub(crate) sid: ParticipantSid,
    /// Those that it had before its latest moves, the oldest first.
    pub(crate) former_sids: VecDeque<ParticipantSid>,
    pub(crate) unanswered: UnansweredCommands,
    /// What its client says of itself.
    pub(crate) device: Device,
    /// Its transport endpoint.
    pub(crate) peer: PeerId,
    /// The shard that carries it.
    pub(crate) shard: ShardId,
    /// Whether it uses two peer connections.
    pub(crate) dual: bool,
    /// Whether it has been seen with media up.
    pub(crate) activation: Activation,
    /// When its client first sent a session description, and so began to try the media ports.
    pub(crate) negotiated_at: Option<LogTime>,
    /// Whether its media has come up. `activation` follows only once the log has that.
    pub(crate) has_connected: bool,
    /// Where its events go.
    pub(crate) events: mpsc::Sender<SessionEvent>,
    /// Paced events that are not in that queue yet.
    pub(crate) held_events: Vec<SessionEvent>,
    /// Whether its sid is in line for a pacing step.
    pub(crate) awaits_step: bool,
    /// What it publishes or is about to.
    pub(crate) uplink: Uplink,
    /// What it receives.
    pub(crate) downlink: Downlink,
    /// How old the token is that it joined with; none for what needs no token.
    pub(crate) token: Option<TokenDates>,
    /// Set for a session without a peer: the receiver injects the packets of its tracks.
    pub(crate) feeds: Option<mpsc::Sender<super::InjectedTrack>>,
}

/// How far a session's media has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Activation {
    /// Media must be up by then, or the session ends.
    Waiting {
        /// The deadline.
        until: LogTime,
    },
    /// Media has been up.
    Active,
    /// The client has closed its media. Its good-bye, which takes another path, may still come.
    Closed {
        /// When the session ends without one.
        until: LogTime,
    },
}

/// A session's publications and candidates for them.
#[derive(Debug, Default)]
pub(crate) struct Uplink {
    /// Announced by the client, not yet in an offer; by the client's id.
    pub(crate) pending: BTreeMap<String, Publication>,
    /// In the client's last offer: the client's id and kind of each sending section.
    pub(crate) offered: BTreeMap<Mid, (String, MediaKind)>,
    /// Announced and offered: published, or being published.
    pub(crate) bound: BTreeMap<Mid, PublishedSection>,
    /// Backup codecs that are announced, and have not replaced their track's first codec.
    pub(crate) backups: BTreeMap<TrackSid, AnnouncedBackup>,
    /// Tracks whose first subscriber was reported.
    pub(crate) heard: BTreeSet<TrackSid>,
    /// Counts its reliable data messages until they have arrived; none before its first one.
    pub(crate) flow: Option<Flow>,
    /// The number of its latest request that says who may subscribe.
    pub(crate) audience_request: u64,
    /// Whether a rule holds its microphone muted.
    pub(crate) entry_mute: EntryMute,
    /// Its latest connection quality and score; none before the first measurement.
    pub(crate) quality: Option<(ConnectionQuality, f32)>,
}

/// A publication bound to a section of the client's offer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PublishedSection {
    /// The publication.
    pub(crate) track: TrackSid,
    /// The client's id of it.
    pub(crate) cid: String,
}

/// The second stream of a publication.
#[derive(Debug)]
pub(crate) struct AnnouncedBackup {
    /// The client's id of it.
    pub(crate) cid: String,
    pub(crate) encodings: Vec<Encoding>,
    /// It is to be sent beside the first stream.
    pub(crate) is_simulcast: bool,
}

/// A session's subscriptions.
#[derive(Debug, Default)]
pub(crate) struct Downlink {
    /// Subscriptions that the shard knows.
    pub(crate) tracks: BTreeSet<TrackSid>,
    /// Tracks that it should receive beyond the limit of subscriptions.
    pub(crate) waiting: crate::subscription_limit::WaitingTracks,
    /// The subscriptions that get their track's backup stream.
    pub(crate) backups: BTreeSet<TrackSid>,
    /// New subscriptions, whose publishers' connection quality it has not been sent.
    pub(crate) qualities_due: BTreeSet<TrackSid>,
    /// What the client wants of tracks, subscribed or not yet.
    pub(crate) views: HashMap<TrackSid, ViewSettings>,
    /// The playout delay that the shard knows.
    pub(crate) playout_delay: Option<PlayoutDelay>,
}

impl Uplink {
    /// The section a publication is bound to.
    pub(crate) fn mid_of(&self, track: &TrackSid) -> Option<Mid> {
        self.bound.iter().find(|(_, bound)| bound.track == *track).map(|(mid, _)| *mid)
    }

    /// The free section of the last offer that carries a track's backup codec.
    pub(crate) fn backup_section(&self, track: &TrackSid) -> Option<Mid> {
        let backup = &self.backups.get(track)?.cid;
        let (mid, _) = self.offered.iter().find(|(_, (cid, _))| cid == backup)?;
        (!self.bound.contains_key(mid)).then_some(*mid)
    }

    /// Forgets the backups of tracks that have ended. Those of a participant that is moved stay,
    /// since its client does not announce them again.
    pub(crate) fn prune_backups(&mut self) {
        self.backups.retain(|track, _| self.bound.values().any(|bound| bound.track == *track));
    }

    /// Sections whose publication is no longer sent: gone from the offer, or carrying another
    /// announced track.
    ///
    /// Another id alone does not end it: browsers change ids when a device is replaced.
    pub(crate) fn ended(&self) -> Vec<(Mid, TrackSid)> {
        let gone = |mid: &Mid, bound: &PublishedSection| match self.offered.get(mid) {
            None => true,
            Some((cid, _)) => *cid != bound.cid && self.pending.contains_key(cid),
        };
        self.bound
            .iter()
            .filter(|(mid, bound)| gone(mid, bound))
            .map(|(mid, bound)| (*mid, bound.track.clone()))
            .collect()
    }

    /// Takes every announced publication that the last offer carries. The handler has already found
    /// out which announcement a section stands for.
    pub(crate) fn bindable(&mut self) -> Vec<(Mid, String, Publication)> {
        let free = self.offered.iter().filter(|(mid, _)| !self.bound.contains_key(*mid));
        free.filter_map(|(mid, (cid, _))| Some((*mid, cid.clone(), self.pending.remove(cid)?)))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use proto::media::Source;

    use super::*;

    fn publication(kind: MediaKind, sid: &str) -> Publication {
        Publication::new(sid.into(), kind, Source::Unknown)
    }

    fn mid(text: &str) -> Mid {
        Mid::new(text).unwrap()
    }

    #[test]
    fn an_announced_track_binds_to_the_section_that_names_it() {
        let mut uplink = Uplink::default();
        uplink.pending.insert("cam".into(), publication(MediaKind::Video, "TR_1"));
        assert!(uplink.bindable().is_empty());
        uplink.offered.insert(mid("3"), ("cam".into(), MediaKind::Video));
        let bound = uplink.bindable();
        assert_eq!(bound.len(), 1);
        assert_eq!(bound[0].0, mid("3"));
        assert!(uplink.pending.is_empty());
    }

    #[test]
    fn a_publication_ends_when_its_section_sends_nothing_or_something_else() {
        let mut uplink = Uplink::default();
        let bound = PublishedSection { track: "TR_1".into(), cid: "cam".into() };
        uplink.bound.insert(mid("3"), bound);
        uplink.offered.insert(mid("3"), ("cam".into(), MediaKind::Video));
        assert!(uplink.ended().is_empty());
        uplink.offered.insert(mid("3"), ("screen".into(), MediaKind::Video));
        assert!(uplink.ended().is_empty(), "a changed id alone ends nothing");
        uplink.pending.insert("screen".into(), publication(MediaKind::Video, "TR_2"));
        assert_eq!(uplink.ended(), vec![(mid("3"), "TR_1".into())]);
        uplink.offered.clear();
        assert_eq!(uplink.ended().len(), 1);
    }
}
