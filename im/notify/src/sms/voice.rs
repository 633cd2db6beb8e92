//! Voice messages: who may be called, how a code is spoken, and when it comes by a call. Pure.

use std::{net::IpAddr, ops::RangeInclusive, time::Duration};

use proto::{
    error::{ErrorCode, NodeError},
    time::LogTime,
};
use state_chat::sms::{
    Category, Charge, Kind, NewMessage,
    calls::{CallLimits, CodeCall, Standby},
    limits::Window,
};

use crate::sms::{
    config::{ConfigError, VoiceConfig, require},
    draft::Draft,
    number::PhoneNumber,
    numbering_plan::{self, Line},
    routing,
    setup::{DAY, HOUR, Setup, seconds, window},
};

/// The length of a parameter that is taken for a code. Shorter ones are minutes and the like.
const CODE_CHARS: RangeInclusive<usize> = 4..=12;

/// The checked `[sms.voice]`.
pub(crate) struct Rules {
    pub(crate) calls_on_request: bool,
    calls_on_failure: bool,
    call_after: Option<Duration>,
    calls_without_sms: bool,
    /// In E.164, with the plus.
    blocked_prefixes: Vec<String>,
    budget_percent: u8,
    number_windows: Vec<Window>,
    prefix_windows: Vec<Window>,
    address_windows: Vec<Window>,
}

impl Rules {
    pub(crate) fn new(config: &VoiceConfig) -> Result<Self, ConfigError> {
        let call_again_after = seconds(config.call_again_after_s);
        require(call_again_after <= DAY, "voice.call_again_after_s", "must be at most a day")?;
        require(config.call_after_s <= 3600, "voice.call_after_s", "must be at most 3600")?;
        require(config.budget_percent <= 100, "voice.budget_percent", "must be at most 100")?;

        Ok(Self {
            calls_on_request: config.call_on_request,
            calls_on_failure: config.call_on_failure,
            call_after: Some(seconds(config.call_after_s)).filter(|wait| !wait.is_zero()),
            calls_without_sms: config.call_without_sms,
            blocked_prefixes: config
                .blocked_prefixes
                .iter()
                .map(|it| prefix(it))
                .collect::<Result<_, _>>()?,
            budget_percent: config.budget_percent,
            number_windows: vec![
                Window { count: 1, span: call_again_after },
                window("voice.number_per_day", config.number_per_day, DAY)?,
            ],
            prefix_windows: vec![window("voice.prefix_per_hour", config.prefix_per_hour, HOUR)?],
            address_windows: vec![window("voice.address_per_day", config.address_per_day, DAY)?],
        })
    }

    /// Refuses the numbers whose owners may earn by a call. Unlike an SMS, a call also goes to no
    /// range that the plans do not know: toll fraud lives on unassigned numbers.
    pub(crate) fn check_callable(&self, number: &PhoneNumber) -> Result<(), NodeError> {
        let (e164, of_sms) = (number.e164_of_call(), number.e164());
        let covers = |prefix: &String| e164.starts_with(prefix) || of_sms.starts_with(prefix);
        let is_blocked = self.blocked_prefixes.iter().any(covers);

        let cause = match numbering_plan::line_of(&e164) {
            _ if is_blocked => "calls to this range of numbers are blocked",
            Line::Fixed | Line::MaybeMobile => return Ok(()),
            Line::Service => "only mobile and fixed-line numbers are called, and this is a service",
            Line::Unknown => "the number is in no known range, and is therefore not called",
        };
        Err(NodeError::new(ErrorCode::PhoneNumberInvalid, cause))
    }

    /// A call's charge. Calls end early in each budget, so that they never leave SMS without money.
    pub(crate) fn restrict(&self, charge: Charge) -> Charge {
        let share = |budget: u64| budget / 100 * u64::from(self.budget_percent);
        Charge {
            total_max: share(charge.total_max),
            country_max: charge.country_max.map(share),
            ..charge
        }
    }

    const fn keeps_standby(&self) -> bool {
        self.calls_on_request || self.calls_on_failure || self.call_after.is_some()
    }
}

fn prefix(written: &str) -> Result<String, ConfigError> {
    let prefix = written.replace([' ', '-'], "");
    let digits = prefix.strip_prefix('+').unwrap_or_default();
    let is_prefix = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());

    let problem = format!("has {written:?}, which is not + and the first digits of numbers");
    require(is_prefix, "voice.blocked_prefixes", problem)?;
    Ok(prefix)
}

/// A parameter of a code's template as it is spoken. A code gets a pause after each character, or
/// it would be read as one large number.
pub(crate) fn spoken(parameter: &str) -> String {
    let signs: Vec<char> = parameter.chars().filter(|c| !matches!(c, ' ' | '-')).collect();
    let is_code = CODE_CHARS.contains(&signs.len())
        && signs.iter().all(|c| c.is_ascii_digit() || c.is_ascii_alphabetic())
        && signs.iter().any(char::is_ascii_digit);
    if !is_code {
        return parameter.to_owned();
    }

    signs.iter().map(char::to_string).collect::<Vec<_>>().join(", ")
}

/// The ways in which a code can reach one number.
pub(crate) struct CodeRecipient<'a> {
    pub(crate) setup: &'a Setup,
    pub(crate) number: &'a PhoneNumber,
    /// The network that the request came from; `None` for a back end.
    pub(crate) network: Option<IpAddr>,
    pub(crate) now: LogTime,
}

/// A message, and what calls have to do with it if it is a code.
pub(crate) type Addressed = (NewMessage, Option<CodeCall>);

impl CodeRecipient<'_> {
    /// The code in a call.
    pub(crate) fn by_call(&self, call: &Draft) -> Result<Addressed, NodeError> {
        let message = call.address(self.setup, self.number, self.now)?;
        Ok((message, Some(CodeCall::Now(self.limits()))))
    }

    /// The code in an SMS, for which the call stands by if the number may be called.
    pub(crate) fn by_sms(&self, sms: &Draft, call: &Draft) -> Result<Addressed, NodeError> {
        let rules = &self.setup.voice;
        let message = sms.address(self.setup, self.number, self.now)?;

        let call = call.address(self.setup, self.number, self.now).ok();
        let standby = call.filter(|_| rules.keeps_standby()).map(|call| Standby {
            message: call,
            limits: self.limits(),
            follows_failure: rules.calls_on_failure,
            follows_after: rules.call_after,
        });
        Ok((message, standby.map(|standby| CodeCall::Standby(Box::new(standby)))))
    }

    /// The code in a call if the number can take only that, and otherwise as [`Self::by_sms`].
    pub(crate) fn by_best(&self, sms: &Draft, call: &Draft) -> Result<Addressed, NodeError> {
        if self.setup.voice.calls_without_sms
            && !self.takes_sms()
            && let Ok(called) = self.by_call(call)
        {
            return Ok(called);
        }
        self.by_sms(sms, call)
    }

    fn takes_sms(&self) -> bool {
        let category = Category::sms(Kind::Code);
        let routes = routing::order(&self.setup.routes, self.number.country(), category, |_| false);

        // The built-in carrier takes any number, and developers make theirs up.
        self.setup.is_dev()
            || !routes.is_empty() && numbering_plan::line_of(&self.number.e164()) != Line::Fixed
    }

    fn limits(&self) -> CallLimits {
        let Setup { keys, voice, .. } = self.setup;
        let address = self.network.map(|it| (keys.network(it), voice.address_windows.clone()));
        CallLimits {
            number: (keys.number(&self.number.canonical()), voice.number_windows.clone()),
            prefix: (keys.prefix(self.number), voice.prefix_windows.clone()),
            address: address.unwrap_or_default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use proto::{store::Memory, time::LogTime};
    use serde_json::{Value, json};
    use state_chat::sms::{Channel, calls::CodeCall};

    use super::{Addressed, CodeRecipient, spoken};
    use crate::sms::{
        country,
        draft::Draft,
        number::PhoneNumber,
        setup::{
            Setup,
            tests::{config, setup},
        },
    };

    const MOBILE: &str = "+4915112345678";
    const FIXED: &str = "+493012345678";
    const PREMIUM: &str = "+499001234567";

    /// A carrier of SMS to Germany and one of calls, with these keys of `[sms.voice]`.
    fn with_calls(voice: &Value) -> Setup {
        let carrier = |name, channel| {
            json!({ "name": name, "channel": channel, "protocol": "twilio", "url": "https://carrier.test",
                "username": "u", "password": "p", "sender": "+15005550006" })
        };
        setup(&json!({
            "carriers": [carrier("texts", "sms"), carrier("calls", "voice")],
            "routes": [{ "carrier": "texts", "countries": ["DE"] }, { "carrier": "calls", "price": 7 }],
            "daily_budget": 100,
            "budgets": [{ "country": "DE", "daily": 10 }],
            "voice": voice,
        }))
    }

    fn address(setup: &Setup, number: &str) -> Addressed {
        let draft = |channel| Draft::code(&Memory::default(), setup, channel, "012345", "");
        let number = &PhoneNumber::parse(number).unwrap();
        let recipient = CodeRecipient { setup, number, network: None, now: LogTime(0) };
        recipient.by_best(&draft(Channel::Sms), &draft(Channel::Voice)).unwrap()
    }

    fn way(setup: &Setup, number: &str) -> &'static str {
        match address(setup, number) {
            (message, Some(CodeCall::Now(_))) if message.category.is_call() => "call",
            (message, _) if message.category.is_call() => "call without limits",
            (_, Some(_)) => "sms, then call",
            (_, None) => "sms",
        }
    }

    #[test]
    fn only_what_looks_like_a_code_is_spelled() {
        assert_eq!(spoken("012345"), "0, 1, 2, 3, 4, 5");
        assert_eq!(spoken("A7-K9"), "A, 7, K, 9");
        for plain in ["10", "Alice", "12.50", "1234567890123"] {
            assert_eq!(spoken(plain), plain);
        }
    }

    #[test]
    fn mobile_and_fixed_lines_are_called_and_nothing_else() {
        let setup = with_calls(&json!({ "blocked_prefixes": ["+49 152"] }));
        let check = |number| setup.voice.check_callable(&PhoneNumber::parse(number).unwrap());
        for number in [MOBILE, FIXED, "+12025550143"] {
            assert!(check(number).is_ok(), "{number}");
        }

        for (number, cause) in [
            (PREMIUM, "a service"),
            ("+19002345678", "a service"),
            ("+18002345678", "a service"),
            ("+447012345678", "a service"),
            ("+491801234567", "a service"),
            ("+19995550143", "no known range"),
            ("+4915212345678", "blocked"),
        ] {
            assert!(check(number).unwrap_err().message.contains(cause), "{number}");
        }
    }

    #[test]
    fn a_code_takes_the_way_that_its_number_and_the_operator_allow() {
        let ways = |setup: &Setup| [MOBILE, FIXED, PREMIUM].map(|number| way(setup, number));
        assert_eq!(ways(&with_calls(&json!({}))), ["sms, then call", "call", "sms"]);
        assert_eq!(way(&with_calls(&json!({})), "+33612345678"), "call");
        assert_eq!(ways(&setup(&json!({}))), ["sms"; 3]);

        let never = json!({ "call_on_request": false, "call_on_failure": false, "call_after_s": 0, "call_without_sms": false });
        assert_eq!(ways(&with_calls(&never)), ["sms"; 3]);
    }

    #[test]
    fn a_call_speaks_digit_by_digit_and_leaves_a_part_of_each_budget() {
        let setup = with_calls(&json!({}));
        let (call, _) = address(&setup, FIXED);
        let content = setup.keys.open(&call.sealed).unwrap();
        assert_eq!(content.text, "Your verification code is 0, 1, 2, 3, 4, 5. Do not share it.");
        assert_eq!(content.language, "en-US");

        let charge = call.estimate;
        assert_eq!(
            (charge.cost, charge.total_max, charge.country_max),
            (7_000_000, 80_000_000, Some(8_000_000))
        );
        assert_eq!(address(&setup, MOBILE).0.estimate.total_max, 100_000_000);
    }

    #[test]
    fn an_argentine_number_is_called_as_it_is_dialled_and_gets_sms_as_a_mobile_phone() {
        let (fixed, mobile) = ("+541143215678", "+5491143215678");
        let (calls, texts) = (with_calls(&json!({})), setup(&json!({})));
        for (typed, called) in [
            (fixed, fixed),
            ("011 4321-5678", fixed),
            (mobile, mobile),
            ("011 15-4321-5678", mobile),
            ("11 4321-5678", mobile),
        ] {
            // A code goes to the spelling of the number's account.
            let number = PhoneNumber::parse_in(typed, country::by_name("AR")).unwrap().canonical();
            let to = |setup: &Setup, channel| {
                let draft = Draft::code(&Memory::default(), setup, channel, "012345", "");
                let message = draft.address(setup, &number, LogTime(0)).unwrap();
                setup.keys.open(&message.sealed).unwrap().to
            };
            assert_eq!(to(&calls, Channel::Voice), called, "{typed}");
            assert_eq!(to(&texts, Channel::Sms), mobile, "{typed}");
        }

        for prefix in ["+54 11", "+54 9 11"] {
            let blocking = with_calls(&json!({ "blocked_prefixes": [prefix] }));
            let queued = PhoneNumber::from_call(fixed).unwrap();
            assert!(blocking.voice.check_callable(&queued).is_err(), "{prefix}");
        }
    }

    #[test]
    fn an_invalid_key_is_named_with_its_cause() {
        for (voice, expected) in [
            (json!({ "blocked_prefixes": ["0900"] }), "sms.voice.blocked_prefixes has \"0900\""),
            (json!({ "budget_percent": 101 }), "sms.voice.budget_percent must be"),
            (json!({ "number_per_day": 0 }), "sms.voice.number_per_day must be"),
        ] {
            let error = config(&json!({ "voice": voice })).check().unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
