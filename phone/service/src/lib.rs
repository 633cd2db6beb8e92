//! The telephone. Each call is three tasks, so that none waits for what another needs: its `line`
//! speaks SIP, its `audio` carries RTP, and the `call` itself waits for the log and the room.
//!
//! Codemap: `part` its interface to the node, and `server_api` that to back ends; `transport`
//! sockets; `dispatch` a message to its call's `inbox`; `screening` which INVITEs begin
//! one; `refusals` and `attempts` those that do not; `api` trunks, rules, dialling and transfer;
//! `options` what they say about a call; `routes` the list of calls; `orphans` the calls of lost
//! nodes; `registrations` at carriers; `peers` questions to other nodes; `inbound` and `outbound`
//! how a call begins; `dial_in` the PINs of meetings; `member` its participant, and `rpc` the
//! methods of that; `ending` why it ends; `workers` the processes that decode; `party` who is at
//! its far end, and `decisions` what hosts have decided about them; `ports` its port for RTP;
//! `hold_mute` how a hold is shown;
//! `credentials` what answers its carrier's challenges; `attributes` those that only the node sets;
//! `prompts` what a caller hears before the room; `rule_egress` a rule's recording; `resolver`
//! where a request goes, and `authorities` whom TLS trusts there; `traces` the kept messages;
//! `challenges` those that await their answer; `registration_states` for the list of calls;
//! `findings` what the health says of failed calls.

mod api;
mod attempts;
mod attributes;
mod audio;
mod authorities;
mod call;
mod challenges;
mod config;
mod credentials;
mod decisions;
mod dial_in;
mod dispatch;
mod ending;
mod findings;
mod hold_mute;
mod inbound;
mod inbox;
mod line;
mod member;
mod options;
mod orphans;
mod outbound;
mod part;
mod party;
mod peers;
mod ports;
mod prompts;
mod refusals;
mod registration_states;
mod registrations;
mod resolver;
mod routes;
mod rpc;
mod rule_egress;
mod screening;
mod server_api;
mod service;
mod telemetry;
mod traces;
mod transport;
mod workers;

pub use self::{
    api::{Described, SipError},
    authorities::Authorities,
    config::{SipConfig, SipConfigError},
    part::Telephone,
    prompts::Prompts,
    service::{PhoneParts, PhoneService},
    telemetry::zero_metrics,
};
