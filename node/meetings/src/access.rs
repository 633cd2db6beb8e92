//! Tells the parts that serve media which keys and links of owners hold: the registry of live
//! streams gets a copy whenever one changes, and the library's playback asks at each request.

use std::{sync::atomic::Ordering, time::Duration};

use cluster_http::Error;
use cluster_log::Update;
use futures_util::future::BoxFuture;
use live_origin::registry::OwnedStreamTerms;
use media_library::{
    api::MediaContext,
    playback::{AssetShare, AssetShares},
};
use media_model::asset::{Asset, AssetSource};
use platform_auth::stream_keys;
use proto::{error::NodeError, id::StreamName, store::View};
use state_calls::owned_rooms::{
    self, OwnedRoomEvent, OwnedRooms, OwnedStream, RecordingLink, SecretLink,
};
use state_machine::api_keys::ApiKeys;
use state_streams::stream_bans::{self, Target};
use tokio::time::sleep;

use crate::{Meetings, host_shares};

/// The pause after the rows could not be read.
const RETRY_AFTER: Duration = Duration::from_millis(250);

/// The links, and the hosts' keys, that open the assets of recordings.
pub(crate) struct RecordingShares(pub(crate) MediaContext);

impl AssetShares for RecordingShares {
    fn of<'a>(&'a self, asset: &'a Asset) -> BoxFuture<'a, Result<Vec<AssetShare>, Error>> {
        let is_of_call = asset.source == AssetSource::Call;
        let recording = if is_of_call { asset.context.clone() } else { asset.id.clone() };
        let stream = asset.stream.clone().unwrap_or_default();
        let policy = self.0.log.state().owned_rooms.policy();
        let now = self.0.log.now();

        let links = self.0.log.read(move |rows| {
            if is_withheld(rows, &stream) {
                return Vec::new();
            }
            let link = owned_rooms::recording_link(rows, &recording);
            let of_recording = link.filter(|link| link.holds(rows, policy, now));
            let of_stream = owned_rooms::open_stream(rows, policy, &stream).and_then(|it| it.link);
            let of_recording = of_recording.as_ref().map(share_of_recording);
            of_recording.into_iter().chain(of_stream.as_ref().map(share_of_stream)).collect()
        });
        Box::pin(async { Ok(links.await?) })
    }

    fn of_hosts<'a>(&'a self, asset: &'a Asset) -> BoxFuture<'a, Result<Vec<AssetShare>, Error>> {
        Box::pin(async move { Ok(host_shares::of_asset(&self.0, asset).await?) })
    }
}

impl Meetings {
    /// Keeps this node's registry equal to the rows, until it is aborted.
    pub(crate) async fn follow_streams(&self) {
        let mut updates = self.log().subscribe::<OwnedRooms>();
        // A withdrawn API key suspends the stream keys and links that it has made.
        let mut keys = self.log().subscribe::<ApiKeys>();
        let mut changed = None;
        loop {
            while self.load_streams(changed.clone()).await.is_err() {
                sleep(RETRY_AFTER).await;
            }
            changed = tokio::select! {
                update = updates.next() => changed_streams(update),
                _ = keys.next() => None,
            };
        }
    }

    /// Gives the registry the terms of some streams, or for `None` of all.
    pub(crate) async fn load_streams(
        &self,
        names: Option<Vec<StreamName>>,
    ) -> Result<(), NodeError> {
        // Otherwise older terms could be set after newer ones.
        let _loading = self.loading_streams.lock().await;
        let known = if names.is_none() { self.registry.owned_streams() } else { Vec::new() };
        let policy = self.log().state().owned_rooms.policy();

        let read = self.log().read(move |rows| {
            let all = || owned_rooms::streams(rows, "", "", usize::MAX).into_iter();
            let names = names.unwrap_or_else(|| all().map(|own| own.stream).chain(known).collect());
            let with_terms = |name: StreamName| {
                let terms = owned_rooms::open_stream(rows, policy, name.as_str()).map(terms_of);
                (name, terms)
            };
            (names.into_iter().map(with_terms).collect::<Vec<_>>(), owned_rooms::stream_count(rows))
        });
        let (streams, count) = read.await?;

        self.has_streams.store(count > 0, Ordering::Relaxed);
        for (name, terms) in streams {
            self.registry.set_owned_stream(&name, terms);
        }
        Ok(())
    }
}

/// Whether an operator's ban keeps a stream's recordings from its viewers.
pub(crate) fn is_withheld(rows: &dyn View, stream: &str) -> bool {
    stream_bans::covers_recordings(rows, &Target::stream(stream.into()))
}

pub(crate) fn share_of_recording(link: &RecordingLink) -> AssetShare {
    AssetShare { key: link.link.signing_key(), allows_download: link.limits.allows_download }
}

/// A replay is for watching. The owner who wants it saved hands out the recording's own link.
pub(crate) fn share_of_stream(link: &SecretLink) -> AssetShare {
    AssetShare { key: link.signing_key(), allows_download: false }
}

/// `None`: any may have changed.
fn changed_streams(update: Update<OwnedRooms>) -> Option<Vec<StreamName>> {
    let Update::Events { events, .. } = update else { return None };
    let mut names = Vec::new();
    for event in events {
        match event {
            OwnedRoomEvent::StreamChanged(name) => names.push(name),
            OwnedRoomEvent::PolicyChanged => return None,
            OwnedRoomEvent::Discarded => {}
        }
    }
    Some(names)
}

fn terms_of(own: OwnedStream) -> OwnedStreamTerms {
    OwnedStreamTerms {
        key_digest: own.key.as_ref().map(stream_keys::stored_digest),
        link_key: own.link.as_ref().map(SecretLink::signing_key),
        is_recorded: own.is_recorded,
    }
}
