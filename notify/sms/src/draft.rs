//! Texts that are ready but for their recipient, and the messages made of them.

use std::{collections::BTreeMap, time::Duration};

use proto::{
    error::{ErrorCode, NodeError},
    store::View,
    time::LogTime,
};
use state_machine::sms::{
    Digest, Kind, NewMessage,
    catalog::{self, Catalog, Entry},
};

use crate::{keys::Content, language, number::PhoneNumber, routing, setup::Setup, text};

/// The signature of messages that name none.
const DEFAULT_SIGNATURE: &str = "default";
/// The template of codes; `code-de` and the like are its translations.
pub(crate) const CODE_TEMPLATE: &str = "code";
/// The template of the push of last resort.
pub(crate) const LAST_RESORT_TEMPLATE: &str = "last-resort";
/// How long a notice or marketing may wait for a carrier.
const VALID_FOR: Duration = Duration::from_hours(48);
/// The same for a test of one carrier, which nobody awaits for long.
const TEST_VALID_FOR: Duration = Duration::from_hours(1);

/// What is the same for all recipients of a request.
pub(crate) struct Draft {
    kind: Kind,
    body: String,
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
    pub(crate) const fn plain(kind: Kind, body: String) -> Self {
        Self {
            kind,
            body,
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
        let body = text::render(&template.spec.text, &parameters)?;
        let plain = Self::plain(template.spec.kind.unwrap_or(Kind::Notice), body);
        Ok(Self { parameters, template: Some(template), signature, ..plain })
    }

    /// A verification code, in the language if there is a template for it.
    pub(crate) fn code(rows: &dyn View, setup: &Setup, code: &str, language: &str) -> Self {
        let minutes = setup.codes.valid_for.as_secs().div_ceil(60).to_string();
        let text = format!("{code} is your verification code. Do not share it.");
        let parameters = [code.to_owned(), minutes];
        let translations = code_translations(rows, language);
        let ids: Vec<&str> =
            translations.iter().map(String::as_str).chain([CODE_TEMPLATE]).collect();
        let mut draft = Self::own(rows, &ids, &parameters, Self::plain(Kind::Code, text));
        if !setup.codes.host.is_empty() {
            draft.body = format!("{}\n\n@{} #{code}", draft.body, setup.codes.host);
        }
        draft
    }

    /// The push of last resort. It names neither sender nor text.
    pub(crate) fn last_resort(rows: &dyn View) -> Self {
        let built_in = Self::plain(Kind::Notice, "You have unread messages.".to_owned());
        Self::own(rows, &[LAST_RESORT_TEMPLATE], &[], built_in)
    }

    /// The first approved of some templates with as many parameters as it takes, or else Stoa's
    /// text.
    fn own(rows: &dyn View, ids: &[&str], parameters: &[String], built_in: Self) -> Self {
        let of_template = |id: &&str| {
            let count =
                text::count_variables(&catalog::get(rows, Catalog::Templates, id)?.spec.text);
            Self::of_template(rows, id, "", parameters.get(..count.ok()?)?.to_vec()).ok()
        };
        ids.iter().find_map(of_template).unwrap_or_else(|| Self {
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
        let (kind, country) = (self.kind, to.country());
        if setup.countries.as_ref().is_some_and(|enabled| !enabled.contains(&country)) {
            let message = format!("SMS to {country} is not enabled");
            return Err(NodeError::new(ErrorCode::SmsCountryClosed, message));
        }
        let content = self.content(to);
        text::check(&content.text, &setup.forbidden_words)?;
        let mut order = routing::order(&setup.routes, country, kind, |_| false).into_iter();
        let route = order.find(|it| self.carrier.as_ref().is_none_or(|only| *only == it.carrier));
        let route = route.ok_or_else(|| {
            let message = format!("no carrier has a route for this kind of message to {country}");
            NodeError::new(ErrorCode::SmsNotConfigured, message)
        })?;
        let opening = || setup.marketing_hours.next_opening(country, self.send_at.unwrap_or(now));
        let id = |entry: &Option<Entry>| entry.as_ref().map(|it| it.id.clone()).unwrap_or_default();
        Ok(NewMessage {
            kind,
            to: setup.keys.recipient(to),
            sealed: setup.keys.seal(&content)?,
            content: self.digest(setup, &content),
            template: id(&self.template),
            signature: id(&self.signature),
            reference: self.reference.clone(),
            carrier: self.carrier.clone(),
            send_at: if kind == Kind::Marketing { Some(opening()) } else { self.send_at },
            valid_for: self.valid_for(setup),
            estimate: setup.price(route, country, &content.text).1,
        })
    }

    const fn valid_for(&self, setup: &Setup) -> Duration {
        match self.kind {
            Kind::Code => setup.codes.valid_for,
            Kind::Notice | Kind::Marketing if self.carrier.is_some() => TEST_VALID_FOR,
            Kind::Notice | Kind::Marketing => VALID_FOR,
        }
    }

    fn content(&self, to: &PhoneNumber) -> Content {
        let signature = self.signature.as_ref().map_or("", |entry| &entry.spec.text);
        let template = self.template.as_ref();
        Content {
            to: to.e164(),
            text: text::sign(signature, &self.body, to.country()),
            signature: signature.to_owned(),
            parameters: self.parameters.clone(),
            carrier_ids: template.map_or_else(BTreeMap::new, |it| it.spec.carrier_ids.clone()),
        }
    }

    /// The same text at another time, or as a test of another carrier, is no repetition.
    fn digest(&self, setup: &Setup, content: &Content) -> Digest {
        let at = self.send_at.unwrap_or_default().0.to_be_bytes();
        let carrier = self.carrier.as_deref().unwrap_or_default().as_bytes();
        setup
            .keys
            .digest("sms text", &[content.to.as_bytes(), content.text.as_bytes(), &at, carrier])
    }
}

/// The ids of the code templates that suit a language, the best first. Ids keep the case and the
/// separators that they were stored with.
fn code_translations(rows: &dyn View, tag: &str) -> Vec<String> {
    let tags = language::fallbacks(tag);
    let ranked = |entry: Entry| {
        let own = entry.id.strip_prefix(CODE_TEMPLATE)?.strip_prefix('-')?;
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
