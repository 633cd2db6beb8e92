//! Command builders for tests.

use alloc::boxed::Box;

use proto::{
    media::{MediaKind, Source},
    room::{
        LeaveReason, Participant, Publication, RoomCommand, RoomSettings,
        command::{ParticipantAction, RoomAction},
    },
};

pub(crate) fn participant(identity: &str, sid: &str) -> Participant {
    Participant::new(sid.into(), identity.into())
}

pub(crate) fn publication(sid: &str, source: Source) -> Publication {
    let kind = match source {
        Source::Microphone | Source::ScreenShareAudio => MediaKind::Audio,
        Source::Unknown | Source::Camera | Source::ScreenShare => MediaKind::Video,
    };
    Publication::new(sid.into(), kind, source)
}

pub(crate) fn command(room: &str, action: RoomAction) -> RoomCommand {
    RoomCommand { room: room.into(), action }
}

pub(crate) fn create(settings: RoomSettings) -> RoomAction {
    RoomAction::Create { sid: "RM_1".into(), settings }
}

pub(crate) fn join(participant: Participant) -> RoomAction {
    RoomAction::Join {
        room_sid: "RM_1".into(),
        create: Some(RoomSettings::default()),
        participant: Box::new(participant),
    }
}

pub(crate) fn of(identity: &str, action: ParticipantAction) -> RoomAction {
    RoomAction::Participant { identity: identity.into(), sid: None, action }
}

pub(crate) fn publish(publication: Publication) -> ParticipantAction {
    ParticipantAction::Publish { publication: Box::new(publication) }
}

pub(crate) fn leave() -> ParticipantAction {
    ParticipantAction::Leave { reason: LeaveReason::ClientInitiated }
}
