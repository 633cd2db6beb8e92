//! The checks of a configuration against this machine and its data, for `stoa check` and the start
//! of `stoa serve`. They write nothing and hold no port, so a node may be running meanwhile.
//!
//! A reload skips them: it changes no listener and no folder. `serve` fails with the status that
//! lets systemd try again, since an address or a disk may come up later in a boot.

use std::{
    io::ErrorKind,
    net::{IpAddr, SocketAddr, TcpListener, UdpSocket},
    os::unix::fs::MetadataExt as _,
    path::Path,
};

use anyhow::{Context as _, ensure};
use rustix::fs::{Access, access};

use crate::{
    addresses,
    config::{Config, Listener, Transport},
    defects,
};

/// Refuses what would stop the node's start, or leave it unreachable. `media` are the addresses
/// that it advertises.
pub(crate) fn check(config: &Config, media: &[IpAddr]) -> anyhow::Result<()> {
    check_network(config)?;
    check_files(config)?;
    if is_new_installation(config) {
        let mut refused = defects::find(config);
        // A node with peers may replace one that lost its disk, and only they know the first key.
        if !config.cluster.has_peers() {
            refused.extend(config.key_files().undeclared_in_new_cluster());
        }
        defects::refuse(&refused, &[])?;
        config.refuse_new_placeholders(None)?;
    }
    cluster_admin::backup::refuse_unfinished_restore(&config.data)?;
    cluster_admin::join::check(&crate::log::local(config, media))
}

/// Refuses to serve as root from another user's data folder. That user's service could not open
/// the files that root makes there. It is not for `stoa check`, which writes nothing.
pub(crate) fn refuse_root_on_foreign_data(data: &Path) -> anyhow::Result<()> {
    // A container that has always run as root owns the log, but perhaps not the volume around it.
    let found = crate::log::directory(data).metadata().or_else(|_| data.metadata());
    let owner = found.map_or(0, |found| found.uid());
    ensure!(
        owner == 0 || !rustix::process::geteuid().is_root(),
        "data {} belongs to user {owner}, who could not open the files that root makes there: run the node as that user, or give the folder to root",
        data.display()
    );
    Ok(())
}

/// A node that was invited to a running cluster is none: it needs that cluster's secrets, of which
/// some cannot be replaced, such as the one that encrypts assets.
fn is_new_installation(config: &Config) -> bool {
    let has_data = cluster_raft::has_data(&crate::log::directory(&config.data));
    matches!(has_data, Ok(false)) && !config.cluster.join && !config.cluster.has_token()
}

/// The checks of addresses and ports, which are all that an edge needs.
pub(crate) fn check_network(config: &Config) -> anyhow::Result<()> {
    check_binds(config)?;
    check_advertised(config)?;
    let mut listeners = config.listeners();
    // RTMPS and SRT open last, so they also give way to the node's own listeners.
    listeners.retain(|listener| listener.address.port() != 0);
    listeners.retain(|listener| !listener.gives_way || listener.name == "RTMP");
    check_ports(&listeners)
}

/// Opens each port for a moment, so that all listeners fail in the same words, and before a start
/// that may take minutes. It is not for `stoa check`, beside which the node may run.
pub(crate) fn try_ports(config: &Config) -> anyhow::Result<()> {
    // A single node does without the mesh until its first token is made.
    let is_needed = |listener: &&Listener| !listener.gives_way && listener.key != "cluster.port";
    for listener in config.listeners().iter().filter(is_needed) {
        let bound = match listener.transport {
            Transport::Tcp => TcpListener::bind(listener.address).map(drop),
            Transport::Udp => UdpSocket::bind(listener.address).map(drop),
        };
        bound.map_err(|error| listener.refusal(&error))?;
    }
    Ok(())
}

fn check_binds(config: &Config) -> anyhow::Result<()> {
    let tls = config.tls.bind.filter(|_| config.tls.is_enabled());
    for (key, ip) in [("bind", Some(config.bind)), ("rtc.bind", config.rtc.bind), ("tls.bind", tls)]
    {
        if let Some(ip) = ip {
            UdpSocket::bind((ip, 0))
                .with_context(|| format!("{key} is {ip}, on which this machine cannot listen"))?;
        }
    }
    Ok(())
}

fn check_advertised(config: &Config) -> anyhow::Result<()> {
    let check = |key: &str, ip: IpAddr, bind: IpAddr| -> anyhow::Result<()> {
        ensure!(addresses::is_heard(bind, ip), addresses::unheard(key, ip, bind));
        Ok(())
    };
    // Clients try each address, so one that is heard is enough for a start.
    let bind = config.media_bind();
    let heard = config.rtc.node_ips.iter().find(|ip| addresses::is_heard(bind, **ip));
    if let Some(ip) = heard.or_else(|| config.rtc.node_ips.first()) {
        check("rtc.node_ips", *ip, bind)?;
    }
    let mesh = cluster_admin::join::parse_address(&config.cluster.address).unwrap_or_default();
    if let Ok(address) = mesh.parse::<SocketAddr>() {
        check("cluster.address", address.ip(), config.bind)?;
    }
    for address in &config.rtc.relay_addresses {
        let is_usable = !address.ip().is_unspecified() && address.port() != 0;
        ensure!(is_usable, "rtc.relay_addresses has {address}, at which no node is reached");
    }
    Ok(())
}

fn check_ports(mut listeners: &[Listener]) -> anyhow::Result<()> {
    let covers =
        |a: IpAddr, b: IpAddr| a == b || (a.is_unspecified() && addresses::has_family(a, b));
    while let [listener @ Listener { transport, address, .. }, rest @ ..] = listeners {
        for other in rest {
            let ip = other.address.ip();
            let port = other.address.port();
            let collides = other.transport == *transport
                && port == address.port()
                && (covers(ip, address.ip()) || covers(address.ip(), ip));
            ensure!(!collides, "{listener} and {other} both need {transport} port {port}");
        }
        listeners = rest;
    }
    Ok(())
}

fn check_files(config: &Config) -> anyhow::Result<()> {
    let folders = [
        ("data", &config.data),
        ("live.recordings", &config.live.recordings),
        ("files.folder", &config.files.folder),
        ("library.storage.folder", &config.library.storage.folder),
    ];
    for (key, folder) in folders.into_iter().filter(|(_, path)| !path.as_os_str().is_empty()) {
        check_folder(folder)
            .with_context(|| format!("{key} {} is no folder to write to", folder.display()))?;
    }
    Ok(())
}

/// Checks the folder, or the nearest one above it in which it would be made.
fn check_folder(folder: &Path) -> std::io::Result<()> {
    let folder = std::path::absolute(folder)?;
    let nearest = folder.ancestors().find(|path| path.exists()).unwrap_or(&folder);
    if !nearest.is_dir() {
        return Err(ErrorKind::NotADirectory.into());
    }
    Ok(access(nearest, Access::WRITE_OK | Access::EXEC_OK)?)
}
