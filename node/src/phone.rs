//! The start of the telephone.

use std::sync::Arc;

use anyhow::Context as _;
use cluster_tls::Tls;
use live_service::routes::LiveApi;
use phone_service::{Authorities, PhoneParts, PhoneService, Prompts, SipConfig, Telephone};
use platform_auth::Reloadable;
use rooms_routes::RoomsApi;

use crate::{
    base::Base,
    media::{Media, RoomLinks},
};

/// Starts the telephone if `[sip]` is there.
///
/// # Errors
/// The worker is missing, or a port is taken.
pub(crate) async fn start(
    Base { config, cluster, shared, .. }: &Base,
    media: &Media,
    tls: &Tls,
    rooms: &RoomsApi,
    live: &LiveApi,
) -> anyhow::Result<Telephone> {
    phone_service::zero_metrics();
    let egresses = Arc::new(live.clone());
    if !config.sip.is_enabled() {
        return Ok(Telephone::new(rooms.clone(), egresses, None));
    }
    let worker = live_service::worker(&config.egress.worker)
        .context("[sip] needs the program stoa-mixer, beside stoa or as egress.worker")?;
    let prompts = Prompts::load(&config.sip.prompts_dir).map_err(anyhow::Error::msg);
    let prompts = prompts.context("sip.prompts_dir")?;
    let authorities = Authorities::load(&config.sip.ca_file).map_err(anyhow::Error::msg);
    let authorities = authorities.context("sip.ca_file")?;
    let listen = config.sip_address();

    let RoomLinks { taps, sessions, addresses } = media.phone_links.clone();
    let parts = PhoneParts {
        api: rooms.clone(),
        egresses: egresses.clone(),
        reloaded: Reloadable::new(config.sip.clone()),
        kept_secrets: shared.sip_secrets.clone(),
        mesh: cluster.mesh(),
        shards: media.shards.clone(),
        taps,
        sessions,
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
    Ok(Telephone::new(rooms.clone(), egresses, Some(phone)))
}
