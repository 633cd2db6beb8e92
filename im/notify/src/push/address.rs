//! Conversion between the stored form of an address and the providers' form.

use state_chat::push::{Address, ApnsAddress, Kind, Subscription};

use crate::providers::{ApnsTarget, Environment, Target, Vendor};

/// The stored form.
pub(crate) fn stored(target: Target) -> Address {
    let subscription = |crate::providers::Subscription { endpoint, p256dh, auth, page }| {
        Subscription { endpoint, p256dh: p256dh.to_vec(), auth, page }
    };
    match target {
        Target::WebPush(to) => Address::WebPush(subscription(to)),
        Target::UnifiedPush(to) => Address::UnifiedPush(subscription(to)),
        Target::Apns(ApnsTarget { token, voip_token, topic, environment }) => {
            let is_sandbox = environment == Environment::Sandbox;
            Address::Apns(ApnsAddress { token, voip_token, topic, is_sandbox })
        }
        Target::Fcm(token) => Address::Fcm(token),
        Target::Webhook(Vendor::Other, token) => Address::Webhook { vendor: String::new(), token },
        Target::Webhook(vendor, token) => Address::Webhook {
            vendor: crate::providers::Kind::Webhook(vendor).name().to_owned(),
            token,
        },
    }
}

/// The providers' form; `None` for an address that a later program stored.
pub(crate) fn sendable(address: Address) -> Option<Target> {
    let subscription = |Subscription { endpoint, p256dh, auth, page }| {
        Some(crate::providers::Subscription {
            endpoint,
            p256dh: p256dh.try_into().ok()?,
            auth,
            page,
        })
    };
    Some(match address {
        Address::WebPush(to) => Target::WebPush(subscription(to)?),
        Address::UnifiedPush(to) => Target::UnifiedPush(subscription(to)?),
        Address::Apns(ApnsAddress { token, voip_token, topic, is_sandbox }) => {
            Target::Apns(ApnsTarget {
                token,
                voip_token,
                topic,
                environment: environment(is_sandbox),
            })
        }
        Address::Fcm(token) => Target::Fcm(token),
        Address::Webhook { vendor: name, token } => Target::Webhook(vendor(&name)?, token),
    })
}

pub(crate) const fn environment(is_sandbox: bool) -> Environment {
    if is_sandbox { Environment::Sandbox } else { Environment::Production }
}

/// The vendor of a name, which may be empty.
pub(crate) fn vendor(name: &str) -> Option<Vendor> {
    match name.parse() {
        Ok(crate::providers::Kind::Webhook(vendor)) => Some(vendor),
        Ok(_) | Err(_) => name.is_empty().then_some(Vendor::Other),
    }
}

/// The providers' name for a kind.
pub(crate) const fn provider_kind(kind: Kind, vendor: Vendor) -> crate::providers::Kind {
    match kind {
        Kind::WebPush => crate::providers::Kind::WebPush,
        Kind::UnifiedPush => crate::providers::Kind::UnifiedPush,
        Kind::Apns => crate::providers::Kind::Apns,
        Kind::Fcm => crate::providers::Kind::Fcm,
        Kind::Webhook => crate::providers::Kind::Webhook(vendor),
    }
}

/// Names the server behind an address, which may be down while others work.
pub(crate) fn service(address: &Address) -> String {
    match address {
        Address::WebPush(to) | Address::UnifiedPush(to) => {
            to.endpoint.split(['/', '?', '#']).nth(2).unwrap_or_default().to_ascii_lowercase()
        }
        Address::Apns(to) if to.is_sandbox => "/apns/sandbox".to_owned(),
        Address::Apns(_) | Address::Fcm(_) | Address::Webhook { .. } => {
            format!("/{}", address.kind().name())
        }
    }
}
