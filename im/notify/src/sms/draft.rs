//! Texts that are ready but for their recipient, and the messages made of them.

use std::{collections::BTreeMap, time::Duration};

use proto::{
    error::{ErrorCode, NodeError},
    store::View,
    time::LogTime,
};
use state_chat::sms::{
    Category, Channel, Digest, Kind, NewMessage, catalog,
    catalog::{Catalog, Entry},
};

use crate::sms::{
    keys::Content, language, number::PhoneNumber, routing, setup::Setup, text, voice,
};

/// The signature of messages that name none.
const DEFAULT_SIGNATURE: &str = "default";
/// The template of codes; `code-de` and the like are its translations.
pub(crate) const CODE_TEMPLATE: &str = "code";
/// The same for codes that are read out.
pub(crate) const VOICE_CODE_TEMPLATE: &str = "voice-code";
/// The template of the push of last resort.
pub(crate) const LAST_RESORT_TEMPLATE: &str = "last-resort";
/// How long a notice or marketing may wait for a carrier.
const VALID_FOR: Duration = Duration::from_hours(48);
/// The same for a test of one carrier, which nobody awaits for long, and for a notice in a call,
/// which must not ring at any hour of the next two days.
const BRIEFLY_VALID_FOR: Duration = Duration::from_hours(1);

/// What is the same for all recipients of a request.
pub(crate) struct Draft {
    pub(crate) category: Category,
    body: String,
    /// What a call speaks; empty for an SMS.
    pub(crate) language: String,
    parameters: Vec<String>,
    template: Option<Entry>,
    signature: Option<Entry>,
    pub(crate) reference: String,
    /// The only carrier to try.
    pub(crate) carrier: Option<String>,
    pub(crate) send_at: Option<LogTime>,
}

impl Draft {
    /// A text without template or signature.
    pub(crate) fn plain(category: Category, body: String) -> Self {
        let language = if category.is_call() { language::DEFAULT } else { "" };
        Self {
            category,
            body,
            language: language.to_owned(),
            parameters: Vec::new(),
            template: None,
            signature: None,
            reference: String::new(),
            carrier: None,
            send_at: None,
        }
    }

    /// An approved template with its parameters, under an approved signature or the default one.
    pub(crate) fn of_template(
        rows: &dyn View,
        template: &str,
        signature: &str,
        parameters: Vec<String>,
    ) -> Result<Self, NodeError> {
        let template = catalog::approved(rows, Catalog::Templates, template)?;
        let signature = match signature {
            "" => default_signature(rows),
            id => Some(catalog::approved(rows, Catalog::Signatures, id)?),
        };

        let category = template.spec.usage.category().unwrap_or(Category::sms(Kind::Notice));
        let mut body = text::render(&template.spec.text, &parameters)?;
        if category == Category::voice(Kind::Code) {
            let spoken: Vec<String> = parameters.iter().map(|it| voice::spoken(it)).collect();
            body = text::render(&template.spec.text, &spoken)?;
        }

        let language = template.spec.usage.language().to_owned();
        let plain = Self::plain(category, body);
        Ok(Self { language, parameters, template: Some(template), signature, ..plain })
    }

    /// A verification code, in the language if there is a template for it.
    pub(crate) fn code(
        rows: &dyn View,
        setup: &Setup,
        channel: Channel,
        code: &str,
        language: &str,
    ) -> Self {
        let minutes = setup.codes.valid_for.as_secs().div_ceil(60).to_string();
        let parameters = [code.to_owned(), minutes];
        let (template, text) = match channel {
            Channel::Sms => {
                (CODE_TEMPLATE, format!("{code} is your verification code. Do not share it."))
            }
            Channel::Voice => {
                let code = voice::spoken(code);
                (VOICE_CODE_TEMPLATE, format!("Your verification code is {code}. Do not share it."))
            }
        };

        let translations = translations(rows, template, language);
        let ids: Vec<&str> = translations.iter().map(String::as_str).chain([template]).collect();
        let built_in = Self::plain(Category { kind: Kind::Code, channel }, text);
        let mut draft = Self::own(rows, &ids, &parameters, built_in);
        if channel == Channel::Sms && !setup.codes.host.is_empty() {
            draft.body = format!("{}\n\n@{} #{code}", draft.body, setup.codes.host);
        }
        draft
    }

    /// The push of last resort. It names neither sender nor text.
    pub(crate) fn last_resort(rows: &dyn View) -> Self {
        let built_in =
            Self::plain(Category::sms(Kind::Notice), "You have unread messages.".to_owned());
        Self::own(rows, &[LAST_RESORT_TEMPLATE], &[], built_in)
    }

    /// The first approved of some templates with as many parameters as it takes, or else Stoa's
    /// text. A template of the other channel is passed over.
    fn own(rows: &dyn View, ids: &[&str], parameters: &[String], built_in: Self) -> Self {
        let of_template = |id: &&str| {
            let count =
                text::count_variables(&catalog::get(rows, Catalog::Templates, id)?.spec.text);
            Self::of_template(rows, id, "", parameters.get(..count.ok()?)?.to_vec()).ok()
        };
        let channel = built_in.category.channel;
        let own = ids.iter().filter_map(of_template).find(|it| it.category.channel == channel);
        own.unwrap_or_else(|| Self {
            signature: default_signature(rows),
            parameters: parameters.to_vec(),
            ..built_in
        })
    }

    /// The message for one number.
    pub(crate) fn address(
        &self,
        setup: &Setup,
        to: &PhoneNumber,
        now: LogTime,
    ) -> Result<NewMessage, NodeError> {
        let category = self.category;
        let country = to.country();
        if setup.countries.as_ref().is_some_and(|enabled| !enabled.contains(&country)) {
            let message = if category.is_call() {
                format!("calls to {country} are not enabled")
            } else {
                format!("SMS to {country} is not enabled")
            };
            return Err(NodeError::new(ErrorCode::SmsCountryClosed, message));
        }
        let content = self.content(to);
        text::check(&content.text, &setup.forbidden_words)?;
        let mut order = routing::order(&setup.routes, country, category, |_| false).into_iter();
        let route = order.find(|it| self.carrier.as_ref().is_none_or(|only| *only == it.carrier));
        let route = route.ok_or_else(|| {
            let what = if category.is_call() { "call" } else { "message" };
            let message = format!("no carrier has a route for this kind of {what} to {country}");
            NodeError::new(ErrorCode::SmsNotConfigured, message)
        })?;
        if category.is_call() {
            setup.voice.check_callable(to)?;
        }

        let opening = || setup.marketing_hours.next_opening(country, self.send_at.unwrap_or(now));
        let id = |entry: &Option<Entry>| entry.as_ref().map(|it| it.id.clone()).unwrap_or_default();
        Ok(NewMessage {
            category,
            to: setup.keys.recipient(to),
            sealed: setup.keys.seal(&content)?,
            content: self.digest(setup, &content),
            template: id(&self.template),
            signature: id(&self.signature),
            reference: self.reference.clone(),
            carrier: self.carrier.clone(),
            send_at: if category.kind == Kind::Marketing { Some(opening()) } else { self.send_at },
            valid_for: self.valid_for(setup),
            estimate: setup.price(route, country, &content.text).1,
        })
    }

    const fn valid_for(&self, setup: &Setup) -> Duration {
        match self.category.kind {
            Kind::Code => setup.codes.valid_for,
            Kind::Notice | Kind::Marketing if self.carrier.is_some() => BRIEFLY_VALID_FOR,
            Kind::Notice if self.category.is_call() => BRIEFLY_VALID_FOR,
            Kind::Notice | Kind::Marketing => VALID_FOR,
        }
    }

    fn content(&self, to: &PhoneNumber) -> Content {
        let signature = self.signature.as_ref().map_or("", |entry| &entry.spec.text);
        let template = self.template.as_ref();
        let text = match self.category.channel {
            Channel::Voice if !signature.is_empty() => format!("{signature}. {}", self.body),
            Channel::Voice | Channel::Sms => text::sign(signature, &self.body, to.country()),
        };
        Content {
            to: if self.category.is_call() { to.e164_of_call() } else { to.e164() },
            text,
            language: self.language.clone(),
            signature: signature.to_owned(),
            parameters: self.parameters.clone(),
            carrier_ids: template.map_or_else(BTreeMap::new, |it| it.spec.carrier_ids.clone()),
        }
    }

    /// The same text at another time, in a call, or as a test of another carrier, is no repetition.
    fn digest(&self, setup: &Setup, content: &Content) -> Digest {
        let at = self.send_at.unwrap_or_default().0.to_be_bytes();
        let carrier = self.carrier.as_deref().unwrap_or_default().as_bytes();
        let purpose = if self.category.is_call() { "voice text" } else { "sms text" };
        setup.keys.digest(purpose, &[content.to.as_bytes(), content.text.as_bytes(), &at, carrier])
    }
}

/// The ids of a template's translations that suit a language, the best first. Ids keep the case and
/// the separators that they were stored with.
fn translations(rows: &dyn View, template: &str, tag: &str) -> Vec<String> {
    let tags = language::fallbacks(tag);
    let ranked = |entry: Entry| {
        let own = entry.id.strip_prefix(template)?.strip_prefix('-')?;
        let own = own.to_lowercase().replace('_', "-");
        Some((tags.iter().position(|tag| *tag == own)?, entry.id))
    };
    let templates = catalog::list(rows, Catalog::Templates);
    let mut ids: Vec<_> = templates.into_iter().filter_map(ranked).collect();
    // Of two spellings of one tag, that in lower case comes first.
    ids.sort_by_key(|(rank, id)| (*rank, id.contains(|c: char| c == '_' || c.is_uppercase())));
    ids.into_iter().map(|(_, id)| id).collect()
}

fn default_signature(rows: &dyn View) -> Option<Entry> {
    catalog::approved(rows, Catalog::Signatures, DEFAULT_SIGNATURE).ok()
}
