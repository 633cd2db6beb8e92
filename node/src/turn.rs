//! The setup of the embedded TURN server and the HTTPS port, which may be one listener.

use std::{net::IpAddr, sync::Arc};

use cluster_http::{
    Clock,
    handoff::{Handoff, Transport},
};
use cluster_tls::Tls;
use proto::time::LogTime;
use rooms_routes::{IceServer, IceServers, TurnIssuer};
use sfu_shard::TcpHandoff;
use sfu_turn::{Host, Http, Https, Turn, protocol::Route};
use tokio::sync::watch;

use crate::{base::Base, config::Config, media::Media};

/// As [`start`], for a node.
pub(crate) async fn start_on_node(
    base: &Base,
    media: &Media,
    tls: &Tls,
    http: &Handoff,
) -> anyhow::Result<(Option<Turn>, IceServers)> {
    let routes = media.routes.clone();
    let tcp = media.tcp.clone();
    start(&base.config, &base.addresses, routes, tcp, base.clock(), tls, http.clone()).await
}

/// Opens the configured ports, and connects them to the gateway through `http`. Also returns all
/// servers that clients are told of.
///
/// # Errors
/// A port cannot be bound.
pub(crate) async fn start(
    config: &Config,
    announced: &[IpAddr],
    remote_routes: watch::Receiver<Vec<Route>>,
    ice_tcp: TcpHandoff,
    clock: Clock,
    tls: &Tls,
    http: Handoff,
) -> anyhow::Result<(Option<Turn>, IceServers)> {
    let listed = config.rtc.ice_servers.iter().map(|server| IceServer {
        urls: server.urls.clone(),
        username: server.username.clone(),
        credential: server.credential.clone(),
    });
    let mut ice = IceServers { listed: listed.collect(), turn: None };
    let https = (config.tls.is_enabled() && config.tls.port != 0).then(|| Https {
        address: (config.tls_bind(), config.tls.port).into(),
        send_timeout: config.timeouts.write(),
    });
    if !config.turn.is_enabled() && https.is_none() {
        return Ok((None, ice));
    }
    let bound: Vec<_> = (0..config.shards()).map(|shard| config.udp(shard)).collect();
    let tls = tls.clone();
    // An edge has no API keys, and its credentials are for itself alone.
    let shared = config.keyring.turn_secrets().into_iter().find(|_| !config.keys.is_empty());
    let secret = shared.map_or_else(|| rand::random::<[u8; 32]>().to_vec(), String::into_bytes);
    let host = Host {
        bind: config.media_bind(),
        announced: announced.to_vec(),
        secret,
        clock: Box::new(move || clock.now()),
        local_routes: sfu_turn::local_routes(announced, &bound),
        remote_routes,
        ice_tcp: Box::new(move |stream, frame| ice_tcp.send(stream, frame)),
        tls: tls.server_config(),
        https,
        http: Box::new(move |stream, client, kind, send_timeout| {
            let secure = Transport::Tls { is_http2: kind == Http::H2, hsts_s: tls.hsts_s() };
            let transport = if kind == Http::Plain { Transport::Plain } else { secure };
            http.send(stream, client, transport, send_timeout)
        }),
    };
    let turn = Turn::start(config.turn.clone(), host).await?;
    if config.turn.is_enabled() {
        ice.turn = Some(Arc::new(Issuer(turn.issuer())));
    }
    Ok((Some(turn), ice))
}

#[derive(Debug)]
struct Issuer(sfu_turn::Issuer);

impl TurnIssuer for Issuer {
    fn issue(&self, room: &str, identity: &str, now: LogTime) -> IceServer {
        let user = self.0.issue(&format!("{}:{room}{identity}", room.len()), now);
        IceServer { urls: self.0.urls.clone(), username: user.username, credential: user.password }
    }
}
