//! The setup of the embedded TURN server.

use std::{net::IpAddr, sync::Arc};

use gateway::{IceServer, config::TurnIssuer};
use log_client::LogClient;
use proto::time::LogTime;
use sfu_shard::TcpHandoff;
use sfu_turn::{Host, Turn, protocol::Route};
use tokio::sync::watch;

use crate::config::Config;

/// Starts the server if it is configured, and connects it to the gateway through `gateway`.
///
/// # Errors
/// A port cannot be bound, or the certificate is unusable.
pub(crate) async fn start(
    config: &Config,
    announced: &[IpAddr],
    remote_routes: watch::Receiver<Vec<Route>>,
    ice_tcp: TcpHandoff,
    log: &LogClient,
    gateway: &mut gateway::Config,
) -> anyhow::Result<Option<Turn>> {
    if !config.turn.is_enabled() {
        return Ok(None);
    }
    let bound: Vec<_> = (0..config.shards()).map(|shard| config.udp(shard)).collect();
    let (log, http) = (log.clone(), gateway.handoff.clone());
    let host = Host {
        bind: config.media_bind(),
        announced: announced.to_vec(),
        secret: config.shared_secret().into_bytes(),
        clock: Box::new(move || log.now()),
        local_routes: sfu_turn::local_routes(announced, &bound),
        remote_routes,
        ice_tcp: Box::new(move |stream, frame| ice_tcp.send(stream, frame)),
        http: Box::new(move |stream, client, scheme| http.send(stream, client, scheme)),
    };
    let turn = Turn::start(config.turn.clone(), host).await?;
    gateway.turn = Some(Arc::new(Issuer(turn.issuer())));
    Ok(Some(turn))
}

#[derive(Debug)]
struct Issuer(sfu_turn::Issuer);

impl TurnIssuer for Issuer {
    fn issue(&self, room: &str, identity: &str, now: LogTime) -> IceServer {
        let user = self.0.issue(&format!("{}:{room}{identity}", room.len()), now);
        IceServer { urls: self.0.urls.clone(), username: user.username, credential: user.password }
    }
}
