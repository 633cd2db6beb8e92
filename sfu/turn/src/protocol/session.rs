//! The server's state machine for one client 5-tuple.

use std::{net::SocketAddr, time::Duration};

use proto::time::LogTime;

use super::{
    allocation::Allocation,
    auth::{Authenticator, REALM, User},
    framing::{self, MESSAGE_BYTES_MAX},
    peers::Peers,
    quota::Quotas,
    refusal::Refusal,
    stun::{Builder, Class, Message, attribute, method},
};

/// The default lifetime of allocations, and the longest one granted.
const LIFETIME_S: u32 = 600;
const LIFETIME: Duration = Duration::from_secs(LIFETIME_S as u64);
/// IP protocol number of UDP.
const UDP: u8 = 17;

/// What all sessions share, at one moment.
#[derive(Clone, Copy, Debug)]
pub struct Context<'a> {
    /// Checks credentials.
    pub authenticator: &'a Authenticator,
    /// Limits allocations.
    pub quotas: &'a Quotas,
    /// The allowed peers.
    pub peers: &'a Peers,
    pub now: LogTime,
}

/// The family of a relayed address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// IPv4.
    V4,
    /// IPv6.
    V6,
}

/// What to do about a client's packet.
#[derive(Debug, PartialEq, Eq)]
pub enum Action<'a> {
    /// Nothing: it is a keep-alive.
    Ignore,
    /// Send this to the client.
    Reply(Vec<u8>),
    /// Send this from the relay socket.
    Relay(SocketAddr, &'a [u8]),
    /// Count a refusal, and send the error response if there is one.
    Refuse(Refusal, Option<Vec<u8>>),
}

/// One client and its allocation. A session without one has no state, and may be dropped.
#[derive(Debug)]
pub struct Session {
    client: SocketAddr,
    allocation: Option<Allocation>,
}

impl Session {
    /// A session for the client at this address.
    #[must_use]
    pub const fn new(client: SocketAddr) -> Self {
        // A dual-stack socket reports IPv4 clients as mapped addresses.
        let client = SocketAddr::new(client.ip().to_canonical(), client.port());
        Self { client, allocation: None }
    }

    /// Whether it needs its relay socket.
    #[must_use]
    pub const fn is_allocated(&self) -> bool {
        self.allocation.is_some()
    }

    /// Drops what has expired.
    pub fn expire(&mut self, now: LogTime) {
        self.allocation.take_if(|allocation| allocation.expiry <= now);
        if let Some(allocation) = &mut self.allocation {
            allocation.expire(now);
        }
    }

    /// Handles a packet from the client. `open` provides the relayed address of a new allocation,
    /// in the requested family if there is one.
    pub fn on_client<'a>(
        &mut self,
        context: Context<'_>,
        packet: &'a [u8],
        open: impl FnOnce(Option<Family>) -> Result<SocketAddr, Refusal>,
    ) -> Action<'a> {
        self.expire(context.now);
        let action = if packet.len() > MESSAGE_BYTES_MAX {
            Err(Refusal::Malformed)
        } else if let Some((channel, payload)) = framing::parse_channel_data(packet) {
            self.on_channel_data(context, channel, payload)
        } else if let Some(message) = Message::parse(packet) {
            match (message.class, message.method) {
                (Class::Request, _) => Ok(self.on_request(context, &message, open)),
                (Class::Indication, method::SEND) => self.on_send(context, &message),
                (Class::Indication, method::BINDING) => Ok(Action::Ignore),
                _ => Err(Refusal::Malformed),
            }
        } else {
            Err(Refusal::Malformed)
        };
        action.unwrap_or_else(|refusal| Action::Refuse(refusal, None))
    }

    /// Wraps a datagram from the relay socket for the client.
    ///
    /// # Errors
    /// The client has no allocation, or no permission for `source`.
    pub fn on_peer(
        &mut self,
        context: Context<'_>,
        source: SocketAddr,
        payload: &[u8],
    ) -> Result<Vec<u8>, Refusal> {
        self.expire(context.now);
        let allocation = self.allocation()?;
        let peer = allocation.peer(source, context.peers)?;
        Ok(match allocation.channel_of(peer) {
            Some(channel) => framing::channel_data(channel, payload),
            // An indication has no response to match. Its id only has to differ from requests'.
            None => {
                Builder::new(method::DATA, Class::Indication, allocation.transaction.map(|b| !b))
                    .address(attribute::XOR_PEER_ADDRESS, peer)
                    .attribute(attribute::DATA, payload)
                    .finish()
            }
        })
    }

    fn allocation(&self) -> Result<&Allocation, Refusal> {
        self.allocation.as_ref().ok_or(Refusal::AllocationMismatch)
    }

    fn on_channel_data<'a>(
        &self,
        context: Context<'_>,
        channel: u16,
        payload: &'a [u8],
    ) -> Result<Action<'a>, Refusal> {
        let allocation = self.allocation()?;
        let peer = allocation.peer_of(channel).ok_or(Refusal::Channel)?;
        Ok(Action::Relay(allocation.target(peer, context.peers)?, payload))
    }

    fn on_send<'a>(&self, context: Context<'_>, send: &Message<'a>) -> Result<Action<'a>, Refusal> {
        if send.unknown_attributes().next().is_some() {
            return Err(Refusal::UnknownAttribute);
        }
        let peer = send.address(attribute::XOR_PEER_ADDRESS).ok_or(Refusal::Malformed)?;
        let payload = send.get(attribute::DATA).ok_or(Refusal::Malformed)?;
        Ok(Action::Relay(self.allocation()?.target(peer, context.peers)?, payload))
    }

    fn on_request(
        &mut self,
        context: Context<'_>,
        request: &Message<'_>,
        open: impl FnOnce(Option<Family>) -> Result<SocketAddr, Refusal>,
    ) -> Action<'static> {
        if request.method == method::BINDING {
            let response = success(request).address(attribute::XOR_MAPPED_ADDRESS, self.client);
            return Action::Reply(response.finish());
        }
        if !request.has_integrity() {
            // Every client starts with this challenge, so it is no refusal.
            return Action::Reply(self.error(context, request, 401, "unauthorized").finish());
        }
        let user = match context.authenticator.verify(request, self.client, context.now) {
            Ok(user) => user,
            Err(refusal) => {
                let response = self.error(context, request, refusal.code(), refusal.label());
                return Action::Refuse(refusal, Some(response.finish()));
            }
        };
        let result = match request.method {
            _ if request.unknown_attributes().next().is_some() => Err(Refusal::UnknownAttribute),
            method::ALLOCATE => self.allocate(context, request, &user, open),
            _ => self.update(context, request, &user),
        };
        match result {
            Ok(response) => Action::Reply(response.sign(&user.key).finish()),
            Err(refusal) => {
                let response = self.error(context, request, refusal.code(), refusal.label());
                Action::Refuse(refusal, Some(response.sign(&user.key).finish()))
            }
        }
    }

    /// RFC 8656 section 7.2.
    fn allocate(
        &mut self,
        context: Context<'_>,
        request: &Message<'_>,
        user: &User<'_>,
        open: impl FnOnce(Option<Family>) -> Result<SocketAddr, Refusal>,
    ) -> Result<Builder, Refusal> {
        let relayed = match &self.allocation {
            Some(existing) if existing.transaction == request.transaction => existing.relayed,
            Some(_) => return Err(Refusal::AllocationMismatch),
            None if user.is_expired => return Err(Refusal::Expired),
            None => {
                let family = requested_family(request)?;
                let permit = context.quotas.acquire(user.participant)?;
                let expiry = context.now + LIFETIME;
                let new = Allocation::new(permit, open(family)?, request.transaction, expiry);
                self.allocation.insert(new).relayed
            }
        };
        Ok(success(request)
            .address(attribute::XOR_RELAYED_ADDRESS, relayed)
            .address(attribute::XOR_MAPPED_ADDRESS, self.client)
            .attribute(attribute::LIFETIME, &LIFETIME_S.to_be_bytes()))
    }

    /// Requests about an existing allocation. Expired credentials pass: a call may outlast them.
    fn update(
        &mut self,
        Context { peers, now, .. }: Context<'_>,
        request: &Message<'_>,
        user: &User<'_>,
    ) -> Result<Builder, Refusal> {
        let allocation = self.allocation.as_mut().ok_or(Refusal::AllocationMismatch)?;
        if allocation.permit.participant != user.participant {
            return Err(Refusal::WrongCredentials);
        }
        let wanted: Option<Vec<_>> = request.addresses(attribute::XOR_PEER_ADDRESS).collect();
        let response = success(request);
        match (request.method, wanted.as_deref(), request.get(attribute::CHANNEL_NUMBER)) {
            (method::REFRESH, ..) if request.get(attribute::LIFETIME) == Some(&[0; 4]) => {
                self.allocation = None;
                Ok(response.attribute(attribute::LIFETIME, &[0; 4]))
            }
            (method::REFRESH, ..) => {
                allocation.expiry = now + LIFETIME;
                Ok(response.attribute(attribute::LIFETIME, &LIFETIME_S.to_be_bytes()))
            }
            (method::CREATE_PERMISSION, Some(wanted @ [_, ..]), _) => {
                allocation.add_permissions(wanted, peers, now).map(|()| response)
            }
            (method::CHANNEL_BIND, Some(&[peer]), Some(&[high, low, _, _])) => {
                allocation.bind(u16::from_be_bytes([high, low]), peer, peers, now)?;
                Ok(response)
            }
            _ => Err(Refusal::Malformed),
        }
    }

    fn error(&self, context: Context<'_>, request: &Message<'_>, code: u16, why: &str) -> Builder {
        let number = u32::from((code / 100) << 8 | (code % 100)).to_be_bytes();
        let response = Builder::new(request.method, Class::Error, request.transaction)
            .attribute(attribute::ERROR_CODE, &[&number, why.as_bytes()].concat());
        match code {
            401 | 438 => {
                let nonce = context.authenticator.nonce(self.client, context.now);
                response
                    .attribute(attribute::REALM, REALM.as_bytes())
                    .attribute(attribute::NONCE, nonce.as_bytes())
            }
            420 => {
                let kinds = request.unknown_attributes().flat_map(u16::to_be_bytes);
                response.attribute(attribute::UNKNOWN_ATTRIBUTES, &kinds.collect::<Vec<_>>())
            }
            _ => response,
        }
    }
}

fn success(request: &Message<'_>) -> Builder {
    Builder::new(request.method, Class::Success, request.transaction)
}

/// Checks that an Allocate request asks for UDP, and returns the family that it names.
fn requested_family(request: &Message<'_>) -> Result<Option<Family>, Refusal> {
    match request.get(attribute::REQUESTED_TRANSPORT) {
        Some([UDP, _, _, _]) => {}
        Some([_, _, _, _]) => return Err(Refusal::Transport),
        _ => return Err(Refusal::Malformed),
    }
    match request.get(attribute::REQUESTED_ADDRESS_FAMILY) {
        None => Ok(None),
        Some([1, _, _, _]) => Ok(Some(Family::V4)),
        Some([2, _, _, _]) => Ok(Some(Family::V6)),
        Some(_) => Err(Refusal::Family),
    }
}
