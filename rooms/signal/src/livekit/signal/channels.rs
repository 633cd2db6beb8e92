//! The SCTP streams of a client's well-known data channels.

use livekit_protocol as pb;

use super::Profile;

/// Protocol number from which a client with one peer connection does not open its channels in band,
/// which saves a round trip.
const PROTOCOL_NEGOTIATES_CHANNELS: i32 = 18;

const RELIABLE: &str = "_reliable";
const LOSSY: &str = "_lossy";
const DATA_TRACK: &str = "_data_track";

/// Data channels of a `SyncState` that are read.
const REPORTED_MAX: usize = 8;

/// Label and stream of the channels that both sides create without a word; none for older clients.
pub(super) fn negotiated(profile: &Profile) -> Vec<(String, u16)> {
    if !profile.single_pc || profile.protocol < PROTOCOL_NEGOTIATES_CHANNELS {
        return Vec::new();
    }
    vec![(RELIABLE.to_owned(), 100), (LOSSY.to_owned(), 101), (DATA_TRACK.to_owned(), 102)]
}

/// Label and stream of the channels that a migrating client has open.
pub(super) fn restored(profile: &Profile, state: &pb::SyncState) -> Vec<(String, u16)> {
    let reported = state.data_channels.iter().take(REPORTED_MAX);
    let mut channels: Vec<(String, u16)> = reported
        .filter(|channel| channel.target() == pb::SignalTarget::Publisher)
        .filter_map(|channel| Some((channel.label.clone(), u16::try_from(channel.id).ok()?)))
        .collect();
    // The Rust SDK reports none before it has published something.
    if channels.is_empty() {
        return negotiated(profile);
    }

    // SDKs leave out the channel of data tracks. They create it third, so its stream is the next in
    // the row.
    let stream_of = |name: &str| Some(channels.iter().find(|(label, _)| label == name)?.1);
    if let (Some(reliable), Some(lossy), None) =
        (stream_of(RELIABLE), stream_of(LOSSY), stream_of(DATA_TRACK))
        && let Some(next) = reliable.max(lossy).checked_add(reliable.abs_diff(lossy))
    {
        channels.push((DATA_TRACK.to_owned(), next));
    }
    channels
}
