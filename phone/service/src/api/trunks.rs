//! Inbound and outbound trunks.
#![expect(deprecated, reason = "the SDKs still send media_encryption, and list the older trunks")]

use cluster_http::Error;
use livekit_protocol::{
    self as pb, sip_trunk_info::TrunkKind, update_sip_inbound_trunk_request as inbound,
    update_sip_outbound_trunk_request as outbound,
};
use phone_core::{address::Uri, flow::Transport};
use proto::application::claimant;
use state_telephony::trunks::{InboundScope, Network, PhoneNumber, Scope};

use super::{
    Described, check_text,
    entries::{
        KeptFields, address_key, check_count, no_action, numbers, update_field, update_list,
        update_media,
    },
};
use crate::{PhoneService, options::CallOptions, rule_egress::Appendix, screening::is_open};

impl Described for pb::SipInboundTrunkInfo {
    const PREFIX: &'static str = "ST_";

    fn fields(&mut self) -> KeptFields<'_> {
        let Self { sip_trunk_id: id, auth_password, created_at, updated_at, .. } = self;
        KeptFields { id, secret: Some(auth_password), created_at, updated_at }
    }

    fn is_kind(scope: &Scope) -> bool {
        matches!(scope, Scope::InboundTrunk(_))
    }

    fn scope(&self, service: &PhoneService) -> Result<Scope, Error> {
        CallOptions::of_inbound_trunk(self)?;
        check_credentials(&self.auth_username, &self.auth_password)?;
        check_text("auth_realm", &self.auth_realm, 0, 256)?;
        check_count("allowed_addresses", self.allowed_addresses.len())?;
        let network = |(index, written): (usize, &String)| {
            let cause = "must be an IP address or a block such as 203.0.113.0/24, without a port";
            Network::parse(written)
                .ok_or_else(|| Error::field(&format!("allowed_addresses[{index}]"), cause))
        };
        let networks =
            self.allowed_addresses.iter().enumerate().map(network).collect::<Result<_, _>>()?;
        if is_open(self) && !service.0.config.open_trunks {
            let cause = "anybody could call this trunk; list your carrier's addresses, or set auth_username and \
                         a random auth_password of at least 8 bytes, or allow such trunks with sip.open_trunks";
            return Err(Error::field("allowed_addresses", cause));
        }

        let called = numbers("numbers", &self.numbers)?;
        if claimant(&self.sip_trunk_id).is_some()
            && called.iter().any(|number| service.0.config.is_meeting_number(number))
        {
            return Err(Error::field(
                "numbers",
                "one of them is the cluster's number for meetings",
            ));
        }
        let callers = numbers("allowed_numbers", &self.allowed_numbers)?;
        Ok(Scope::InboundTrunk(InboundScope { called, callers, networks }))
    }
}

impl Described for pb::SipOutboundTrunkInfo {
    const PREFIX: &'static str = "ST_";

    fn fields(&mut self) -> KeptFields<'_> {
        let Self { sip_trunk_id: id, auth_password, created_at, updated_at, .. } = self;
        KeptFields { id, secret: Some(auth_password), created_at, updated_at }
    }

    fn is_kind(scope: &Scope) -> bool {
        *scope == Scope::OutboundTrunk
    }

    fn scope(&self, _: &PhoneService) -> Result<Scope, Error> {
        CallOptions::of_outbound_trunk(self)?;
        carrier_of(self)?;
        if numbers("numbers", &self.numbers)?.is_empty() {
            return Err(Error::field("numbers", "needs the number that calls are to show"));
        }
        Ok(Scope::OutboundTrunk)
    }
}

/// Checks how a trunk reaches its carrier, and returns the carrier's URI.
pub(super) fn carrier_of(trunk: &pb::SipOutboundTrunkInfo) -> Result<Uri, Error> {
    check_credentials(&trunk.auth_username, &trunk.auth_password)?;
    let host_in = |text: &str| {
        Uri::parse(&format!("sip:{text}")).filter(|uri| uri.user.is_empty() && text.len() <= 256)
    };
    if !trunk.from_host.is_empty()
        && host_in(&trunk.from_host).is_none_or(|uri| uri.host != trunk.from_host)
    {
        return Err(Error::field("from_host", "must be a host name, without a port"));
    }
    let carrier = host_in(trunk.address.trim().trim_start_matches("sip:"));
    let mut carrier =
        carrier.ok_or_else(|| Error::field("address", "must be HOST or HOST:PORT"))?;
    carrier.transport = match pb::SipTransport::try_from(trunk.transport) {
        Ok(pb::SipTransport::Auto) => carrier.transport,
        Ok(pb::SipTransport::Udp) => Some(Transport::Udp),
        Ok(pb::SipTransport::Tcp) => Some(Transport::Tcp),
        Ok(pb::SipTransport::Tls) => Some(Transport::Tls),
        Err(_) => return Err(Error::field("transport", "is unknown")),
    };
    Ok(carrier)
}

fn check_credentials(username: &str, password: &str) -> Result<(), Error> {
    check_text("auth_username", username, usize::from(!password.is_empty()), 256)?;
    check_text("auth_password", password, usize::from(!username.is_empty()), 256)
}

/// Whether a trunk serves one of the wanted numbers. One that lists none serves all.
fn has_any(own: &[String], wanted: &[String]) -> bool {
    let is_wanted =
        |number: &String| wanted.iter().any(|it| PhoneNumber::new(it) == PhoneNumber::new(number));
    wanted.is_empty() || own.is_empty() || own.iter().any(is_wanted)
}

impl PhoneService {
    /// `UpdateSIPInboundTrunk`.
    ///
    /// # Errors
    /// As [`Self::get`] and [`Self::create`].
    pub async fn update_inbound_trunk(
        &self,
        request: pb::UpdateSipInboundTrunkRequest,
    ) -> Result<pb::SipInboundTrunkInfo, Error> {
        let update = match request.action.ok_or_else(no_action)? {
            inbound::Action::Replace(trunk) => {
                return self.replace(&request.sip_trunk_id, trunk, Appendix::default()).await;
            }
            inbound::Action::Update(update) => update,
        };
        let change = |trunk: &mut pb::SipInboundTrunkInfo| {
            update_list(&mut trunk.numbers, update.numbers, PhoneNumber::new);
            update_list(&mut trunk.allowed_addresses, update.allowed_addresses, address_key);
            update_list(&mut trunk.allowed_numbers, update.allowed_numbers, PhoneNumber::new);
            update_field(&mut trunk.auth_username, update.auth_username);
            update_field(&mut trunk.auth_password, update.auth_password);
            update_field(&mut trunk.auth_realm, update.auth_realm);
            update_field(&mut trunk.name, update.name);
            update_field(&mut trunk.metadata, update.metadata);
            update_media(
                (&mut trunk.media, &mut trunk.media_encryption),
                update.media,
                update.media_encryption,
            );
        };
        self.patch(&request.sip_trunk_id, change).await
    }

    /// `UpdateSIPOutboundTrunk`.
    ///
    /// # Errors
    /// As [`Self::get`] and [`Self::create`].
    pub async fn update_outbound_trunk(
        &self,
        request: pb::UpdateSipOutboundTrunkRequest,
    ) -> Result<pb::SipOutboundTrunkInfo, Error> {
        let update = match request.action.ok_or_else(no_action)? {
            outbound::Action::Replace(trunk) => {
                return self.replace(&request.sip_trunk_id, trunk, Appendix::default()).await;
            }
            outbound::Action::Update(update) => update,
        };
        let change = |trunk: &mut pb::SipOutboundTrunkInfo| {
            update_list(&mut trunk.numbers, update.numbers, PhoneNumber::new);
            update_field(&mut trunk.address, update.address);
            update_field(&mut trunk.transport, update.transport);
            update_field(&mut trunk.destination_country, update.destination_country);
            update_field(&mut trunk.auth_username, update.auth_username);
            update_field(&mut trunk.auth_password, update.auth_password);
            update_field(&mut trunk.from_host, update.from_host);
            update_field(&mut trunk.name, update.name);
            update_field(&mut trunk.metadata, update.metadata);
            update_media(
                (&mut trunk.media, &mut trunk.media_encryption),
                update.media,
                update.media_encryption,
            );
        };
        self.patch(&request.sip_trunk_id, change).await
    }

    /// `ListSIPInboundTrunk`.
    ///
    /// # Errors
    /// A list is too long, or the rows cannot be read.
    pub async fn inbound_trunks(
        &self,
        request: pb::ListSipInboundTrunkRequest,
    ) -> Result<Vec<pb::SipInboundTrunkInfo>, Error> {
        check_count("numbers", request.numbers.len())?;
        let is_wanted = |trunk: &pb::SipInboundTrunkInfo| has_any(&trunk.numbers, &request.numbers);
        self.list(&request.trunk_ids, request.page.clone(), is_wanted).await
    }

    /// `ListSIPOutboundTrunk`.
    ///
    /// # Errors
    /// A list is too long, or the rows cannot be read.
    pub async fn outbound_trunks(
        &self,
        request: pb::ListSipOutboundTrunkRequest,
    ) -> Result<Vec<pb::SipOutboundTrunkInfo>, Error> {
        check_count("numbers", request.numbers.len())?;
        let is_wanted =
            |trunk: &pb::SipOutboundTrunkInfo| has_any(&trunk.numbers, &request.numbers);
        self.list(&request.trunk_ids, request.page.clone(), is_wanted).await
    }

    /// The older `ListSIPTrunk`, which has both kinds.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn trunks(
        &self,
        page: Option<pb::Pagination>,
    ) -> Result<Vec<pb::SipTrunkInfo>, Error> {
        let limit =
            page.as_ref().and_then(|it| usize::try_from(it.limit).ok()).filter(|it| *it > 0);
        let inbound = self.list(&[], page.clone(), |_| true).await?.into_iter().map(older_inbound);
        let outbound = self.list(&[], page, |_| true).await?.into_iter().map(older_outbound);
        let mut trunks: Vec<pb::SipTrunkInfo> = inbound.chain(outbound).collect();
        trunks.sort_by(|one, other| one.sip_trunk_id.cmp(&other.sip_trunk_id));
        trunks.truncate(limit.unwrap_or(usize::MAX));
        Ok(trunks)
    }

    /// `DeleteSIPTrunk`, for both kinds.
    ///
    /// # Errors
    /// As [`Self::delete`].
    pub async fn delete_trunk(&self, id: &str) -> Result<pb::SipTrunkInfo, Error> {
        match self.entry(id, |scope| !matches!(scope, Scope::Rule(_))).await?.scope {
            Scope::OutboundTrunk => self.delete(id).await.map(older_outbound),
            _ => self.delete(id).await.map(older_inbound),
        }
    }
}

fn older_inbound(trunk: pb::SipInboundTrunkInfo) -> pb::SipTrunkInfo {
    pb::SipTrunkInfo {
        sip_trunk_id: trunk.sip_trunk_id,
        kind: TrunkKind::TrunkInbound.into(),
        inbound_addresses: trunk.allowed_addresses,
        outbound_number: trunk.numbers.into_iter().next().unwrap_or_default(),
        inbound_numbers: trunk.allowed_numbers,
        inbound_username: trunk.auth_username,
        inbound_password: trunk.auth_password,
        name: trunk.name,
        metadata: trunk.metadata,
        ..pb::SipTrunkInfo::default()
    }
}

fn older_outbound(trunk: pb::SipOutboundTrunkInfo) -> pb::SipTrunkInfo {
    pb::SipTrunkInfo {
        sip_trunk_id: trunk.sip_trunk_id,
        kind: TrunkKind::TrunkOutbound.into(),
        outbound_address: trunk.address,
        outbound_number: trunk.numbers.into_iter().next().unwrap_or_default(),
        transport: trunk.transport,
        outbound_username: trunk.auth_username,
        outbound_password: trunk.auth_password,
        name: trunk.name,
        metadata: trunk.metadata,
        ..pb::SipTrunkInfo::default()
    }
}
