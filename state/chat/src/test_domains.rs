//! Registries for this crate's unit tests, which are a second build of it. Its domains cannot read
//! the changes of the build that `state-registry` links, so these registries have their own.

use state_machine::{Registration, Registry, jobs::Jobs};

use crate::{callbacks::Callbacks, domain::Chat, files::Files};

/// Chat with the domains of callbacks and files, and the one that they call.
pub(crate) const TEST_DOMAINS: Registry = &[
    Registration::of::<Chat>(),
    Registration::of::<Jobs>(),
    Registration::of::<Callbacks>(),
    Registration::of::<Files>(),
];

/// All domains, in the order of the program.
pub(crate) static DOMAINS: Registry = &{
    let mut all = [OWN[0]; state_registry::DOMAINS.len()];
    let mut index = 0;
    while index < all.len() {
        all[index] = own_or(state_registry::DOMAINS[index]);
        index += 1;
    }
    all
};

const OWN: Registry = &[
    Registration::of::<Chat>(),
    Registration::of::<Callbacks>(),
    Registration::of::<Files>(),
    Registration::of::<crate::push::Push>(),
    Registration::of::<crate::sms::Sms>(),
    Registration::of::<crate::chat_invitations::ChatInvitations>(),
    Registration::of::<crate::reports::Reports>(),
    Registration::of::<crate::gifts::Gifts>(),
    Registration::of::<crate::envelopes::Envelopes>(),
    Registration::of::<crate::exports::Exports>(),
    Registration::of::<crate::erasures::Erasures>(),
    Registration::of::<crate::chat_moderation::ChatModeration>(),
    Registration::of::<crate::oidc_bindings::OidcBindings>(),
    Registration::of::<crate::rosters::Rosters>(),
];

/// This build's domain with the tag of `linked`, if it has one.
const fn own_or(linked: Registration) -> Registration {
    let mut rest = OWN;
    while let [own, others @ ..] = rest {
        if own.tag == linked.tag {
            return *own;
        }
        rest = others;
    }
    linked
}
