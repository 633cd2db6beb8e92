//! Dispatch rules.
#![expect(deprecated, reason = "the SDKs still send the flat form of a rule, and media_encryption")]

use cluster_http::{Error, Reach};
use livekit_protocol::{
    self as pb, sip_dispatch_rule::Rule, update_sip_dispatch_rule_request::Action,
};
use proto::{
    application::claimant,
    error::{ErrorCode, NodeError},
    room::model::NAME_BYTES_MAX,
};
use rooms_routes::{EgressMaker, agent_workers::livekit::dispatch_spec};
use state_calls::agents::check_specs;
use state_telephony::trunks::{PinDigest, RuleScope, Scope};

use super::{
    Described, check_text,
    entries::{
        KeptFields, check_count, no_action, numbers, update_field, update_list, update_media,
    },
};
use crate::{
    PhoneService,
    options::{CallOptions, PIN_KEYS_MAX},
    service::Phone,
};

/// It leaves room for a number and a random end in the name of a room.
const PREFIX_BYTES_MAX: usize = 128;

impl Described for pb::SipDispatchRuleInfo {
    const PREFIX: &'static str = "SDR_";

    fn fields(&mut self) -> KeptFields<'_> {
        let Self { sip_dispatch_rule_id: id, rule, created_at, updated_at, .. } = self;
        let secret = rule.as_mut().and_then(|rule| rule.rule.as_mut()).map(|rule| match rule {
            Rule::DispatchRuleDirect(rule) => &mut rule.pin,
            Rule::DispatchRuleIndividual(rule) => &mut rule.pin,
            Rule::DispatchRuleCallee(rule) => &mut rule.pin,
        });
        KeptFields { id, secret, created_at, updated_at }
    }

    fn egress(&mut self) -> Option<&mut Option<pb::RoomEgress>> {
        self.room_config.as_mut().map(|config| &mut config.egress)
    }

    fn is_kind(scope: &Scope) -> bool {
        matches!(scope, Scope::Rule(_))
    }

    fn scope(&self, service: &PhoneService) -> Result<Scope, Error> {
        let pin = match self.rule.as_ref().and_then(|rule| rule.rule.as_ref()) {
            None => return Err(Error::field("rule", "must be direct, individual or by callee")),
            Some(Rule::DispatchRuleDirect(rule)) => {
                check_text("room_name", &rule.room_name, 1, NAME_BYTES_MAX).map(|()| &rule.pin)?
            }
            Some(
                Rule::DispatchRuleIndividual(pb::SipDispatchRuleIndividual {
                    room_prefix,
                    pin,
                    ..
                })
                | Rule::DispatchRuleCallee(pb::SipDispatchRuleCallee { room_prefix, pin, .. }),
            ) => check_text("room_prefix", room_prefix, 0, PREFIX_BYTES_MAX).map(|()| pin)?,
        };
        if pin.len() > PIN_KEYS_MAX || !pin.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(Error::field(
                "pin",
                format!("has at most {PIN_KEYS_MAX} digits, and nothing else"),
            ));
        }
        CallOptions::default().with_rule(self)?;
        check_room(self)?;
        check_room_owner(self)?;
        check_count("trunk_ids", self.trunk_ids.len())?;
        self.trunk_ids.iter().try_for_each(|id| check_text("trunk_ids", id, 1, 64))?;

        Ok(Scope::Rule(RuleScope {
            trunks: self.trunk_ids.iter().cloned().collect(),
            called: numbers("numbers", &self.numbers)?,
            callers: numbers("inbound_numbers", &self.inbound_numbers)?,
            pin: service.0.pin_digest(pin),
        }))
    }
}

fn check_room(rule: &pb::SipDispatchRuleInfo) -> Result<(), Error> {
    if !rule.room_preset.is_empty() {
        let text = "room_preset is not supported, because a node has no presets; use room_config";
        return Err(NodeError::new(ErrorCode::UnsupportedRequest, text).into());
    }
    let Some(config) = &rule.room_config else { return Ok(()) };
    let field = "room_config.agents";
    let specs: Option<Vec<_>> = config.agents.iter().cloned().map(dispatch_spec).collect();
    let specs = specs.ok_or_else(|| Error::field(field, "the restart policy is unknown"))?;
    check_specs(&[], &specs).map_err(|error| Error::field(field, error.message))
}

/// The rule of an application leads only into its rooms, whichever key changes it.
fn check_room_owner(info: &pb::SipDispatchRuleInfo) -> Result<(), Error> {
    let room = match info.rule.as_ref().and_then(|rule| rule.rule.as_ref()) {
        Some(Rule::DispatchRuleDirect(rule)) => rule.room_name.clone(),
        Some(Rule::DispatchRuleIndividual(rule)) => format!("{}_", rule.room_prefix),
        Some(Rule::DispatchRuleCallee(rule)) => format!("{}_", rule.room_prefix),
        None => return Ok(()),
    };
    Reach::of_key(claimant(&info.sip_dispatch_rule_id).map(Into::into)).require(&room)
}

impl Phone {
    /// `None` for no PIN.
    pub(crate) fn pin_digest(&self, pin: &str) -> Option<PinDigest> {
        (!pin.is_empty()).then(|| self.lookup_digest("sip pin", pin))
    }
}

impl PhoneService {
    /// `CreateSIPDispatchRule`, in either of its forms. The caller has checked its egress.
    ///
    /// # Errors
    /// As [`Self::create`].
    pub async fn create_rule(
        &self,
        request: pb::CreateSipDispatchRuleRequest,
        maker: EgressMaker,
    ) -> Result<pb::SipDispatchRuleInfo, Error> {
        let flat = pb::SipDispatchRuleInfo {
            rule: request.rule,
            trunk_ids: request.trunk_ids,
            hide_phone_number: request.hide_phone_number,
            inbound_numbers: request.inbound_numbers,
            name: request.name,
            metadata: request.metadata,
            attributes: request.attributes,
            room_preset: request.room_preset,
            room_config: request.room_config,
            ..pb::SipDispatchRuleInfo::default()
        };
        match request.dispatch_rule {
            Some(_) if flat != pb::SipDispatchRuleInfo::default() => Err(Error::field(
                "dispatch_rule",
                "must have the whole rule, without fields beside it",
            )),
            rule => {
                let rule = rule.unwrap_or(flat);
                let appendix = self.0.seal_egress(&rule, maker)?;
                self.create_with(rule, appendix).await
            }
        }
    }

    /// `UpdateSIPDispatchRule`. The caller has checked its egress.
    ///
    /// An API key that replaces a rule takes over its egress, as a successor must. An operator
    /// does not take over one that works and stays as it is, or it would end when they leave.
    ///
    /// # Errors
    /// As [`Self::get`] and [`Self::create`].
    pub async fn update_rule(
        &self,
        request: pb::UpdateSipDispatchRuleRequest,
        maker: EgressMaker,
        is_operator: bool,
    ) -> Result<pb::SipDispatchRuleInfo, Error> {
        let id = &request.sip_dispatch_rule_id;
        let update = match request.action.ok_or_else(no_action)? {
            Action::Replace(rule) => {
                let before = self.entry(id, pb::SipDispatchRuleInfo::is_kind).await?;
                let wanted = rule.room_config.as_ref().and_then(|config| config.egress.as_ref());
                let maker = match self.0.egress_of(&before) {
                    Some(Ok((first, egress))) if is_operator && wanted == Some(&egress) => first,
                    _ => maker,
                };
                let appendix = self.0.seal_egress(&rule, maker)?;
                return self.replace(id, rule, appendix).await;
            }
            Action::Update(update) => update,
        };
        let change = |rule: &mut pb::SipDispatchRuleInfo| {
            update_list(&mut rule.trunk_ids, update.trunk_ids, str::to_owned);
            update_field(&mut rule.rule, update.rule.map(Some));
            update_field(&mut rule.name, update.name);
            update_field(&mut rule.metadata, update.metadata);
            update_media(
                (&mut rule.media, &mut rule.media_encryption),
                update.media,
                update.media_encryption,
            );
            rule.attributes.extend(update.attributes);
            rule.attributes.retain(|_, value| !value.is_empty());
        };
        self.patch(id, change).await
    }

    /// `ListSIPDispatchRule`. A rule that names no trunk is one of every trunk of its owner.
    ///
    /// # Errors
    /// A list is too long, or the rows cannot be read.
    pub async fn rules(
        &self,
        request: pb::ListSipDispatchRuleRequest,
    ) -> Result<Vec<pb::SipDispatchRuleInfo>, Error> {
        let wanted = &request.trunk_ids;
        check_count("trunk_ids", wanted.len())?;
        let is_wanted = |rule: &pb::SipDispatchRuleInfo| {
            let owner = claimant(&rule.sip_dispatch_rule_id);
            wanted.is_empty()
                || (rule.trunk_ids.is_empty() && wanted.iter().any(|id| claimant(id) == owner))
                || rule.trunk_ids.iter().any(|id| wanted.contains(id))
        };
        self.list(&request.dispatch_rule_ids, request.page.clone(), is_wanted).await
    }
}
