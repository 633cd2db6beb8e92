//! The list of all domains. Dispatch, followers, due commands and erasure go through it.
//!
//! The program hands it to `cluster-log`. Every other crate has it only as a dev-dependency, so
//! that an edit of a domain recompiles no more than the users of that domain's crate.
//!
//! `personal_data.txt` says of every table what it holds of a person.
#![no_std]

use state_machine::{Registration, Registry};

/// Every domain, in the order in which they follow. The order decides what is stored, so a new
/// domain comes last. The outbox comes first, so that the webhook of a cause precedes those of its
/// effects.
pub static DOMAINS: Registry = &[
    Registration::of::<state_machine::outbox::Outbox>(),
    Registration::of::<state_machine::rooms::Rooms>(),
    Registration::of::<state_machine::rooms::RoomTransactions>(),
    Registration::of::<state_chat::domain::Chat>(),
    Registration::of::<state_machine::egress::Egresses>(),
    Registration::of::<state_machine::ingress::Ingresses>(),
    Registration::of::<state_machine::jobs::Jobs>(),
    Registration::of::<state_calls::notes::Notes>(),
    Registration::of::<state_cluster::certificates::Certificates>(),
    Registration::of::<state_cluster::joins::Joins>(),
    Registration::of::<state_chat::callbacks::Callbacks>(),
    Registration::of::<state_chat::push::Push>(),
    Registration::of::<state_chat::files::Files>(),
    Registration::of::<state_chat::sms::Sms>(),
    Registration::of::<state_machine::blobs::Blobs>(),
    Registration::of::<state_cluster::objects::Objects>(),
    Registration::of::<state_library::library::Library>(),
    Registration::of::<state_streams::recordings::Recordings>(),
    Registration::of::<state_library::tasks::Tasks>(),
    Registration::of::<state_streams::links::Links>(),
    Registration::of::<state_streams::mixes::Mixes>(),
    Registration::of::<state_calls::agents::Agents>(),
    Registration::of::<state_calls::data_blobs::DataBlobs>(),
    Registration::of::<state_calls::board::Boards>(),
    Registration::of::<state_streams::stream_sessions::StreamSessions>(),
    Registration::of::<state_streams::stream_viewers::StreamViewers>(),
    Registration::of::<state_streams::stream_bans::StreamBans>(),
    Registration::of::<state_streams::stream_details::StreamDetailsDomain>(),
    Registration::of::<state_cluster::operators::Operators>(),
    Registration::of::<state_cluster::audit_log::AuditLog>(),
    Registration::of::<state_calls::call_history::CallHistory>(),
    Registration::of::<state_calls::admissions::Admissions>(),
    Registration::of::<state_chat::chat_invitations::ChatInvitations>(),
    Registration::of::<state_chat::reports::Reports>(),
    Registration::of::<state_chat::gifts::Gifts>(),
    Registration::of::<state_chat::envelopes::Envelopes>(),
    Registration::of::<state_cluster::backups::Backups>(),
    Registration::of::<state_calls::shares::ParticipantEgresses>(),
    Registration::of::<state_calls::shares::ParticipantIngresses>(),
    Registration::of::<state_chat::exports::Exports>(),
    Registration::of::<state_chat::erasures::Erasures>(),
    Registration::of::<state_chat::chat_moderation::ChatModeration>(),
    Registration::of::<state_chat::oidc_bindings::OidcBindings>(),
    Registration::of::<state_calls::admissions::Hosting>(),
    Registration::of::<state_calls::owned_rooms::OwnedRooms>(),
    Registration::of::<state_telephony::trunks::SipTrunks>(),
    Registration::of::<state_telephony::sip_calls::SipCalls>(),
    Registration::of::<state_telephony::meeting_pins::MeetingPins>(),
    Registration::of::<state_machine::applications::Applications>(),
    Registration::of::<state_machine::usage::Usage>(),
    Registration::of::<state_machine::path_claims::PathClaims>(),
    Registration::of::<state_machine::api_keys::ApiKeys>(),
    Registration::of::<state_machine::endings::Endings>(),
    Registration::of::<state_machine::application_sweep::ApplicationSweeps>(),
    Registration::of::<state_calls::admissions::polls::Polls>(),
    Registration::of::<state_chat::rosters::Rosters>(),
];
