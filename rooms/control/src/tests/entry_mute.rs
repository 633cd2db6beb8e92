//! The rule that everybody is muted on entry.

use proto::{
    grant::Permission,
    id::TrackSid,
    media::{MediaKind, Mid, Source},
    room::{Publication, command::TokenDates},
};
use rooms_signal::node_api::{PublishIntent, SessionEvent, SessionMessage};
use state_calls::admissions::{Hosting, HostingAction, HostingCommand, RulesChange};

use super::{camera, house, room};

#[tokio::test]
async fn a_microphone_that_was_announced_before_the_rule_is_muted_when_it_is_published() {
    let house = house();
    let token = TokenDates { issued_at_s: None, expires_at_s: u32::MAX.into() };
    let mut ada = house.join_with("ada", Permission::default(), Some(token)).await.unwrap();
    let publication = Publication::new("".into(), MediaKind::Audio, Source::Microphone);
    let intent = PublishIntent { publication, ..camera("mic") };
    house.say(&ada, SessionMessage::Publish(Box::new(intent))).await;
    ada.hears(|event| matches!(event, SessionEvent::Published { .. }).then_some(())).await;

    let change = RulesChange { muted_on_entry: Some(true), ..RulesChange::default() };
    let command = HostingCommand { room: room(), action: HostingAction::SetRules(change) };
    house.log.submit::<Hosting>(&command).await.unwrap();

    let sending = vec![(Mid::new("0").unwrap(), "mic".to_owned(), MediaKind::Audio)];
    let offer =
        SessionMessage::Offer { request: 1, sdp: String::new(), sending, codecs: Vec::new() };
    house.say(&ada, offer).await;
    ada.hears(|event| matches!(event, SessionEvent::Muted { muted: true, .. }).then_some(())).await;

    let state = house.log.state();
    assert_eq!(state.rooms.tracks(&room()).filter(|(_, track)| track.muted).count(), 1);
}

/// The order of livekit-client 2.26, which announces the track before it asks for the device.
#[tokio::test]
async fn a_microphone_that_is_announced_muted_and_opens_by_itself_is_muted_again() {
    for opens_before_offer in [false, true] {
        let house = house();
        let token = TokenDates { issued_at_s: None, expires_at_s: u32::MAX.into() };
        let mut ada = house.join_with("ada", Permission::default(), Some(token)).await.unwrap();
        let mut bob = house.join("bob").await;
        let change = RulesChange { muted_on_entry: Some(true), ..RulesChange::default() };
        let command = HostingCommand { room: room(), action: HostingAction::SetRules(change) };
        house.log.submit::<Hosting>(&command).await.unwrap();

        let microphone = Publication::new("".into(), MediaKind::Audio, Source::Microphone);
        let publication = Publication { muted: true, ..microphone };
        let intent = PublishIntent { publication, ..camera("mic") };
        house.say(&ada, SessionMessage::Publish(Box::new(intent))).await;
        let track = ada.hears(announced_track).await;
        let set_muted = |muted| SessionMessage::Mute { track: track.clone(), muted };

        if opens_before_offer {
            house.say(&ada, set_muted(false)).await;
        }
        let sending = vec![(Mid::new("0").unwrap(), "mic".to_owned(), MediaKind::Audio)];
        let offer =
            SessionMessage::Offer { request: 1, sdp: String::new(), sending, codecs: Vec::new() };
        house.say(&ada, offer).await;
        assert!(bob.hears(is_shown_muted).await);
        house.say(&ada, set_muted(false)).await;
        let is_mute =
            |event: &SessionEvent| matches!(event, SessionEvent::Muted { muted: true, .. });
        ada.hears(|event| is_mute(event).then_some(())).await;
        assert!(house.log.state().rooms.track(&room(), &track).unwrap().1.muted);

        // She confirms the mute, and then presses the button.
        house.say(&ada, set_muted(true)).await;
        house.say(&ada, set_muted(false)).await;
        bob.hears(|event| is_shown_muted(event).filter(|is_muted| !is_muted)).await;
    }
}

fn announced_track(event: &SessionEvent) -> Option<TrackSid> {
    let SessionEvent::Published { publication, .. } = event else { return None };
    Some(publication.sid.clone())
}

/// Whether the track in an update of the roster is muted, if that has one.
fn is_shown_muted(event: &SessionEvent) -> Option<bool> {
    let SessionEvent::Roster(update) = event else { return None };
    update.present().find_map(|who| Some(who.publications.values().next()?.muted))
}
