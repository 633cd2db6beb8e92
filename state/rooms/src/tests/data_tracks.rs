//! Tests of data tracks, and of the rows that hold them and packet trailers.

use alloc::{boxed::Box, collections::BTreeMap, format, string::String, vec, vec::Vec};

use proto::{
    grant::Permission,
    id::DataTrackId,
    media::Source,
    room::{
        DataTrack, DataTrackSpec, Reject,
        command::{DataTrackAction, ParticipantAction},
        data_track::DATA_TRACKS_MAX,
        model::Audience,
    },
    time::LogTime,
};

use super::make::{command, join, leave, of, participant, publication};
use crate::Rooms;

fn hall() -> Rooms {
    let mut rooms = Rooms::new();
    for (identity, sid) in [("ada", "PA_1"), ("bob", "PA_2"), ("cyd", "PA_3")] {
        rooms.apply(LogTime(1), &command("hall", join(participant(identity, sid)))).unwrap();
    }
    rooms
}

fn act(rooms: &mut Rooms, identity: &str, action: ParticipantAction) -> Result<(), Reject> {
    rooms.apply(LogTime(1), &command("hall", of(identity, action))).map(drop)
}

/// All tracks have one id, so they compete for one subscriber handle.
fn publish(sid: &str, handle: u16, name: &str) -> ParticipantAction {
    let spec = DataTrackSpec { handle, name: name.into(), ..DataTrackSpec::default() };
    let track = DataTrack { sid: sid.into(), id: DataTrackId(0xffff), subscriber_handle: 0, spec };
    ParticipantAction::DataTracks(DataTrackAction::Publish(Box::new(track)))
}

fn choose(sid: &str, is_wanted: bool) -> ParticipantAction {
    ParticipantAction::DataTracks(DataTrackAction::SetSubscribed([(sid.into(), is_wanted)].into()))
}

fn permit(permission: Permission) -> ParticipantAction {
    ParticipantAction::SetPermission { permission }
}

fn subscriptions(rooms: &Rooms) -> Vec<String> {
    let hall = "hall".into();
    let all = rooms.data_subscriptions(&hall);
    all.map(|one| format!("{} {}", one.subscriber.identity, one.track.sid)).collect()
}

/// Bob has chosen one of Ada's two tracks, and Cyd wants all.
fn subscribed_hall() -> Rooms {
    let mut rooms = hall();
    let to_all = ParticipantAction::DataTracks(DataTrackAction::SubscribeToAll);
    act(&mut rooms, "cyd", to_all).unwrap();
    act(&mut rooms, "ada", publish("DTR_1", 1, "pose")).unwrap();
    act(&mut rooms, "ada", publish("DTR_2", 2, "lidar")).unwrap();
    act(&mut rooms, "bob", choose("DTR_1", true)).unwrap();
    rooms
}

#[test]
fn a_participant_receives_what_it_asks_for_until_the_track_ends() {
    let mut rooms = subscribed_hall();
    assert_eq!(subscriptions(&rooms), ["bob DTR_1", "cyd DTR_1", "cyd DTR_2"]);

    act(&mut rooms, "cyd", choose("DTR_1", false)).unwrap();
    act(&mut rooms, "ada", choose("DTR_1", true)).unwrap();
    assert_eq!(subscriptions(&rooms), ["bob DTR_1", "cyd DTR_2"]);

    let unpublish = ParticipantAction::DataTracks(DataTrackAction::Unpublish { handle: 1 });
    act(&mut rooms, "ada", unpublish).unwrap();
    assert_eq!(subscriptions(&rooms), ["cyd DTR_2"]);

    act(&mut rooms, "ada", leave()).unwrap();
    act(&mut rooms, "bob", publish("DTR_3", 1, "pose")).unwrap();
    assert_eq!(subscriptions(&rooms), ["cyd DTR_3"]);
}

#[test]
fn permissions_and_the_audience_decide_who_receives() {
    let all = Permission::default;
    let nobody = ParticipantAction::SetAudience { audience: Audience::Only(BTreeMap::new()) };
    for (identity, action, expected) in [
        ("cyd", permit(Permission { can_subscribe: false, ..all() }), vec!["bob DTR_1"]),
        ("ada", permit(Permission { hidden: true, ..all() }), vec![]),
        ("ada", permit(Permission { can_publish_data: false, ..all() }), vec![]),
        ("ada", nobody, vec![]),
    ] {
        let mut rooms = subscribed_hall();
        act(&mut rooms, identity, action).unwrap();
        assert_eq!(subscriptions(&rooms), expected);
    }
}

#[test]
fn subscriber_handles_are_unique_in_the_room_and_never_zero() {
    let mut rooms = subscribed_hall();
    act(&mut rooms, "bob", publish("DTR_3", 1, "pose")).unwrap();
    let hall = "hall".into();
    let handles = rooms.data_tracks(&hall).map(|(_, track)| track.subscriber_handle);
    assert_eq!(handles.collect::<Vec<_>>(), [0xffff, 1, 2]);
}

#[test]
fn a_track_needs_the_permission_and_a_free_handle_name_and_place() {
    let mut rooms = subscribed_hall();
    let exists = Err(Reject::DataTrackExists { track: "DTR_1".into() });
    assert_eq!(act(&mut rooms, "ada", publish("DTR_3", 1, "other")), exists);
    assert_eq!(act(&mut rooms, "ada", publish("DTR_3", 3, "pose")), exists);

    let silent = Permission { can_publish_data: false, ..Permission::default() };
    act(&mut rooms, "bob", permit(silent)).unwrap();
    let refused = act(&mut rooms, "bob", publish("DTR_3", 1, "pose"));
    assert_eq!(refused, Err(Reject::PublishDataNotPermitted));

    let refused = (1..100).find_map(|handle| {
        let name = format!("DTR_c{handle}");
        Some((usize::from(handle), act(&mut rooms, "cyd", publish(&name, handle, &name)).err()?))
    });
    let too_many = Reject::TooManyTracks { limit: DATA_TRACKS_MAX };
    assert_eq!(refused, Some((DATA_TRACKS_MAX + 1, too_many)));
}

#[test]
fn rows_and_snapshots_keep_data_tracks_subscriptions_and_trailer_features() {
    let mut rooms = subscribed_hall();
    let mut camera = publication("TR_1", Source::Camera);
    camera.trailer_features = vec![0, 2];
    act(&mut rooms, "ada", ParticipantAction::publish(camera.clone())).unwrap();
    let hall = "hall".into();
    assert_eq!(rooms.track(&hall, &camera.sid).unwrap().1, &camera);

    let row = rooms.row(&hall).unwrap();
    assert_eq!(Rooms::from_rows(rooms.at(), [row.as_slice()]).unwrap(), rooms);
    assert_eq!(Rooms::restore(&rooms.snapshot()).unwrap(), rooms);
}
