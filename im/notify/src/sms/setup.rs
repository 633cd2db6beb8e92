//! The checked configuration.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use state_chat::sms::{
    Channel, Charge, Country,
    limits::{WINDOW_COUNT_MAX, Window},
};

use crate::{
    carriers::{Carrier, CarrierConfig},
    sms::{
        config::{CodesConfig, Config, ConfigError, RouteConfig, require},
        country,
        hours::Hours,
        keys::Keys,
        routing::Route,
        voice,
    },
};

/// The name of the built-in carrier of `--dev`, which sends nothing.
pub(crate) const DEV_CARRIER: &str = "dev";
const DEV_SECRET: &str = "the SMS secret of a node that runs with --dev";
const SECRET_BYTES_MIN: usize = 32;
const CARRIERS_MAX: usize = 32;
pub(crate) const HOUR: Duration = Duration::from_hours(1);
pub(crate) const DAY: Duration = Duration::from_hours(24);

/// What SMS runs with. Money is in millionths.
pub(crate) struct Setup {
    pub(crate) keys: Keys,
    /// None with the built-in carrier.
    pub(crate) carriers: Vec<Carrier>,
    /// In the order of the carriers, and for each in the order in which they were written.
    pub(crate) routes: Vec<Route>,
    /// `None` for all.
    pub(crate) countries: Option<BTreeSet<Country>>,
    pub(crate) home: Option<Country>,
    pub(crate) daily_budget: u64,
    pub(crate) budgets: BTreeMap<Country, u64>,
    pub(crate) repeat_after: Duration,
    /// In lower case.
    pub(crate) forbidden_words: Vec<String>,
    pub(crate) marketing_hours: Hours,
    pub(crate) last_resort_after: Option<Duration>,
    pub(crate) codes: Codes,
    pub(crate) voice: voice::Rules,
}

/// The rules of verification codes.
pub(crate) struct Codes {
    pub(crate) is_enabled: bool,
    pub(crate) host: String,
    pub(crate) valid_for: Duration,
    pub(crate) fallback_after: Duration,
    pub(crate) resend_after: Duration,
    pub(crate) number_windows: Vec<Window>,
    pub(crate) address_windows: Vec<Window>,
    pub(crate) prefix_windows: Vec<Window>,
}

impl Setup {
    /// `None` if there is no carrier, not even the built-in one.
    pub(crate) fn new(config: &Config, is_dev: bool) -> Result<Option<Self>, ConfigError> {
        let home = Some(config.default_country.as_str()).filter(|name| !name.is_empty());
        let words = config.forbidden_words.iter().map(|word| word.trim().to_lowercase());
        let hours = Hours::new(config.marketing_hours).ok_or_else(|| ConfigError::Key {
            key: "marketing_hours",
            problem: "must be two ascending hours from 0 to 24, such as [9, 20]".into(),
        })?;
        let setup = Self {
            keys: keys(config, is_dev)?,
            carriers: carriers(config)?,
            routes: routes(config)?,
            countries: enabled_countries(config)?,
            home: home.map(|name| named_country("default_country", name)).transpose()?,
            daily_budget: millionths("daily_budget", config.daily_budget)?,
            budgets: budgets(config)?,
            repeat_after: seconds(config.repeat_after_s),
            forbidden_words: words.filter(|word| !word.is_empty()).collect(),
            marketing_hours: hours,
            last_resort_after: Some(seconds(config.last_resort_after_s)).filter(|it| !it.is_zero()),
            codes: Codes::new(&config.codes)?,
            voice: voice::Rules::new(&config.voice)?,
        };
        Ok((is_dev || !setup.is_dev()).then_some(setup))
    }

    /// Whether the built-in carrier takes everything.
    pub(crate) const fn is_dev(&self) -> bool {
        self.carriers.is_empty()
    }

    /// Whether any carrier makes calls.
    pub(crate) fn can_call(&self) -> bool {
        self.routes.iter().any(|route| route.channel == Channel::Voice)
    }

    pub(crate) fn carrier(&self, name: &str) -> Option<&Carrier> {
        self.carriers.iter().find(|carrier| carrier.name() == name)
    }

    /// The parts that a route's carrier bills for a text, and their cost.
    pub(crate) fn price(&self, route: &Route, country: Country, text: &str) -> (u8, Charge) {
        let parts = match self.carrier(&route.carrier) {
            Some(carrier) => carrier.count_parts(text),
            None if route.channel == Channel::Voice => 1,
            None => crate::carriers::count_parts(text),
        };
        let parts = u8::try_from(parts).unwrap_or(u8::MAX);
        let (total_max, country_max) = (self.daily_budget, self.budgets.get(&country).copied());
        let charge =
            Charge { cost: route.price.saturating_mul(parts.into()), total_max, country_max };
        match route.channel {
            Channel::Sms => (parts, charge),
            Channel::Voice => (parts, self.voice.restrict(charge)),
        }
    }
}

impl Codes {
    fn new(config: &CodesConfig) -> Result<Self, ConfigError> {
        let time = |key, count: u32| {
            require((1..=3600).contains(&count), key, "must be from 1 to 3600")
                .map(|()| seconds(count))
        };
        let is_host = config.host.chars().all(|c| c.is_alphanumeric() || matches!(c, '.' | '-'));
        require(is_host, "codes.host", "must be a host name without scheme, port or path")?;
        let resend_after = seconds(config.resend_after_s);
        require(resend_after <= DAY, "codes.resend_after_s", "must be at most a day")?;
        Ok(Self {
            is_enabled: config.enabled,
            host: config.host.to_lowercase(),
            valid_for: time("codes.valid_s", config.valid_s)?,
            fallback_after: time("codes.fallback_after_s", config.fallback_after_s)?,
            resend_after,
            number_windows: vec![
                Window { count: 1, span: resend_after },
                window("codes.number_per_hour", config.number_per_hour, HOUR)?,
                window("codes.number_per_day", config.number_per_day, DAY)?,
            ],
            address_windows: vec![
                window("codes.address_per_10_minutes", config.address_per_10_minutes, HOUR / 6)?,
                window("codes.address_per_day", config.address_per_day, DAY)?,
            ],
            prefix_windows: vec![window("codes.prefix_per_hour", config.prefix_per_hour, HOUR)?],
        })
    }
}

pub(crate) fn window(key: &'static str, count: u32, span: Duration) -> Result<Window, ConfigError> {
    let problem = format!("must be from 1 to {WINDOW_COUNT_MAX}");
    require((1..=WINDOW_COUNT_MAX).contains(&count), key, problem)?;
    Ok(Window { count, span })
}

pub(crate) const fn channel_of(carrier: &CarrierConfig) -> Channel {
    match carrier.channel {
        crate::carriers::Channel::Sms => Channel::Sms,
        crate::carriers::Channel::Voice => Channel::Voice,
    }
}

fn keys(config: &Config, is_dev: bool) -> Result<Keys, ConfigError> {
    if !is_dev {
        config.require_secret()?;
    }
    let secret = Some(config.secret.0.as_str()).filter(|it| !it.is_empty()).unwrap_or(DEV_SECRET);
    let problem = format!("must have at least {SECRET_BYTES_MIN} characters");
    require(secret.len() >= SECRET_BYTES_MIN, "secret", problem)?;
    Ok(Keys::new(secret))
}

fn carriers(config: &Config) -> Result<Vec<Carrier>, ConfigError> {
    require(config.carriers.len() <= CARRIERS_MAX, "carriers", format!("are over {CARRIERS_MAX}"))?;
    let carriers = config.carriers.iter().map(Carrier::new).collect::<Result<Vec<_>, _>>()?;
    let mut names = BTreeSet::new();
    for name in carriers.iter().map(Carrier::name) {
        require(names.insert(name), "carriers", format!("has the name {name:?} twice"))?;
    }
    Ok(carriers)
}

fn routes(config: &Config) -> Result<Vec<Route>, ConfigError> {
    let mut carriers: Vec<_> =
        config.carriers.iter().map(|it| (it.name.as_str(), channel_of(it))).collect();
    for RouteConfig { carrier, .. } in &config.routes {
        let problem = format!("is {carrier:?}, which is not in sms.carriers");
        require(
            carriers.iter().any(|(name, _)| *name == carrier.as_str()),
            "routes.carrier",
            problem,
        )?;
    }
    if carriers.is_empty() {
        carriers.extend([(DEV_CARRIER, Channel::Sms), (DEV_CARRIER, Channel::Voice)]);
    }
    let mut routes = Vec::new();
    for (name, channel) in carriers {
        let default = RouteConfig { carrier: name.to_owned(), ..RouteConfig::default() };
        let own: Vec<_> = config.routes.iter().filter(|route| route.carrier == name).collect();
        for written in if own.is_empty() { vec![&default] } else { own } {
            routes.push(route(written, channel)?);
        }
    }
    Ok(routes)
}

fn route(config: &RouteConfig, channel: Channel) -> Result<Route, ConfigError> {
    Ok(Route {
        carrier: config.carrier.clone(),
        channel,
        countries: country_set("routes.countries", &config.countries)?,
        kinds: config.kinds.clone(),
        priority: config.priority,
        price: millionths("routes.price", config.price)?,
    })
}

fn enabled_countries(config: &Config) -> Result<Option<BTreeSet<Country>>, ConfigError> {
    let problem = "is empty: list the countries that may be sent to, such as [\"DE\", \"US\"]";
    require(config.carriers.is_empty() || !config.countries.is_empty(), "countries", problem)?;
    country_set("countries", &config.countries)
}

/// `None` for an empty list or `*`.
fn country_set(
    key: &'static str,
    names: &[String],
) -> Result<Option<BTreeSet<Country>>, ConfigError> {
    let named = names.iter().filter(|name| *name != "*");
    let set = named.map(|name| named_country(key, name)).collect::<Result<_, ConfigError>>()?;
    Ok((!names.is_empty() && !names.iter().any(|name| name == "*")).then_some(set))
}

fn budgets(config: &Config) -> Result<BTreeMap<Country, u64>, ConfigError> {
    let mut budgets = BTreeMap::new();
    for budget in &config.budgets {
        let country = named_country("budgets.country", &budget.country)?;
        let earlier = budgets.insert(country, millionths("budgets.daily", budget.daily)?);
        require(earlier.is_none(), "budgets", format!("has {country} twice"))?;
    }
    Ok(budgets)
}

fn named_country(key: &'static str, name: &str) -> Result<Country, ConfigError> {
    let hint = if name.eq_ignore_ascii_case("UK") { "GB" } else { "DE" };
    let problem = || format!("has {name:?}, which is no ISO 3166 country code such as {hint}");
    country::by_name(name).ok_or_else(|| ConfigError::Key { key, problem: problem() })
}

#[expect(clippy::cast_possible_truncation, reason = "the range is checked")]
fn millionths(key: &'static str, amount: f64) -> Result<u64, ConfigError> {
    require((0.0..=1e12).contains(&amount), key, "must be from 0 to 10^12")?;
    Ok((amount * 1e6).round() as u64)
}

pub(crate) fn seconds(count: u32) -> Duration {
    Duration::from_secs(count.into())
}

#[cfg(test)]
pub(crate) mod tests {
    use serde_json::{Value, json};

    use super::Setup;
    use crate::sms::config::Config;

    /// Two carriers, `a` and `b`, for all countries, with these keys besides.
    pub(crate) fn config(keys: &Value) -> Config {
        let carrier = |name| json!({ "name": name, "protocol": "smpp", "url": "smpp://127.0.0.1:1", "username": "u", "password": "p", "sender": "Stoa" });
        let mut all = json!({ "countries": ["*"], "carriers": [carrier("a"), carrier("b")] });
        all.as_object_mut().unwrap().extend(keys.as_object().unwrap().clone());
        serde_json::from_value(all).unwrap()
    }

    pub(crate) fn setup(keys: &Value) -> Setup {
        Setup::new(&config(keys), true).unwrap().unwrap()
    }

    #[test]
    fn only_dev_mode_has_a_built_in_carrier_and_secret() {
        assert!(Setup::new(&Config::default(), false).unwrap().is_none());
        assert!(Setup::new(&Config::default(), true).unwrap().unwrap().is_dev());
        let error = Setup::new(&config(&json!({})), false).err().unwrap();
        assert!(error.to_string().starts_with("sms.secret is missing"));
    }

    #[test]
    fn an_invalid_key_is_named_with_its_cause() {
        for (keys, expected) in [
            (json!({ "secret": "short" }), "sms.secret must have at least 32"),
            (json!({ "countries": [] }), "sms.countries is empty"),
            (json!({ "countries": ["*", "uk"] }), "no ISO 3166 country code such as GB"),
            (json!({ "daily_budget": -1 }), "sms.daily_budget must be from 0"),
            (json!({ "marketing_hours": [20, 9] }), "sms.marketing_hours must be"),
            (json!({ "routes": [{ "carrier": "c" }] }), "\"c\", which is not in sms.carriers"),
            (json!({ "codes": { "host": "https://a.example" } }), "sms.codes.host must be"),
            (json!({ "codes": { "prefix_per_hour": 0 } }), "sms.codes.prefix_per_hour must be"),
        ] {
            let error = config(&keys).check().unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn the_secret_is_not_shown() {
        assert!(!format!("{:?}", config(&json!({ "secret": "hush" }))).contains("hush"));
    }
}
