//! What others rely on in the list of domains.

use std::collections::BTreeSet;

use proto::level::CLUSTER_TAG;
use state_registry::DOMAINS;

/// The tags are stored, the order of following decides what is stored, and saved queries of traces
/// have the names. A new domain needs no line here.
const PINNED: &[(u8, &str)] = &[
    (5, "state::outbox::Outbox"),
    (0, "state::rooms::Rooms"),
    (6, "state::rooms::RoomTransactions"),
    (1, "state::chat::Chat"),
    (2, "state::egress::Egresses"),
    (3, "state::ingress::Ingresses"),
    (4, "state::jobs::Jobs"),
    (7, "state::notes::Notes"),
    (8, "state::certificates::Certificates"),
    (9, "state::joins::Joins"),
    (11, "state::callbacks::Callbacks"),
    (10, "state::push::Push"),
    (12, "state::files::Files"),
    (13, "state::sms::Sms"),
    (14, "state::blobs::Blobs"),
    (17, "state::objects::Objects"),
    (15, "state::library::Library"),
    (18, "state::recordings::Recordings"),
    (16, "state::tasks::Tasks"),
    (24, "state::links::Links"),
    (26, "state::mixes::Mixes"),
    (19, "state::agents::Agents"),
    (20, "state::data_blobs::DataBlobs"),
    (28, "state::board::Boards"),
    (21, "state::stream_sessions::StreamSessions"),
    (22, "state::stream_viewers::StreamViewers"),
    (23, "state::stream_bans::StreamBans"),
    (35, "state::stream_cards::StreamCards"),
    (30, "state::operators::Operators"),
    (31, "state::trail::Trail"),
    (29, "state::call_history::CallHistory"),
    (25, "state::doors::Doors"),
    (33, "state::chat_invitations::ChatInvitations"),
    (34, "state::reports::Reports"),
    (50, "state::gifts::Gifts"),
    (51, "state::envelopes::Envelopes"),
    (36, "state::backups::Backups"),
    (41, "state::shares::egresses::ParticipantEgresses"),
    (42, "state::shares::ingresses::ParticipantIngresses"),
    (47, "state::exports::Exports"),
    (45, "state::erasures::Erasures"),
];

#[test]
fn domains_keep_their_order_their_tags_and_their_names_in_traces() {
    let domains = DOMAINS.iter().map(|domain| (domain.tag, domain.trace_name));
    assert_eq!(domains.take(PINNED.len()).collect::<Vec<_>>(), PINNED);
}

#[test]
fn every_domain_has_a_tag_of_its_own() {
    let tags: BTreeSet<u8> = DOMAINS.iter().map(|domain| domain.tag).collect();
    assert_eq!(tags.len(), DOMAINS.len());
    assert!(tags.iter().all(|tag| *tag < CLUSTER_TAG));
}

#[test]
fn every_domain_has_a_name_of_its_own_in_traces() {
    let names: BTreeSet<&str> = DOMAINS.iter().map(|domain| domain.trace_name).collect();
    assert_eq!(names.len(), DOMAINS.len());
}
