//! The ports that a node opens.
//!
//! Each listener has a key that moves it. Without that key it has its well-known port, or its
//! distance to `port_base` if that was moved, so that several nodes fit on one machine. An optional
//! listener is off at port 0, and gives way if another program has a port that nobody has chosen.

use std::{
    fmt, io,
    net::{IpAddr, SocketAddr},
};

use platform_runtime::conditions::Condition;

use super::{Config, PORT_BASE};

const PORT_TAKEN: Condition = Condition::new(
    "portTaken",
    "Set that key to a free port, or to 0, and restart the node.",
    "/docs/operating/start.html#change-the-ports",
);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Transport {
    Tcp,
    Udp,
}

/// A port that the node opens.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Listener {
    /// What it serves.
    pub(crate) name: &'static str,
    /// The key that sets its port.
    pub(crate) key: &'static str,
    pub(crate) transport: Transport,
    pub(crate) address: SocketAddr,
    /// Whether the node starts without it if another program has the port.
    pub(crate) gives_way: bool,
}

impl Listener {
    /// Takes the result of binding. `None`: the node goes on without this listener.
    ///
    /// # Errors
    /// It does not give way.
    pub(crate) fn opened<T>(&self, bound: io::Result<T>) -> anyhow::Result<Option<T>> {
        let Self { name, key, address, .. } = self;
        match bound {
            Ok(socket) => {
                tracing::info!(%address, "listening for {name}");
                Ok(Some(socket))
            }
            Err(error) if self.gives_way => {
                let text = format!("{name} is off: {key} is {address} by default: {error}");
                tracing::warn!("{text}");
                PORT_TAKEN.raise(name, text);
                Ok(None)
            }
            Err(error) => Err(self.refusal(&error)),
        }
    }

    /// Why the node cannot start.
    pub(crate) fn refusal(&self, error: &io::Error) -> anyhow::Error {
        let Self { key, transport, address, .. } = self;
        let remedy = match error.kind() {
            io::ErrorKind::AddrInUse if key.starts_with("tls.") => {
                format!(
                    "; if a web server there is to pass requests on, set behind_proxy = true and no [tls], or else set {key}"
                )
            }
            io::ErrorKind::AddrInUse => {
                format!("; stop the program that `sudo ss -lntup` shows there, or set {key}")
            }
            io::ErrorKind::PermissionDenied => {
                format!("; ports below 1024 need CAP_NET_BIND_SERVICE, or set {key}")
            }
            _ => String::new(),
        };
        anyhow::anyhow!("{self} cannot listen on {transport} {address}: {error}{remedy}")
    }
}

impl fmt::Display for Listener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.name, self.key)
    }
}

impl fmt::Display for Transport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Self::Tcp { "TCP" } else { "UDP" })
    }
}

impl Config {
    /// All listeners that are on.
    pub(crate) fn listeners(&self) -> Vec<Listener> {
        use Transport::{Tcp, Udp};
        let fixed = |name, key, transport, address| {
            Some(Listener { name, key, transport, address, gives_way: false })
        };
        let unless_zero = |name, key, transport, bind, port| {
            fixed(name, key, transport, SocketAddr::new(bind, port)).filter(|_| port != 0)
        };
        let tls = |name, key, port| {
            unless_zero(name, key, Tcp, self.tls_bind(), port).filter(|_| self.tls.is_enabled())
        };
        let turn = &self.turn;
        let sip = self.sip.is_enabled().then(|| self.sip_address());

        let mut listeners = vec![
            fixed("HTTP", "port_base", Tcp, self.http()),
            fixed("the mesh", "cluster.port", Udp, self.links()),
            self.ice_tcp().and_then(|address| fixed("media", "rtc.tcp_port", Tcp, address)),
            unless_zero("TURN", "turn.tcp_port", Tcp, self.media_bind(), turn.tcp_port),
            unless_zero("TURN", "turn.udp_port", Udp, self.media_bind(), turn.udp_port),
            tls("the redirect to HTTPS", "tls.redirect_port", self.tls.redirect_port),
            // HTTPS and TURN share a listener if they have the same port.
            tls("HTTPS", "tls.port", self.tls.port).filter(|_| self.tls.port != turn.tcp_port),
            sip.and_then(|address| fixed("SIP", "sip.port", Udp, address)),
            sip.and_then(|address| fixed("SIP", "sip.port", Tcp, address)),
        ];
        let shards = 0..self.shards();
        listeners.extend(shards.map(|shard| fixed("media", "rtc.udp_port", Udp, self.udp(shard))));
        listeners.extend([self.rtmp(), self.rtmps(), self.srt()]);
        listeners.into_iter().flatten().collect()
    }

    /// Where HTTP and WebSocket listen.
    pub(crate) const fn http(&self) -> SocketAddr {
        SocketAddr::new(self.bind, self.port(0))
    }

    /// Where the mesh listens.
    pub(crate) fn links(&self) -> SocketAddr {
        SocketAddr::new(self.bind, self.cluster.port.map_or_else(|| self.port(10), Into::into))
    }

    /// Where media over TCP listens.
    pub(crate) fn ice_tcp(&self) -> Option<SocketAddr> {
        let is_on = !self.rtc.tcp_disabled && self.rtc.tcp_port != Some(0);
        let port = self.rtc.tcp_port.unwrap_or_else(|| self.port(1));
        is_on.then(|| SocketAddr::new(self.media_bind(), port))
    }

    /// Where a shard's media over UDP listens.
    pub(crate) fn udp(&self, shard: u8) -> SocketAddr {
        let port = match self.rtc.udp_port {
            Some(first) => first.get().saturating_add(shard.into()),
            None => self.port(2 + u16::from(shard)),
        };
        SocketAddr::new(self.media_bind(), port)
    }

    pub(crate) fn rtmp(&self) -> Option<Listener> {
        let address = SocketAddr::new(self.bind, self.usual_port(1935, 11));
        optional("RTMP", "live.rtmp_port", Transport::Tcp, address, self.live.rtmp_port)
    }

    /// With moved ports, it takes the number that the mesh has on UDP.
    pub(crate) fn rtmps(&self) -> Option<Listener> {
        // Without the HTTPS port, the certificate is for TURN alone.
        let chosen = self.live.rtmps_port.or_else(|| (self.tls.port == 0).then_some(0));
        let address = SocketAddr::new(self.tls_bind(), self.usual_port(1936, 10));
        let listener = optional("RTMPS", "live.rtmps_port", Transport::Tcp, address, chosen);
        listener.filter(|listener| self.tls.is_enabled() && listener.address.port() != 0)
    }

    /// With moved ports, it takes the number that RTMP has on TCP.
    pub(crate) fn srt(&self) -> Option<Listener> {
        let address = SocketAddr::new(self.bind, self.usual_port(9000, 11));
        let listener =
            optional("SRT", "live.srt_port", Transport::Udp, address, self.live.srt_port);
        listener.filter(|listener| listener.address.port() != 0)
    }

    /// Where SIP listens, on UDP and TCP.
    pub(crate) fn sip_address(&self) -> SocketAddr {
        SocketAddr::new(self.bind, self.sip.port.unwrap_or_else(|| self.usual_port(5060, 12)))
    }

    /// Where SIP over TLS listens, if the node has a certificate.
    pub(crate) fn sips_address(&self) -> Option<SocketAddr> {
        let port = self.sip.tls_port.unwrap_or_else(|| self.usual_port(5061, 13));
        (self.sip.tls_port != Some(0)).then(|| SocketAddr::new(self.tls_bind(), port))
    }

    /// The address that the media ports listen on.
    pub(crate) fn media_bind(&self) -> IpAddr {
        self.rtc.bind.unwrap_or(self.bind)
    }

    /// The address that the ports with a certificate listen on.
    pub(crate) fn tls_bind(&self) -> IpAddr {
        self.tls.bind.unwrap_or_else(|| self.media_bind())
    }

    /// Whether the ports were not moved, so that protocols may take their well-known ones.
    pub(super) const fn has_usual_ports(&self) -> bool {
        self.port(0) == PORT_BASE
    }

    const fn usual_port(&self, well_known: u16, distance: u16) -> u16 {
        if self.has_usual_ports() { well_known } else { self.port(distance) }
    }

    const fn port(&self, distance: u16) -> u16 {
        if self.has_free_ports() { 0 } else { self.port_base.saturating_add(distance) }
    }

    const fn has_free_ports(&self) -> bool {
        self.source.flags.free_ports
    }
}

fn optional(
    name: &'static str,
    key: &'static str,
    transport: Transport,
    usual: SocketAddr,
    chosen: Option<u16>,
) -> Option<Listener> {
    let address = SocketAddr::new(usual.ip(), chosen.unwrap_or_else(|| usual.port()));
    (chosen != Some(0)).then_some(Listener {
        name,
        key,
        transport,
        address,
        gives_way: chosen.is_none(),
    })
}
