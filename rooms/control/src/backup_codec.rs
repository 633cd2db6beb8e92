//! Backup codecs. When a subscriber lacks a track's codec, the publisher is asked for the backup
//! codec that it announced, and the track changes to it for all subscribers. LiveKit calls this
//! regression. The publisher then encodes one stream, and the cluster carries one. A publisher can
//! ask for both streams instead, which `simulcast_codec` carries.

use std::collections::{BTreeMap, BTreeSet};

use proto::{
    id::{ParticipantSid, PeerId, TrackKey, TrackSid},
    media::{Codec, Quality},
    room::{Publication, command::ParticipantAction},
};
use rooms_signal::node_api::{BackupOf, SessionEvent};
use sfu_shard::api::ShardCommand;

use super::{
    Continuation, Control,
    media::spec_of,
    session::{AnnouncedBackup, PublishedSection},
};

/// Ticks between two requests for a backup codec. A client ignores one that comes while it is still
/// publishing, and the track's node may not know the track yet.
const REQUEST_EVERY: u8 = 8;
/// Ticks after which the publisher is taken to send none: half a minute.
const TICKS_MAX: u8 = 120;

/// The tracks whose backup codec is needed.
pub(super) type WantedBackups = BTreeMap<TrackKey, WantedBackup>;

/// The wait for a track's backup codec.
#[derive(Debug, Default)]
pub(super) struct WantedBackup {
    ticks: u8,
    /// The local subscribers that lack the first codec. They are refused if no backup comes.
    pub(super) peers: BTreeSet<PeerId>,
}

/// The backup codec of a track that has not changed to it yet.
fn unused_backup(publication: &Publication) -> Option<Codec> {
    publication.backup_codec.filter(|_| !publication.uses_backup_codec())
}

impl Control {
    /// A subscriber lacks a track's codec: `peer`, or else one at another node. Returns whether the
    /// track has a backup codec to change to.
    pub(super) fn want_backup(&mut self, key: TrackKey, peer: Option<PeerId>) -> bool {
        if self.backup_of(key).is_none() {
            return false;
        }

        let is_first = !self.wanted_backups.contains_key(&key);
        self.wanted_backups.entry(key).or_default().peers.extend(peer);
        if !self.serve_from_backup_stream(key) && is_first {
            self.request_backup(key);
        }
        true
    }

    pub(super) fn repeat_backup_requests(&mut self) {
        for (key, mut wanted) in std::mem::take(&mut self.wanted_backups) {
            if self.backup_of(key).is_none() {
                continue;
            }
            wanted.ticks += 1;
            if wanted.ticks > TICKS_MAX {
                wanted.peers.into_iter().for_each(|peer| self.refuse_subscription(peer, key));
                continue;
            }

            let is_due = wanted.ticks.is_multiple_of(REQUEST_EVERY);
            self.wanted_backups.insert(key, wanted);
            if is_due {
                self.request_backup(key);
            }
        }
    }

    fn backup_of(&self, key: TrackKey) -> Option<Codec> {
        let track = self.index.tracks.get(&key)?;
        let (_, publication) = self.rooms().track(&track.room, &track.sid)?;
        // The log learns of the change after this node.
        unused_backup(publication).filter(|backup| track.codec != Some(*backup))
    }

    fn request_backup(&mut self, key: TrackKey) {
        if self.index.origins.contains_key(&key) {
            return self.request_remote_backup(key);
        }
        let Some(track) = self.index.tracks.get(&key).cloned() else { return };
        let codec = self.backup_of(key);
        let quality_max = Some(Quality::High);
        let request = SessionEvent::SubscribedQuality { track: track.sid, codec, quality_max };
        self.notify(&track.publisher, request);
        self.change_to_backups(&track.publisher);
    }

    /// A client announced a second stream of a track, under an id of its own.
    pub(super) fn on_backup_announced(
        &mut self,
        sid: &ParticipantSid,
        BackupOf { track, is_simulcast }: &BackupOf,
        cid: String,
        announced: Publication,
    ) {
        let Some(session) = self.sessions.get_mut(sid) else { return };
        let found = self.updates.state().rooms.track(&session.room, track);
        let Some((owner, publication)) = found else { return };

        let is_backup = announced.codec.is_some() && announced.codec == unused_backup(publication);
        if is_backup && owner.sid == *sid {
            let is_simulcast = *is_simulcast;
            let encodings = announced.encodings;
            let backup = AnnouncedBackup { cid: cid.clone(), encodings, is_simulcast };
            session.uplink.backups.insert(track.clone(), backup);
        }
        let publication = publication.clone();
        self.notify(sid, SessionEvent::Published { cid, publication });
        self.change_to_backups(sid);
    }

    /// Changes each track of a session whose backup is needed, announced and offered.
    pub(super) fn change_to_backups(&mut self, sid: &ParticipantSid) {
        let Some(session) = self.sessions.get(sid) else { return };
        for track in session.uplink.backups.keys().cloned().collect::<Vec<_>>() {
            self.change_to_backup(sid, &track);
        }
    }

    /// `None`: it is not time for that.
    fn change_to_backup(&mut self, sid: &ParticipantSid, track: &TrackSid) -> Option<()> {
        let key = self.local_key(track).filter(|key| self.wanted_backups.contains_key(key))?;
        let session = self.sessions.get_mut(sid)?;
        let (_, primary) = self.updates.state().rooms.track(&session.room, track)?;
        let codec = unused_backup(primary)?;
        let mid = session.uplink.backup_section(track)?;
        if session.uplink.backups.get(track)?.is_simulcast {
            return self.start_backup_stream(key, mid, codec);
        }

        let AnnouncedBackup { cid, encodings, .. } = session.uplink.backups.remove(track)?;
        session.uplink.bound.retain(|_, bound| bound.track != *track);
        session.uplink.bound.insert(mid, PublishedSection { track: track.clone(), cid });
        let spec = spec_of(&Publication { encodings: encodings.clone(), ..primary.clone() });
        let publish = ShardCommand::Publish { peer: session.peer, mid, track: key, spec };
        let shard = session.shard;

        // Before the shard's report of what is wanted, which is about the backup.
        let stop = SessionEvent::SubscribedQuality {
            track: track.clone(),
            codec: primary.codec,
            quality_max: None,
        };
        self.notify(sid, stop);
        self.shard(shard, publish);
        self.announce_codec(key, codec);

        tracing::info!(participant = %sid, %track, ?codec, "track changed to its backup codec");
        let action = ParticipantAction::UpdateTrack {
            track: track.clone(),
            codec: Some(codec),
            encodings: Some(encodings),
            audio_features: None,
        };
        self.submit_for(sid, action, Continuation::None);
        Some(())
    }

    /// Tells all shards the sizes of a track's backup, by which they choose layers.
    pub(super) fn announce_encodings(&self, key: TrackKey, publication: &Publication) {
        for handle in &self.shards {
            let encodings = publication.encodings.clone();
            self.shard(handle.shard, ShardCommand::Encodings { track: key, encodings });
        }
    }
}
