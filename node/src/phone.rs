//! The start of the telephone.

use std::net::IpAddr;

use anyhow::Context as _;
use cluster_mesh::Mesh;
use cluster_tls::Tls;
use gateway::Gateway;
use phone_service::{Authorities, PhoneParts, PhoneService, Prompts, SipConfig};
use rooms_control::{IngressRequest, TapRequest};
use sfu_shard::ShardHandle;
use tokio::sync::mpsc;

use crate::{config::Config, reload::SharedSettings};

/// How the telephone reaches the rooms and their media.
pub(crate) struct RoomLinks {
    pub(crate) shards: Vec<ShardHandle>,
    pub(crate) taps: mpsc::Sender<TapRequest>,
    pub(crate) sessions: mpsc::Sender<IngressRequest>,
    pub(crate) addresses: Vec<IpAddr>,
    pub(crate) mesh: Mesh,
}

/// Starts the telephone if `[sip]` is there, and lets the gateway serve its API. A node without one
/// serves the list of calls too.
///
/// # Errors
/// The worker is missing, or a port is taken.
pub(crate) async fn start(
    config: &Config,
    shared: &SharedSettings,
    tls: &Tls,
    links: RoomLinks,
    gateway: Gateway,
) -> anyhow::Result<(Gateway, Option<PhoneService>)> {
    phone_service::zero_metrics();
    let phone = start_service(config, shared, tls, links, &gateway).await?;
    let endpoints = phone_service::endpoints(gateway.state().rooms_api.clone(), phone.clone());
    Ok((gateway.with_endpoints(endpoints), phone))
}

async fn start_service(
    config: &Config,
    shared: &SharedSettings,
    tls: &Tls,
    links: RoomLinks,
    gateway: &Gateway,
) -> anyhow::Result<Option<PhoneService>> {
    if !config.sip.is_enabled() {
        return Ok(None);
    }
    let worker = live_service::worker(&config.egress.worker)
        .context("[sip] needs the program stoa-mixer, beside stoa or as egress.worker")?;
    let prompts = Prompts::load(&config.sip.prompts_dir).map_err(anyhow::Error::msg);
    let prompts = prompts.context("sip.prompts_dir")?;
    let authorities = Authorities::load(&config.sip.ca_file).map_err(anyhow::Error::msg);
    let authorities = authorities.context("sip.ca_file")?;
    let listen = config.sip_address();

    let RoomLinks { shards, taps, sessions, addresses, mesh } = links;
    let parts = PhoneParts {
        api: gateway.state().rooms_api.clone(),
        rooms: gateway.state().rooms.clone(),
        room_policy: shared.rooms.clone(),
        reloaded: shared.sip.clone(),
        kept_secrets: shared.sip_secrets.clone(),
        mesh,
        shards,
        taps,
        sessions,
        back_end_rpcs: gateway.state().back_end_rpcs(),
        worker,
        prompts,
        authorities,
        listen,
        listen_tls: config.sips_address().zip(tls.server_config()),
        media_bind: config.media_bind(),
        addresses,
    };
    let private_networks = config.sip.private_networks || config.dev;
    let phone =
        PhoneService::start(SipConfig { private_networks, ..config.sip.clone() }, parts).await;
    let phone =
        phone.with_context(|| format!("listening on {listen} (sip.port), or on sip.tls_port"))?;
    gateway.state().set_phone(phone.clone());
    Ok(Some(phone))
}

/// Hangs up the calls that have outlasted the drain.
pub(crate) async fn stop(phone: Option<PhoneService>) {
    if let Some(phone) = phone {
        phone.stop().await;
    }
}
