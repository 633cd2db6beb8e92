//! Frames that list participants, put together from entries that are encoded only once. A repeated
//! protobuf field is just a series of keys and values, so the entries are copied as they are.

use bytes::Bytes;
use livekit_protocol as pb;
use pb::signal_response::Message as Response;
use prost::{
    Message as _,
    encoding::{WireType, encode_key, encode_varint, encoded_len_varint, key_len},
};
use proto::{id::Identity, room::Room};

use super::convert;
use crate::node_api::{EncodeOnce, RosterEntry, RosterUpdate};

/// Field `SignalResponse.join`.
const JOIN: u32 = 1;
/// Field `JoinResponse.other_participants`.
const JOIN_OTHERS: u32 = 3;
/// Field `SignalResponse.update`.
const UPDATE: u32 = 5;
/// Field `ParticipantUpdate.participants`.
const UPDATE_PARTICIPANTS: u32 = 1;

/// The frame of a join response, with `others` as its other participants.
#[must_use]
pub fn join(response: &pb::JoinResponse, others: &[RosterEntry]) -> Bytes {
    let infos: Vec<_> = others.iter().map(info).collect();
    frame(JOIN, &response.encode_to_vec(), JOIN_OTHERS, &infos)
}

/// The frame of an update of encoded `ParticipantInfo`s.
pub(super) fn update(infos: &[&[u8]]) -> Bytes {
    frame(UPDATE, &[], UPDATE_PARTICIPANTS, infos)
}

/// The frame that tells `viewer` of the others in `changes`, if there are any. All viewers that are
/// not among the changes get the same bytes.
pub(super) fn update_for(viewer: &Identity, changes: &RosterUpdate) -> Option<Bytes> {
    let entries = changes.departed().chain(changes.present());
    let others = entries.filter(|entry| entry.identity != *viewer).map(info);

    if changes.0.is_empty() || changes.contains(viewer) {
        let infos: Vec<_> = others.collect();
        return (!infos.is_empty()).then(|| update(&infos));
    }
    Some(changes.0.encoded(|_| update(&others.collect::<Vec<_>>())).clone())
}

/// The frame of a room's update.
pub(super) fn room_update(room: &EncodeOnce<Room>) -> Bytes {
    let frame = room.encoded(|room| {
        let update = pb::RoomUpdate { room: Some(convert::room(room)) };
        pb::SignalResponse { message: Some(Response::RoomUpdate(update)) }.encode_to_vec().into()
    });
    frame.clone()
}

/// An entry as an encoded `ParticipantInfo`.
pub(super) fn info(entry: &RosterEntry) -> &[u8] {
    entry.participant.encoded(|participant| {
        let info = match entry.leave_reason {
            Some(reason) => convert::left_info(participant, reason),
            None => convert::participant_info(participant),
        };
        info.encode_to_vec().into()
    })
}

/// A `SignalResponse` whose field `tag` has the encoded `fields`, and `infos` as field `list_tag`.
fn frame(tag: u32, fields: &[u8], list_tag: u32, infos: &[&[u8]]) -> Bytes {
    let list_bytes: usize = infos.iter().map(|info| field_bytes(list_tag, info.len())).sum();
    let message_bytes = fields.len() + list_bytes;

    let mut frame = Vec::with_capacity(field_bytes(tag, message_bytes));
    put_header(tag, message_bytes, &mut frame);
    frame.extend_from_slice(fields);
    for info in infos {
        put_header(list_tag, info.len(), &mut frame);
        frame.extend_from_slice(info);
    }
    frame.into()
}

fn field_bytes(tag: u32, value_bytes: usize) -> usize {
    key_len(tag) + encoded_len_varint(value_bytes as u64) + value_bytes
}

fn put_header(tag: u32, value_bytes: usize, frame: &mut Vec<u8>) {
    encode_key(tag, WireType::LengthDelimited, frame);
    encode_varint(value_bytes as u64, frame);
}

#[cfg(test)]
mod tests {
    use proto::media::Source;

    use super::*;
    use crate::fixtures;

    fn entries() -> Vec<RosterEntry> {
        let mut bob = fixtures::participant("bob", &[("TR_bob", Source::Camera)]);
        bob.metadata = "x".repeat(20_000);
        vec![fixtures::participant("ada", &[]).into(), bob.into()]
    }

    fn infos(entries: &[RosterEntry]) -> Vec<pb::ParticipantInfo> {
        entries.iter().map(|entry| convert::participant_info(entry)).collect()
    }

    fn decode(frame: Bytes) -> Response {
        pb::SignalResponse::decode(frame).unwrap().message.unwrap()
    }

    #[test]
    fn a_join_of_encoded_entries_reads_like_one_encoded_whole() {
        let mut response = pb::JoinResponse { ping_interval: 5, ..Default::default() };
        let frame = join(&response, &entries());
        response.other_participants = infos(&entries());
        assert_eq!(decode(frame), Response::Join(response));
    }

    #[test]
    fn viewers_share_one_frame_and_none_finds_itself_in_it() {
        let entries = entries();
        let changes = RosterUpdate::new(entries.clone());
        let frame_of = |viewer: &str| update_for(&viewer.into(), &changes).unwrap();
        let listing = |participants| Response::Update(pb::ParticipantUpdate { participants });

        assert_eq!(decode(frame_of("ada")), listing(infos(&entries[1..])));
        let of_eve = frame_of("eve");
        assert_eq!(of_eve.as_ptr(), frame_of("kim").as_ptr());
        assert_eq!(decode(of_eve), listing(infos(&entries)));
    }
}
