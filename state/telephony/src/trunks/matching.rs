//! Which trunk and which dispatch rule take a call.

use alloc::{collections::BTreeSet, string::String, vec::Vec};
use core::{cmp::Reverse, net::IpAddr};

use proto::application::claimant;
use serde::{Deserialize, Serialize};

use super::{Scope, SipEntry};

/// A keyed hash of a PIN, by which rules are compared without showing it.
pub type PinDigest = [u8; 32];

/// A telephone number as it is compared: without its plus and without punctuation. A user name
/// that is no number stays as it is.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PhoneNumber(String);

impl PhoneNumber {
    /// Reads a number as people and carriers write it.
    #[must_use]
    pub fn new(written: &str) -> Self {
        let written = written.trim();
        let unsigned = written.strip_prefix('+').unwrap_or(written);
        let digits: String = unsigned.chars().filter(|c| !" -().".contains(*c)).collect();
        let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
        Self(if is_number { digits } else { written.into() })
    }

    /// The digits, or the user name.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// A block of addresses. IPv4 is held as mapped into IPv6.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Network {
    bits: u128,
    prefix: u32,
}

impl Network {
    /// The bits that precede a mapped IPv4 address.
    const MAPPED_BITS: u32 = 96;

    /// Reads an address, or a block in CIDR notation.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (address, prefix) = match text.trim().split_once('/') {
            Some((address, prefix)) => (address, Some(prefix.parse::<u8>().ok()?)),
            None => (text.trim(), None),
        };
        let address: IpAddr = address.parse().ok()?;
        let skipped = if address.is_ipv4() { Self::MAPPED_BITS } else { 0 };
        let prefix = prefix.map_or(128, |prefix| u32::from(prefix) + skipped);
        (prefix <= 128).then_some(Self { bits: bits_of(address), prefix })
    }

    /// Whether an address is in it.
    #[must_use]
    pub const fn contains(&self, address: IpAddr) -> bool {
        (self.bits ^ bits_of(address)).leading_zeros() >= self.prefix
    }

    /// Whether it has every address of IPv4, such as `0.0.0.0/0`.
    #[must_use]
    pub const fn is_everything(&self) -> bool {
        self.prefix <= Self::MAPPED_BITS
            && self.contains(IpAddr::V4(core::net::Ipv4Addr::BROADCAST))
    }

    fn overlaps(&self, other: &Self) -> bool {
        (self.bits ^ other.bits).leading_zeros() >= self.prefix.min(other.prefix)
    }
}

const fn bits_of(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(v4) => v4.to_ipv6_mapped().to_bits(),
        IpAddr::V6(v6) => v6.to_bits(),
    }
}

/// What is known of a call before it is accepted.
#[derive(Clone, Debug)]
pub struct IncomingCall {
    pub called: PhoneNumber,
    pub caller: PhoneNumber,
    /// Where its packet came from. No header counts, because the caller writes those.
    pub source: IpAddr,
}

/// The calls that an inbound trunk takes. An empty list allows everything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InboundScope {
    pub called: BTreeSet<PhoneNumber>,
    pub callers: BTreeSet<PhoneNumber>,
    pub networks: Vec<Network>,
}

/// The first condition of a trunk that a call fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TrunkMismatch {
    Called,
    Caller,
    Source,
}

impl InboundScope {
    /// Why it does not take a call; `None`: it does.
    #[must_use]
    pub fn mismatch(&self, call: &IncomingCall) -> Option<TrunkMismatch> {
        let is_from_network = self.networks.iter().any(|network| network.contains(call.source));
        if !allows(&self.called, &call.called) {
            Some(TrunkMismatch::Called)
        } else if !allows(&self.callers, &call.caller) {
            Some(TrunkMismatch::Caller)
        } else {
            (!is_from_network && !self.networks.is_empty()).then_some(TrunkMismatch::Source)
        }
    }

    /// Whether some call fits both equally well.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        let is_shared = |own: &Network| other.networks.iter().any(|theirs| own.overlaps(theirs));
        let share_sources = (self.networks.is_empty() && other.networks.is_empty())
            || self.networks.iter().any(is_shared);
        share_sources && tie(&self.called, &other.called) && tie(&self.callers, &other.callers)
    }

    fn rank(&self) -> [bool; 3] {
        [!self.called.is_empty(), !self.callers.is_empty(), !self.networks.is_empty()]
    }
}

/// The calls that a dispatch rule takes. An empty list allows everything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RuleScope {
    pub trunks: BTreeSet<String>,
    pub called: BTreeSet<PhoneNumber>,
    pub callers: BTreeSet<PhoneNumber>,
    pub pin: Option<PinDigest>,
}

impl RuleScope {
    /// Whether some call fits both equally well.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.pin == other.pin
            && tie(&self.trunks, &other.trunks)
            && tie(&self.called, &other.called)
            && tie(&self.callers, &other.callers)
    }

    fn rank(&self) -> (bool, u8, bool, bool) {
        let lists = u8::from(!self.called.is_empty()) + u8::from(!self.callers.is_empty());
        (!self.trunks.is_empty(), lists, self.pin.is_some(), !self.called.is_empty())
    }
}

/// The trunk that takes a call: one that lists the called number beats one that lists none, and
/// likewise for the caller and then the source. An application's number is for its trunks alone.
#[must_use]
pub fn best_trunk<'e>(entries: &'e [SipEntry], call: &IncomingCall) -> Option<&'e SipEntry> {
    let owner = application_of_number(entries, &call.called);
    let of_owner = entries.iter().filter(|entry| claimant(&entry.id) == owner);
    let fitting = of_owner.filter_map(|entry| match &entry.scope {
        Scope::InboundTrunk(scope) if scope.mismatch(call).is_none() => Some((scope.rank(), entry)),
        _ => None,
    });
    fitting.max_by_key(|(rank, _)| *rank).map(|(_, entry)| entry)
}

/// The application whose inbound trunk lists a number.
#[must_use]
pub fn application_of_number<'e>(entries: &'e [SipEntry], number: &PhoneNumber) -> Option<&'e str> {
    entries.iter().find_map(|entry| match &entry.scope {
        Scope::InboundTrunk(scope) if scope.called.contains(number) => claimant(&entry.id),
        _ => None,
    })
}

/// The rules that take a call of a trunk whatever its PIN, the best first. Those that name the
/// trunk come first, then those that list more numbers, then those with a PIN.
#[must_use]
pub fn matching_rules<'e>(
    entries: &'e [SipEntry],
    trunk: &str,
    call: &IncomingCall,
) -> Vec<(&'e SipEntry, &'e RuleScope)> {
    let fits = |rule: &RuleScope| {
        (rule.trunks.is_empty() || rule.trunks.contains(trunk))
            && allows(&rule.called, &call.called)
            && allows(&rule.callers, &call.caller)
    };
    let fitting = entries.iter().filter_map(|entry| match &entry.scope {
        Scope::Rule(rule) if claimant(&entry.id) == claimant(trunk) && fits(rule) => {
            Some((entry, rule))
        }
        _ => None,
    });
    let mut rules: Vec<_> = fitting.collect();
    rules.sort_by_key(|(_, rule)| Reverse(rule.rank()));
    rules
}

fn allows(listed: &BTreeSet<PhoneNumber>, number: &PhoneNumber) -> bool {
    listed.is_empty() || listed.contains(number)
}

/// Whether two lists fit some value equally well. A list that names it beats an empty one.
fn tie<T: Ord>(one: &BTreeSet<T>, other: &BTreeSet<T>) -> bool {
    (one.is_empty() && other.is_empty()) || !one.is_disjoint(other)
}
