//! The order of carriers, and the choice among them for a message's next attempt.

use std::collections::BTreeSet;

use state_chat::sms::{Attempt, Category, Cause, Channel, Country, Fallback, Kind, Progress};

/// Traffic that a carrier takes.
#[derive(Clone, Debug)]
pub(crate) struct Route {
    pub(crate) carrier: String,
    /// That of its carrier.
    pub(crate) channel: Channel,
    /// `None` for all.
    pub(crate) countries: Option<BTreeSet<Country>>,
    /// Empty for all.
    pub(crate) kinds: Vec<Kind>,
    pub(crate) priority: i32,
    /// Of one part, in millionths.
    pub(crate) price: u64,
}

impl Route {
    fn takes(&self, country: Country, category: Category) -> bool {
        self.channel == category.channel
            && self.countries.as_ref().is_none_or(|countries| countries.contains(&country))
            && (self.kinds.is_empty() || self.kinds.contains(&category.kind))
    }
}

/// Each carrier's first matching route, the best first. A carrier's routes must be adjacent.
pub(crate) fn order(
    routes: &[Route],
    country: Country,
    category: Category,
    is_demoted: impl Fn(&str) -> bool,
) -> Vec<&Route> {
    let mut order: Vec<&Route> =
        routes.iter().filter(|route| route.takes(country, category)).collect();
    order.dedup_by(|later, first| later.carrier == first.carrier);
    order.sort_by_cached_key(|route| (is_demoted(&route.carrier), route.priority, route.price));
    order
}

/// The route for the next attempt: the first untried one, or else the one tried longest ago. A
/// carrier that has rejected the message is not asked again.
pub(crate) fn choose<'a>(
    order: &[&'a Route],
    attempts: &[Attempt],
) -> Option<(&'a Route, Fallback)> {
    let last_try = |route: &Route| attempts.iter().rfind(|it| it.carrier == route.carrier);
    let has_rejected = |attempt: &Attempt| attempt.progress == Progress::Failed(Cause::Rejected);
    let mut open: Vec<_> = order.iter().map(|route| (*route, last_try(route))).collect();
    open.retain(|(_, last)| !last.is_some_and(has_rejected));
    open.sort_by_key(|(_, last)| last.map(|attempt| attempt.number));
    let fallback = match open.get(1) {
        None => Fallback::None,
        Some((_, Some(_))) => Fallback::Tried,
        Some((_, None)) => Fallback::Untried,
    };
    open.first().map(|(route, _)| (*route, fallback))
}

#[cfg(test)]
mod tests {
    use proto::time::LogTime;
    use serde_json::json;
    use state_chat::sms::{Attempt, Category, Cause, Country, Fallback, Kind, Progress};

    use super::{choose, order};
    use crate::sms::setup::tests::setup;

    fn failed(number: u32, carrier: &str, cause: Cause) -> Attempt {
        Attempt {
            number,
            carrier: carrier.into(),
            epoch: 1,
            claimed_at: LogTime(0),
            updated_at: LogTime(0),
            progress: Progress::Failed(cause),
            error: String::new(),
            billed_parts: 1,
            cost: 0,
            parts: Vec::new(),
            has_receipts: true,
            fallback: Fallback::None,
            resend_at: None,
        }
    }

    #[test]
    fn carriers_are_ordered_by_demotion_priority_and_price_for_country_and_kind() {
        let setup = setup(&json!({ "routes": [
            { "carrier": "b", "countries": ["de"], "price": 0.05 },
            { "carrier": "a", "kinds": ["code"], "price": 0.09, "priority": -1 },
            { "carrier": "a", "countries": ["DE", "US"], "price": 0.07 },
        ] }));
        let names = |country: &[u8; 2], kind, demoted: &str| {
            let order = order(&setup.routes, Country(*country), Category::sms(kind), |name| {
                name == demoted
            });
            order.iter().map(|it| format!("{} {}", it.carrier, it.price)).collect::<Vec<_>>()
        };
        assert_eq!(names(b"DE", Kind::Notice, ""), ["b 50000", "a 70000"]);
        assert_eq!(names(b"DE", Kind::Code, ""), ["a 90000", "b 50000"]);
        assert_eq!(names(b"DE", Kind::Code, "a"), ["b 50000", "a 90000"]);
        assert_eq!(names(b"US", Kind::Marketing, "a"), ["a 70000"]);
        assert!(names(b"FR", Kind::Notice, "").is_empty());
    }

    #[test]
    fn carriers_take_turns_until_each_has_rejected_the_message() {
        let setup = setup(&json!({}));
        let order = order(&setup.routes, Country(*b"DE"), Category::sms(Kind::Notice), |_| false);
        let mut attempts = Vec::new();
        for (carrier, fallback, cause) in [
            ("a", Fallback::Untried, Cause::Unreachable),
            ("b", Fallback::Tried, Cause::Unreachable),
            ("a", Fallback::Tried, Cause::Rejected),
            ("b", Fallback::None, Cause::Rejected),
        ] {
            let (route, others) = choose(&order, &attempts).unwrap();
            assert_eq!((route.carrier.as_str(), others), (carrier, fallback));
            attempts.push(failed(attempts.len().try_into().unwrap(), carrier, cause));
        }
        assert!(choose(&order, &attempts).is_none());
    }
}
