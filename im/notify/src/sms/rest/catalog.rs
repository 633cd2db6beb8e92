//! Signatures and templates. They can be prepared before any carrier is configured.

use std::collections::BTreeMap;

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::wire::pb;
use im_server::rest::ChatCaller;
use platform_http::protojson::ProtoJson;
use proto::error::{ErrorCode, NodeError};
use serde::{Deserialize, Serialize};
use state_chat::sms::{
    Category, Channel, Kind, SmsCommand,
    catalog::{self, Catalog, Edit, Entry, Review, Spec, Usage},
};

use super::{Answer, check_length, name, named, read_channel, read_language, write_channel};
use crate::sms::{
    Sms,
    draft::{CODE_TEMPLATE, LAST_RESORT_TEMPLATE, VOICE_CODE_TEMPLATE},
    text,
};

const ID_BYTES_MAX: usize = 64;
const REASON_BYTES_MAX: usize = 512;
const CARRIER_IDS_MAX: usize = 32;

pub(super) fn endpoints() -> Endpoints<Sms> {
    routes::<pb::SmsSignature>().merge(routes::<pb::SmsTemplate>())
}

type PutRequest<L> = ApiRequest<ChatCaller, ProtoJson<<L as Listed>::Put>>;

/// The body that shows an entry of one catalog.
trait Listed: pb::Json + Send + Sized + 'static {
    const CATALOG: Catalog;
    /// Of all entries, of one, and of its review.
    const PATHS: [&'static str; 3];
    type List: pb::Json + Send + 'static;
    /// What is put.
    type Put: pb::Json + 'static;

    /// What the request leaves out stays as in `present`.
    fn read(id: &str, request: &PutRequest<Self>, present: Option<Entry>) -> Result<Edit, Error>;
    fn write(entry: Entry) -> Self;
    fn list(entries: Vec<Self>) -> Self::List;
}

fn routes<L: Listed>() -> Endpoints<Sms> {
    const MISSING: &[ErrorCode] = &[ErrorCode::NotFound];
    let [all, one, reviewing] = L::PATHS;
    let right = ChatCaller::BACKEND;
    let put_summary = "Creates or changes an entry. A changed text needs a new review.";

    Endpoints::default()
        .serve(Endpoint::get(all, right, "Lists all entries, by id."), list::<L>)
        .serve(Endpoint::get(one, right, "Returns an entry.").errors(MISSING), show::<L>)
        .serve(Endpoint::put(one, right, put_summary).errors(&[ErrorCode::TooMany]), put::<L>)
        .serve(Endpoint::delete(one, right, "Removes an entry.").errors(MISSING), remove::<L>)
        .serve(
            Endpoint::post(reviewing, right, "Approves or refuses an entry.").errors(MISSING),
            review::<L>,
        )
}

impl Listed for pb::SmsSignature {
    const CATALOG: Catalog = Catalog::Signatures;
    const PATHS: [&'static str; 3] =
        ["/v1/sms/signatures", "/v1/sms/signatures/{id}", "/v1/sms/signatures/{id}/review"];
    type List = pb::SmsSignatures;
    type Put = pb::SmsSignatureSpec;

    fn read(_: &str, request: &PutRequest<Self>, present: Option<Entry>) -> Result<Edit, Error> {
        let present = present.map(|entry| pb::SmsSignatureSpec {
            text: entry.spec.text,
            draft: entry.review == Review::Draft,
        });
        let asked = request.body_over(&present.unwrap_or_default())?;
        let invalid = || Error::field("text", "this must have 2 to 12 characters and no brackets");
        let text = text::signature(&asked.text).ok_or_else(invalid)?.to_owned();
        let spec = Spec { text, usage: Usage::Signature, carrier_ids: BTreeMap::new() };
        Ok(Edit::Put { spec, is_draft: asked.draft })
    }

    fn write(Entry { id, spec, review, updated_at }: Entry) -> Self {
        let (status, reason) = write_review(review);
        Self { id, text: spec.text, status, reason, updated_at: updated_at.0 }
    }

    fn list(signatures: Vec<Self>) -> Self::List {
        pb::SmsSignatures { signatures }
    }
}

impl Listed for pb::SmsTemplate {
    const CATALOG: Catalog = Catalog::Templates;
    const PATHS: [&'static str; 3] =
        ["/v1/sms/templates", "/v1/sms/templates/{id}", "/v1/sms/templates/{id}/review"];
    type List = pb::SmsTemplates;
    type Put = pb::SmsTemplateSpec;

    fn read(id: &str, request: &PutRequest<Self>, present: Option<Entry>) -> Result<Edit, Error> {
        let mut present = present.map(template_spec).unwrap_or_default();
        // Only a call has a language, so it does not stay when the template becomes an SMS.
        if read_channel(&request.body()?.channel)? == Some(Channel::Sms) {
            present.language.clear();
        }
        let pb::SmsTemplateSpec { kind, text, carrier_ids, draft, channel, language } =
            request.body_over(&present)?;
        let kind = named("kind", &kind)?;
        let channel = read_channel(&channel)?.unwrap_or_default();
        let usage = read_usage(id, Category { kind, channel }, &language)?;
        if text.trim().is_empty() {
            return Err(Error::field("text", "this is missing or empty"));
        }
        text::check(&text, &[]).map_err(NodeError::from)?;
        let variables = text::count_variables(&text).map_err(|it| Error::field("text", it))?;
        check_reserved(id, Category { kind, channel }, variables)?;
        if carrier_ids.len() > CARRIER_IDS_MAX {
            return Err(Error::TooMany { what: "carrier ids", limit: CARRIER_IDS_MAX });
        }
        let mut names = carrier_ids.keys().chain(carrier_ids.values());
        names.try_for_each(|name| check_length("carrierIds", name, ID_BYTES_MAX))?;
        Ok(Edit::Put { spec: Spec { text, usage, carrier_ids }, is_draft: draft })
    }

    fn write(Entry { id, spec, review, updated_at }: Entry) -> Self {
        let ((status, reason), Spec { text, usage, carrier_ids }) = (write_review(review), spec);
        let category = usage.category().unwrap_or(Category::sms(Kind::Notice));
        let literal = text::literal_text(&text);
        let template = Self {
            id,
            kind: name(category.kind),
            channel: write_channel(category.channel),
            language: usage.language().to_owned(),
            text,
            carrier_ids,
            status,
            reason,
            updated_at: updated_at.0,
            ..Self::default()
        };
        if category.is_call() {
            return template;
        }

        let non_gsm_characters = crate::carriers::non_gsm_characters(&literal);
        Self {
            alphabet: if non_gsm_characters.is_empty() { "gsm" } else { "ucs2" }.to_owned(),
            parts: u32::try_from(crate::carriers::count_parts(&literal)).unwrap_or(u32::MAX),
            non_gsm_characters,
            ..template
        }
    }

    fn list(templates: Vec<Self>) -> Self::List {
        pb::SmsTemplates { templates }
    }
}

/// The request that would save a template as it is.
fn template_spec(entry: Entry) -> pb::SmsTemplateSpec {
    let draft = entry.review == Review::Draft;
    let pb::SmsTemplate { kind, text, carrier_ids, channel, language, .. } = Listed::write(entry);
    pb::SmsTemplateSpec { kind, text, carrier_ids, draft, channel, language }
}

fn read_usage(id: &str, category: Category, language: &str) -> Result<Usage, Error> {
    let Category { kind, channel } = category;
    if channel == Channel::Sms {
        return read_language(channel, language).map(|_| Usage::Sms(kind));
    }

    let tag =
        if language.is_empty() { voice_code_language(id).unwrap_or_default() } else { language };
    Ok(Usage::Voice { kind, language: read_language(channel, tag)? })
}

/// The language in an id such as `voice-code-de`.
fn voice_code_language(id: &str) -> Option<&str> {
    id.strip_prefix(VOICE_CODE_TEMPLATE)?.strip_prefix('-')
}

/// The templates that replace Stoa's own texts must take its parameters.
fn check_reserved(id: &str, category: Category, variables: usize) -> Result<(), Error> {
    let kind = category.kind;
    let is_sms_code = id.split('-').next() == Some(CODE_TEMPLATE);
    if category.is_call() && (is_sms_code || id == LAST_RESORT_TEMPLATE) {
        let cause = "this id is for an SMS; spoken login codes have the id voice-code";
        return Err(Error::field("id", cause));
    }

    let is_voice_code =
        category.is_call() && (id == VOICE_CODE_TEMPLATE || voice_code_language(id).is_some());
    if (is_sms_code || is_voice_code) && (kind != Kind::Code || !(1..=2).contains(&variables)) {
        let cause =
            "this id is for login codes: kind code, the code as {1}, its minutes as {2} or not";
        return Err(Error::field("id", cause));
    }
    if id == LAST_RESORT_TEMPLATE && (kind != Kind::Notice || variables > 0) {
        return Err(Error::field("id", "this id is for a notice without variables"));
    }
    Ok(())
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ReviewStatus {
    Draft,
    Waiting,
    Approved,
    Refused,
}

fn write_review(review: Review) -> (String, String) {
    let (status, reason) = match review {
        Review::Draft => (ReviewStatus::Draft, String::new()),
        Review::Waiting => (ReviewStatus::Waiting, String::new()),
        Review::Approved => (ReviewStatus::Approved, String::new()),
        Review::Refused(reason) => (ReviewStatus::Refused, reason),
    };
    (name(status), reason)
}

fn read_review(pb::SmsReview { status, reason }: pb::SmsReview) -> Result<Review, Error> {
    check_length("reason", &reason, REASON_BYTES_MAX)?;
    match named("status", &status)? {
        ReviewStatus::Draft => Ok(Review::Draft),
        ReviewStatus::Waiting => Ok(Review::Waiting),
        ReviewStatus::Approved => Ok(Review::Approved),
        ReviewStatus::Refused if !reason.trim().is_empty() => Ok(Review::Refused(reason)),
        ReviewStatus::Refused => Err(Error::field("reason", "a refusal needs one")),
    }
}

async fn list<L: Listed>(State(sms): State<Sms>, _: ApiRequest<ChatCaller>) -> Answer<L::List> {
    let entries = sms.read(|rows| catalog::list(rows, L::CATALOG)).await?;
    Ok(ProtoJson(L::list(entries.into_iter().map(L::write).collect())))
}

async fn show<L: Listed>(
    State(sms): State<Sms>,
    PathParameters(id): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Answer<L> {
    get(&sms, id).await
}

async fn put<L: Listed>(
    State(sms): State<Sms>,
    PathParameters(id): PathParameters<String>,
    request: PutRequest<L>,
) -> Answer<L> {
    let is_plain = id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    if !is_plain || id.len() > ID_BYTES_MAX {
        return Err(Error::field("id", "this must have 1 to 64 letters, digits, -, _ or ."));
    }

    let known = id.clone();
    let present = sms.read(move |rows| catalog::get(rows, L::CATALOG, &known)).await?;
    let change = L::read(&id, &request, present)?;
    edit(&sms, L::CATALOG, &id, change).await?;
    get(&sms, id).await
}

async fn review<L: Listed>(
    State(sms): State<Sms>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::SmsReview>>,
) -> Answer<L> {
    edit(&sms, L::CATALOG, &id, Edit::Review(read_review(request.body()?)?)).await?;
    get(&sms, id).await
}

async fn remove<L: Listed>(
    State(sms): State<Sms>,
    PathParameters(id): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Answer<pb::Done> {
    edit(&sms, L::CATALOG, &id, Edit::Remove).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn edit(sms: &Sms, catalog: Catalog, id: &str, edit: Edit) -> Result<(), Error> {
    sms.submit(&SmsCommand::Edit { catalog, id: id.to_owned(), edit }).await.map(drop)
}

async fn get<L: Listed>(sms: &Sms, id: String) -> Answer<L> {
    let missing = L::CATALOG.not_found(&id);
    let entry = sms.read(move |rows| catalog::get(rows, L::CATALOG, &id)).await?;
    Ok(ProtoJson(L::write(entry.ok_or(missing)?)))
}
