//! Verification codes. One command compares a code, counts the try and logs in, so tries count over
//! all nodes and a code works once. Requesting a code never looks at accounts.

use alloc::{boxed::Box, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    im::{
        Credential, UserId,
        account::{ContactRules, Profile},
        id::ClientKey,
    },
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Domain as _, Transaction};

use super::{
    Digest, MessageId, NewMessage, Origin, Output, Progress, Status, attempts,
    calls::{self, CodeCall, Standby},
    limits::{self, Limit, Scope, Window},
    messages,
    phones::{self, NewPhone},
    queue::{self, Planned},
    rows::{ExpiringTable, Number},
};
use crate::{
    domain::Chat,
    model,
    model::{
        Actor, ChatAction, ChatReply,
        command::{AccountAction, Login},
    },
};

/// Wrong tries after which a code is void.
pub const TRIES_MAX: u8 = 5;

/// By number and purpose.
const CODES: ExpiringTable<Code> = ExpiringTable::new(Number::Codes);

/// What a code is good for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Purpose {
    /// Logging in or signing up.
    LogIn,
    /// Giving an account this number.
    Bind,
    /// Taking this number from its account.
    Confirm,
}

/// A code, and who has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proof {
    /// The device or account that requested it. Others cannot use up its tries.
    pub requester: Digest,
    /// The code with its number, purpose and requester.
    pub code: Digest,
}

/// A new code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CodeRequest {
    pub purpose: Purpose,
    /// What must be presented.
    pub proof: Proof,
    /// Its message. The code is valid as long as that is.
    pub message: NewMessage,
    /// The limits of the number.
    pub number_windows: Vec<Window>,
    /// The number without its last four digits, and the limits of that.
    pub prefix: (Digest, Vec<Window>),
    /// The client's address, and the limits of that.
    pub address: (Digest, Vec<Window>),
    /// The fingerprint of the secret.
    pub secret: Digest,
}

impl CodeRequest {
    /// Checks it as its command will, so that a flood can be refused without the log.
    ///
    /// # Errors
    /// A limit or a budget is reached, or the secret is not that of the stored numbers.
    pub fn check(
        &self,
        rows: &dyn View,
        now: LogTime,
        call: Option<&CodeCall>,
    ) -> Result<(), NodeError> {
        phones::check_secret(rows, self.secret)?;
        if let Some((_, standby)) = self.present_call(rows, now, call) {
            return Ok(standby.check(rows, now)?);
        }

        limits::check_prefix(rows, now, self.prefix.0)?;
        if let Some(call) = call {
            call.check(rows, now)?;
        }
        limits::check(rows, now, &self.limits())?;
        Ok(Planned::default().check(rows, now, &self.message)?)
    }

    /// If this asks for a call: the requester's present code, and the call that stands by for it.
    fn present_call(
        &self,
        rows: &dyn View,
        now: LogTime,
        call: Option<&CodeCall>,
    ) -> Option<(Code, Standby)> {
        let Some(CodeCall::Now(limits)) = call else { return None };
        let code = CODES.get(rows, now, &code_key(self.message.to.number, self.purpose))?;
        if code.proof.requester != self.proof.requester {
            return None;
        }

        let standby = calls::waiting(rows, now, code.message)?;
        Some((code, Standby { limits: limits.clone(), ..standby }))
    }

    fn limits(&self) -> [Limit<'_>; 3] {
        [
            (Scope::Number, self.message.to.number, &self.number_windows),
            (Scope::Prefix, self.prefix.0, &self.prefix.1),
            (Scope::Address, self.address.0, &self.address.1),
        ]
    }
}

/// A login by code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogIn {
    /// The number.
    pub phone: NewPhone,
    /// The code.
    pub proof: Proof,
    /// The account that the submitter expects, because the refresh token names it.
    pub user: UserId,
    pub login: Login,
    /// How to create that account if the number has none.
    pub sign_up: Option<SignUp>,
}

/// A new account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignUp {
    /// Random, so that it is never taken for the repetition of another sign-up.
    pub key: ClientKey,
    pub profile: Profile,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Code {
    proof: Proof,
    tries: u8,
    expires_at: LogTime,
    message: MessageId,
    prefix: Digest,
}

/// A code that was presented correctly and is not used up yet.
pub(super) struct Verified {
    key: Vec<u8>,
    code: Code,
}

pub(super) fn request(
    tx: &mut Transaction<'_>,
    request: CodeRequest,
    call: Option<CodeCall>,
) -> Result<Output, NodeError> {
    request.check(tx, tx.at, call.as_ref())?;
    if let Some((code, standby)) = request.present_call(tx, tx.at, call.as_ref()) {
        standby.queue(tx, Origin::Account, code.message);
        return Ok(Output::SameCode { valid_for: code.expires_at.since(tx.at) });
    }

    let key = code_key(request.message.to.number, request.purpose);
    if let Some(old) = CODES.get(tx, tx.at, &key) {
        queue::withdraw(tx, old.message);
    }
    limits::count(tx, &request.limits());
    let (prefix, expires_at) = (request.prefix.0, tx.at + request.message.valid_for);
    limits::on_code_sent(tx, prefix, expires_at);
    let message = queue::push(tx, Origin::Account, request.message);
    let code = Code { proof: request.proof, tries: 0, expires_at, message, prefix };
    CODES.put(tx, &key, code, expires_at);
    if let Some(call) = call {
        call.admit(tx, message);
    }
    Ok(Output::Done)
}

/// Compares a code. A wrong try is written although its command is rejected.
pub(super) fn verify(
    tx: &mut Transaction<'_>,
    number: Digest,
    purpose: Purpose,
    proof: Proof,
) -> Result<Verified, NodeError> {
    let key = code_key(number, purpose);
    let code = CODES.get(tx, tx.at, &key).filter(|code| code.proof.requester == proof.requester);
    let code = code.filter(|code| code.tries < TRIES_MAX).ok_or(ErrorCode::CodeWrong)?;
    if code.proof.code.equals_in_constant_time(proof.code) {
        return Ok(Verified { key, code });
    }
    CODES.put(tx, &key, Code { tries: code.tries + 1, ..code }, code.expires_at);
    if code.tries + 1 == TRIES_MAX {
        prevent_call(tx, code.message);
    }
    Err(ErrorCode::CodeWrong.into())
}

/// Keeps a void code from being read out.
fn prevent_call(tx: &mut Transaction<'_>, id: MessageId) {
    if messages::get(tx, id).is_some_and(|message| message.category.is_call()) {
        queue::withdraw(tx, id);
    } else {
        calls::cancel(tx, id);
    }
}

impl Verified {
    pub(super) fn consume(self, tx: &mut Transaction<'_>) {
        CODES.remove(tx, &self.key);
        limits::on_code_entered(tx, self.code.prefix, self.code.expires_at);
        self.confirm_delivery(tx);
    }

    /// A code that was entered has arrived, whatever its carrier says.
    fn confirm_delivery(&self, tx: &mut Transaction<'_>) {
        // After a call, the code says nothing of its SMS.
        if calls::has_called(tx, self.code.message) {
            return queue::withdraw(tx, self.code.message);
        }

        messages::update(tx, self.code.message, |tx, message| {
            let is_open = |progress| matches!(progress, Progress::Accepted | Progress::Unconfirmed);
            let open = message.attempts.iter().rfind(|attempt| is_open(attempt.progress));
            let number = open.map(|attempt| attempt.number);
            if let Some(number) = number.filter(|_| message.status() != Status::Delivered) {
                attempts::on_delivered(tx, message, number);
            }
        });
        queue::withdraw(tx, self.code.message);
    }
}

pub(super) fn log_in(tx: &mut Transaction<'_>, log_in: LogIn) -> Result<Output, NodeError> {
    let LogIn { phone, proof, user, login, sign_up } = log_in;
    let verified = verify(tx, phone.number, Purpose::LogIn, proof)?;
    match (phones::owner(tx, phone.number), sign_up) {
        (Some(owner), None) if owner == user => {}
        (None, Some(sign_up)) => create_account(tx, &user, sign_up, phone)?,
        (owner, _) => {
            verified.confirm_delivery(tx);
            return Ok(Output::OtherOwner(owner));
        }
    }
    let reply = change_account(tx, &user, AccountAction::Login(Box::new(login)))?;
    let ChatReply::LoggedIn { epoch, .. } = reply else { return Err(ErrorCode::Internal.into()) };
    verified.consume(tx);
    Ok(Output::LoggedIn { epoch })
}

fn create_account(
    tx: &mut Transaction<'_>,
    user: &UserId,
    SignUp { key, profile }: SignUp,
    phone: NewPhone,
) -> Result<(), NodeError> {
    let (credential, rules) = (Credential::External, ContactRules::default());
    let action = AccountAction::Create { key, credential, profile: Box::new(profile), rules };
    change_account(tx, user, action)?;
    phones::insert(tx, user, phone);
    Ok(())
}

fn change_account(
    tx: &mut Transaction<'_>,
    user: &UserId,
    action: AccountAction,
) -> Result<ChatReply, NodeError> {
    let action = ChatAction::Account { user: user.clone(), action };
    Ok(Chat::apply(tx, model::ChatCommand { actor: Actor::Backend { user: None }, action })?)
}

/// Voids every code of a number.
pub(super) fn forget(tx: &mut Transaction<'_>, number: Digest) {
    for purpose in [Purpose::LogIn, Purpose::Bind, Purpose::Confirm] {
        CODES.remove(tx, &code_key(number, purpose));
    }
}

fn code_key(number: Digest, purpose: Purpose) -> Vec<u8> {
    [&number.0[..], &[purpose as u8]].concat()
}
