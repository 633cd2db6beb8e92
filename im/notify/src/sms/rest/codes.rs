//! Verification codes, and logging in with them.
//!
//! Until a code is found right, a request does the same for a number with an account as for one
//! without.

use std::{net::IpAddr, sync::Arc, time::Duration};

use axum::{
    extract::{FromRequestParts as _, State},
    http::{header::AUTHORIZATION, request::Parts},
};
use cluster_http::{
    Error, client_address,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints, Unread},
    rate_limit::network_of,
};
use im_core::{requests, wire::pb};
use im_server::{Mint, rest::ChatCaller, review};
use platform_http::protojson::ProtoJson;
use proto::{
    error::{ErrorCode, NodeError},
    im::{DeviceId, UserId},
    store::View,
    time::LogTime,
};
use state_chat::{
    model::limit::NAME_BYTES_MAX,
    sms::{
        Channel, Output, SmsCommand,
        calls::CodeCall,
        codes::{CodeRequest, LogIn, Proof, Purpose, SignUp},
        phones,
    },
};

use super::{
    Answer, check_length, counted, named,
    phone::{account_number, phone_of},
    read_channel, write_channel,
};
use crate::sms::{
    Sms,
    draft::Draft,
    language,
    number::{PhoneNumber, is_separator},
    numbering_plan::{self, ascii_digit},
    setup::Setup,
    voice::CodeRecipient,
};

const DIGITS: u32 = 6;
const PATH: &str = "/v1/sms/codes";

const INFO: Endpoint<Anonymous> =
    Endpoint::get(PATH, Anonymous::PUBLIC, "Tells a login page whether codes are available.");
const REQUEST: Endpoint<Anonymous> = Endpoint::post(
    PATH,
    Anonymous::proof_in_handler("a user's token, unless the code is for a login"),
    "Sends a code by SMS or call. The answer does not tell whether the number has an account.",
)
.errors(&[ErrorCode::SmsNotConfigured, ErrorCode::SmsRateLimited, ErrorCode::SmsBudgetSpent]);
const LOG_IN: Endpoint<Anonymous> = Endpoint::post(
    "/v1/sessions/sms",
    Anonymous::proof_in_handler("the code"),
    "Logs a device in by a code, and signs up first if the number is new.",
)
.errors(&[ErrorCode::SmsNotConfigured, ErrorCode::CodeWrong, ErrorCode::SignUpClosed]);

pub(super) fn endpoints() -> Endpoints<Sms> {
    Endpoints::default().serve(INFO, info).serve(REQUEST, request_code).serve(LOG_IN, log_in)
}

async fn info(State(sms): State<Sms>, _: ApiRequest<Anonymous, Unread>) -> Answer<pb::SmsCodeInfo> {
    // A login page needs this for sign-up by password too.
    let sign_up = sms.context.chat.allows_sign_up();
    let Ok(setup) = setup_with_codes(&sms) else {
        return Ok(ProtoJson(pb::SmsCodeInfo { sign_up, ..pb::SmsCodeInfo::default() }));
    };
    Ok(ProtoJson(pb::SmsCodeInfo {
        available: true,
        sign_up,
        digits: DIGITS,
        default_calling_code: setup
            .home
            .and_then(numbering_plan::calling_code)
            .map(|code| format!("+{code}"))
            .unwrap_or_default(),
        dev: setup.is_dev(),
        voice: setup.can_call() && setup.voice.calls_on_request,
    }))
}

fn setup_with_codes(sms: &Sms) -> Result<Arc<Setup>, Error> {
    let disabled =
        || NodeError::new(ErrorCode::SmsNotConfigured, "codes by SMS are disabled").into();
    Some(sms.setup()?).filter(|setup| setup.codes.is_enabled).ok_or_else(disabled)
}

async fn request_code(
    State(sms): State<Sms>,
    mut request: ApiRequest<Anonymous, ProtoJson<pb::SmsCodeRequest>>,
) -> Answer<pb::SmsCodeSent> {
    let (setup, asked): (_, pb::SmsCodeRequest) = (setup_with_codes(&sms)?, request.body()?);
    check_length("language", &asked.language, language::TAG_BYTES_MAX)?;
    let purpose = match asked.purpose.as_str() {
        "" | "login" => Purpose::LogIn,
        name => named("purpose", name)?,
    };
    let channel = read_channel(&asked.channel)?;
    if channel == Some(Channel::Voice) && !setup.voice.calls_on_request {
        return Err(
            NodeError::new(ErrorCode::SmsNotConfigured, "codes by call are disabled").into()
        );
    }

    let network = limited_network(&sms, &mut request.parts).await?;
    let (to, requester) = addressee(&sms, &setup, &mut request.parts, purpose, &asked).await?;
    let may_call = setup.can_call();
    let order =
        CodeOrder { purpose, channel, may_call, to, requester, network, language: asked.language };

    let now = sms.context.log.log_time();
    let reader = Arc::clone(&setup);
    let checked = sms.context.log.read(move |rows| order.check(rows, now, &reader));
    let (code, call) = checked.await?.map_err(counted)?;

    let channel = write_channel(code.message.category.channel);
    let command = match call {
        Some(call) => SmsCommand::RequestCodeWithCall(Box::new(code), call),
        None => SmsCommand::RequestCode(Box::new(code)),
    };
    let output = sms.submit(&command).await.map_err(counted)?;
    let valid_for =
        if let Output::SameCode { valid_for } = output { valid_for } else { setup.codes.valid_for };

    let millis = |time: Duration| u32::try_from(time.as_millis()).unwrap_or(u32::MAX);
    let [expires_in_ms, resend_after_ms] = [valid_for, setup.codes.resend_after].map(millis);
    Ok(ProtoJson(pb::SmsCodeSent { expires_in_ms, resend_after_ms, channel }))
}

/// What a request for a code asks for.
struct CodeOrder {
    purpose: Purpose,
    /// `None` leaves the choice to the number.
    channel: Option<Channel>,
    /// Whether a carrier makes calls, and the cluster knows them.
    may_call: bool,
    to: PhoneNumber,
    /// The device or account that may enter the code.
    requester: String,
    network: Option<IpAddr>,
    language: String,
}

impl CodeOrder {
    /// Makes a new code, and checks it as its command will.
    fn check(
        &self,
        rows: &dyn View,
        now: LogTime,
        setup: &Setup,
    ) -> Result<(CodeRequest, Option<CodeCall>), NodeError> {
        let Setup { keys, codes: rules, .. } = setup;
        let code = new_code();
        let draft = |channel| Draft::code(rows, setup, channel, &code, &self.language);

        let recipient = CodeRecipient { setup, number: &self.to, network: self.network, now };
        let (message, call) = match self.channel {
            Some(Channel::Voice) => recipient.by_call(&draft(Channel::Voice))?,
            _ if !self.may_call => (draft(Channel::Sms).address(setup, &self.to, now)?, None),
            Some(Channel::Sms) => recipient.by_sms(&draft(Channel::Sms), &draft(Channel::Voice))?,
            None => recipient.by_best(&draft(Channel::Sms), &draft(Channel::Voice))?,
        };

        let address = self.network.map(|it| (keys.network(it), rules.address_windows.clone()));
        let request = CodeRequest {
            purpose: self.purpose,
            proof: keys.proof(message.to.number, self.purpose, &self.requester, &code),
            message,
            number_windows: rules.number_windows.clone(),
            prefix: (keys.prefix(&self.to), rules.prefix_windows.clone()),
            address: address.unwrap_or_default(),
            secret: keys.fingerprint(),
        };
        request.check(rows, now, call.as_ref())?;
        Ok((request, call))
    }
}

/// The client's network, after counting its request on this node. `None` for a back end, which
/// asks for many people from one address.
async fn limited_network(sms: &Sms, parts: &mut Parts) -> Result<Option<IpAddr>, Error> {
    if parts.headers.contains_key(AUTHORIZATION)
        && ChatCaller::from_request_parts(parts, sms).await?.is_backend()
    {
        return Ok(None);
    }
    let network = network_of(client_address::address(&parts.extensions));
    sms.context.chat.count_login_from(network)?;
    Ok(Some(network))
}

/// Where a code goes, and the device or account that may enter it.
async fn addressee(
    sms: &Sms,
    setup: &Setup,
    parts: &mut Parts,
    purpose: Purpose,
    asked: &pb::SmsCodeRequest,
) -> Result<(PhoneNumber, String), Error> {
    if purpose == Purpose::LogIn {
        let device: DeviceId = requests::device(&asked.device)?;
        return Ok((account_number(sms, &asked.number).await?, device.to_string()));
    }
    let user = ChatCaller::from_request_parts(parts, sms).await?.acting_user()?;
    if purpose == Purpose::Bind {
        return Ok((account_number(sms, &asked.number).await?, user.to_string()));
    }
    let present = phone_of(sms, &user).await?.and_then(|it| setup.keys.open_number(&it.sealed));
    let missing = || NodeError::new(ErrorCode::NotFound, "the account has no number");
    Ok((present.ok_or_else(missing)?, user.to_string()))
}

fn new_code() -> String {
    format!("{:01$}", rand::random_range(0..10_u32.pow(DIGITS)), DIGITS as usize)
}

/// The digits of a code as it was typed or pasted. What cannot be a code costs no try.
pub(super) fn typed_code(field: &str, text: &str) -> Result<String, Error> {
    let signs = text.chars().filter(|c| !is_separator(*c) && *c != '#');
    let digits = signs.map(ascii_digit).collect::<Option<String>>();
    let wrong =
        || NodeError::new(ErrorCode::CodeWrong, format!("{field} must have {DIGITS} digits"));
    Ok(digits.filter(|digits| digits.len() == DIGITS as usize).ok_or_else(wrong)?)
}

async fn log_in(
    State(sms): State<Sms>,
    mut request: ApiRequest<Anonymous, ProtoJson<pb::SmsLogIn>>,
) -> Answer<pb::SmsLoggedIn> {
    let (setup, asked): (_, pb::SmsLogIn) = (setup_with_codes(&sms)?, request.body()?);
    limited_network(&sms, &mut request.parts).await?;
    let login = CodeLogin::read(&sms, &setup, asked).await?;
    let number = setup.keys.number(&login.number);
    let owner = sms.context.log.read(move |rows| phones::owner(rows, number)).await?;
    let mut outcome = login.try_as(owner.map_or_else(random_user, Ok)?, None).await?;
    if let LoginOutcome::OtherOwner(Some(owner)) = outcome {
        outcome = login.try_as(owner, None).await?;
    }
    let (outcome, created) = match outcome {
        LoginOutcome::OtherOwner(None) if !sms.context.chat.allows_sign_up() => {
            return Err(Error::SignUpClosed);
        }
        LoginOutcome::OtherOwner(None)
            if login.asked.ask_for_user && login.asked.user.is_empty() =>
        {
            return Ok(ProtoJson(pb::SmsLoggedIn { needs_user: true, ..Default::default() }));
        }
        LoginOutcome::OtherOwner(None) => (login.sign_up().await?, true),
        outcome => (outcome, false),
    };
    // The number changed hands meanwhile; the code is still valid.
    let LoginOutcome::LoggedIn(tokens) = outcome else { return Err(Error::OutcomeUnknown) };
    Ok(ProtoJson(pb::SmsLoggedIn { tokens: Some(tokens), created, needs_user: false }))
}

/// A request to log in by code.
struct CodeLogin<'a> {
    sms: &'a Sms,
    setup: &'a Setup,
    asked: pb::SmsLogIn,
    number: PhoneNumber,
    device: DeviceId,
    proof: Proof,
}

enum LoginOutcome {
    LoggedIn(pb::TokenPair),
    /// The code is right, and the number has this account or none.
    OtherOwner(Option<UserId>),
}

impl<'a> CodeLogin<'a> {
    async fn read(sms: &'a Sms, setup: &'a Setup, asked: pb::SmsLogIn) -> Result<Self, Error> {
        let number = account_number(sms, &asked.number).await?;
        let device: DeviceId = requests::device(&asked.device)?;
        check_length("name", &asked.name, NAME_BYTES_MAX)?;
        let (digest, code) = (setup.keys.number(&number), typed_code("code", &asked.code)?);
        let proof = setup.keys.proof(digest, Purpose::LogIn, device.as_str(), &code);
        Ok(Self { sms, setup, asked, number, device, proof })
    }

    async fn try_as(&self, user: UserId, sign_up: Option<SignUp>) -> Result<LoginOutcome, Error> {
        let (chat, platform) =
            (&self.sms.context.chat, requests::read_platform(self.asked.platform()));
        let (login, refresh_token) =
            chat.new_login(&user, self.device.clone(), platform, self.asked.name.clone());
        let (phone, proof) = (self.setup.keys.new_phone(&self.number)?, self.proof);
        let log_in = LogIn { phone, proof, user: user.clone(), login: login.clone(), sign_up };
        match self.sms.submit(&SmsCommand::LogIn(Box::new(log_in))).await? {
            Output::LoggedIn { epoch } => {
                chat.token_pair(user, login, epoch, refresh_token).map(LoginOutcome::LoggedIn)
            }
            Output::OtherOwner(owner) => Ok(LoginOutcome::OtherOwner(owner)),
            Output::Done | Output::Queued(_) | Output::Claimed(_) | Output::SameCode { .. } => {
                Err(Error::Internal)
            }
        }
    }

    /// Asks the back end, and creates the account.
    async fn sign_up(&self) -> Result<LoginOutcome, Error> {
        let (context, asked) = (&self.sms.context, &self.asked);
        let user = if asked.user.is_empty() {
            random_user()
        } else {
            requests::unchecked_id("user", &asked.user)
        }?;
        let name = Some(asked.nickname.clone()).filter(|name| !name.is_empty());
        let profile = requests::profile(pb::ProfileSet { name, ..Default::default() })?;
        let phone = Some(self.number.e164());
        let subject = review::SignUp { user: user.clone(), profile, phone, by_backend: false };
        let profile = context.chat.review_sign_up(subject).await?;
        let key = Mint::system().key(context.log.now());
        self.try_as(user, Some(SignUp { key, profile })).await
    }
}

/// An id that tells nothing of the number.
fn random_user() -> Result<UserId, Error> {
    requests::unchecked_id("user", &format!("u{:012x}", rand::random::<u64>() >> 16))
}

#[cfg(test)]
mod tests {
    use super::{network_of, new_code, typed_code};

    #[test]
    fn a_code_is_read_as_it_is_typed_or_pasted() {
        assert_eq!(typed_code("code", " #012 ３４5\n").unwrap(), "012345");
        assert!(
            ["", "12345", "1234567", "12345a"].iter().all(|it| typed_code("code", it).is_err())
        );
        assert!((0..200).all(|_| typed_code("code", &new_code()).is_ok()));
    }

    #[test]
    fn an_ipv6_subscriber_counts_as_one_address() {
        let network = |text: &str| network_of(text.parse().unwrap()).to_string();
        assert_eq!(network("2001:db8:1:2:3:4:5:6"), "2001:db8:1:2::");
        assert_eq!(network("::ffff:192.0.2.7"), "192.0.2.7");
    }
}
