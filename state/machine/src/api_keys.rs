//! The domain of API keys, and of the vault that their secrets are sealed in.
//!
//! A key keeps its name for life. A rotation replaces its secret, and disturbs nothing that came
//! from the key. A revocation ends all of that, and the name is never a key's again.

use alloc::{format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    id::{ApplicationName, NodeId},
    level::{Level, Rule},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    Domain, Growth, Tick, Transaction,
    api_key_table::{
        self, ApiKeyTable, Fingerprint, KeySecrets, LAST_USES, NodeKeys, SealedSetting, Seed,
        StoredKey, Vault,
    },
    application_table, applications,
    endings::{self, Maker},
    withdrawals,
};

/// Most stored keys of one application, or of the cluster itself, that are not revoked.
pub const KEYS_PER_OWNER_MAX: usize = 32;
/// Most stored keys, the revoked ones included.
const KEYS_MAX: usize = 50_000;
/// Most earlier secrets of one key that are accepted. Whoever loses a new secret rotates again, and
/// the deployed one must go on working.
const PREVIOUS_MAX: usize = 3;
/// Most kept settings.
const SETTINGS_MAX: usize = 10_000;

/// A change of the keys or the vault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ApiKeyCommand {
    /// Makes the vault, unless there is one. It comes with the report of its node, so that the rows
    /// never lack a way to the master key.
    CreateVault(Vault, NodeId, NodeKeys),
    /// Replaces a vault that cannot be opened, and revokes all keys that are sealed in it.
    ReplaceVault(Vault, NodeId, NodeKeys),
    /// A node tells the keys in its files.
    Report {
        node: NodeId,
        keys: NodeKeys,
        /// The master key in the wraps. If the node lacks it, its earlier wraps stay: they are the
        /// way back after a mistyped key.
        master: Option<Fingerprint>,
    },
    /// Drops the reports of nodes that have left.
    ForgetNodes(Vec<NodeId>),
    /// Gives the cluster another seed.
    RotateSeed(Seed),
    /// Stores a new key.
    Create(NewKey),
    /// Stores a key that is in a file, so that it can be limited or rotated. Nothing changes if it
    /// is stored already.
    Import(NewKey),
    /// Sets what a key may sign.
    SetGrants { name: String, grants: Option<Vec<String>> },
    /// Gives a key a new sealed secret, and accepts the present one for so much longer.
    Rotate { name: String, secret: Vec<u8>, overlap: Duration },
    /// Ends the overlap of a key, if its time has come.
    EndOverlap(String),
    /// Revokes a key. For one that is not stored, the command says whose it is.
    Revoke { name: String, application: Option<ApplicationName> },
    /// These keys were used at these times.
    NoteUses(Vec<(String, LogTime)>),
    /// Withdraws the applications that had left the files before the level rose.
    SettleWithdrawals,
    /// Keeps those of these settings that are new. They are sealed under this master key.
    KeepSettings { master: Fingerprint, settings: Vec<SealedSetting> },
}

/// A key that is to be stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewKey {
    pub name: String,
    pub application: Option<ApplicationName>,
    pub grants: Option<Vec<String>>,
    /// Sealed.
    pub secret: Vec<u8>,
    pub created_by: String,
}

/// API keys. An event says that the keys, the vault or a node's report have changed.
pub struct ApiKeys;

impl Domain for ApiKeys {
    const TAG: u8 = api_key_table::TAG;
    const TRACE_NAME: &'static str = "state::api_keys::ApiKeys";
    type Command = ApiKeyCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn level(command: &ApiKeyCommand) -> Level {
        match command {
            ApiKeyCommand::SettleWithdrawals => Rule::RemovalWithdraws.level(),
            ApiKeyCommand::KeepSettings { .. } => Rule::KeptSecrets.level(),
            _ => Level::FLOOR,
        }
    }

    fn apply(tx: &mut Transaction<'_>, command: ApiKeyCommand) -> Result<(), NodeError> {
        let before = tx.state().api_keys.clone();
        match command {
            ApiKeyCommand::CreateVault(..) if tx.state().api_keys.vault().is_some() => {}
            ApiKeyCommand::CreateVault(vault, node, keys)
            | ApiKeyCommand::ReplaceVault(vault, node, keys) => put_vault(tx, vault, node, keys),
            ApiKeyCommand::Report { node, keys, master } => report(tx, node, keys, master),
            ApiKeyCommand::ForgetNodes(nodes) => {
                nodes.into_iter().for_each(|node| api_key_table::remove_node(tx, node));
            }
            ApiKeyCommand::RotateSeed(seed) => {
                let vault = tx.state().api_keys.vault().cloned().ok_or(ErrorCode::NotFound)?;
                api_key_table::put_vault(tx, Vault { seed, is_rotated: true, ..vault });
            }
            ApiKeyCommand::Create(key) => create(tx, key)?,
            ApiKeyCommand::Import(key) if tx.state().api_keys.get(&key.name).is_some() => {}
            ApiKeyCommand::Import(key) if tx.state().withdrawn_keys.contains(&key.name) => {
                let message = "this key has left the files; first put it back as it was";
                return Err(NodeError::new(ErrorCode::PreconditionFailed, message));
            }
            ApiKeyCommand::Import(key) => store(tx, key)?,
            ApiKeyCommand::SetGrants { name, grants } => {
                let (key, _) = valid(tx, &name)?;
                api_key_table::put_key(tx, StoredKey { grants, ..key });
            }
            ApiKeyCommand::Rotate { name, secret, overlap } => rotate(tx, &name, secret, overlap)?,
            ApiKeyCommand::EndOverlap(name) => {
                let (key, mut secrets) = valid(tx, &name)?;
                secrets.previous.retain(|(_, until)| tx.at < *until);
                api_key_table::put_key(tx, StoredKey { secrets: Some(secrets), ..key });
            }
            ApiKeyCommand::Revoke { name, application } => revoke(tx, name, application),
            ApiKeyCommand::KeepSettings { master, settings } => keep(tx, master, settings)?,
            ApiKeyCommand::NoteUses(uses) => {
                uses.into_iter().for_each(|(name, at)| note_use(tx, name, Some(at)));
                return Ok(());
            }
            ApiKeyCommand::SettleWithdrawals => {}
        }
        withdrawals::follow_keys(tx, &before);
        tx.emit::<Self>(vec![()]);
        Ok(())
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        api_key_table::is_key_or_vault(key)
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        let (own, later) = (tx.state().api_keys.clone(), ApiKeyTable::read(later));
        // What is sealed under another master key cannot be opened in these rows.
        let vaults = own.vault().zip(later.vault()).filter(|(own, new)| own.master == new.master);

        let mut changes = Vec::new();
        for key in later.all().filter(|key| !own.is_revoked(&key.name)) {
            changes.extend(repeat_for_key(tx, key, vaults.is_some()));
        }
        if let Some((_, vault)) = vaults.filter(|(own, new)| new.is_rotated && own != new) {
            api_key_table::put_vault(tx, vault.clone());
            changes.push("the cluster keeps its later seed".into());
        }
        changes
    }

    fn due(tick: &Tick<'_>) -> Vec<ApiKeyCommand> {
        let is_over = |key: &&StoredKey| {
            let mut previous = key.secrets.iter().flat_map(|secrets| &secrets.previous);
            previous.any(|(_, until)| *until <= tick.now)
        };
        let over = tick.state.api_keys.all().filter(is_over);
        let is_due = withdrawals::is_due(tick.state);
        over.map(|key| ApiKeyCommand::EndOverlap(key.name.clone()))
            .chain(is_due.then_some(ApiKeyCommand::SettleWithdrawals))
            .collect()
    }
}

impl Growth for ApiKeyCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

fn put_vault(tx: &mut Transaction<'_>, vault: Vault, node: NodeId, keys: NodeKeys) {
    let before = tx.state().api_keys.clone();
    if before.vault().is_some_and(|known| known.master == vault.master) {
        return;
    }
    before.all().for_each(|key| revoke(tx, key.name.clone(), None));
    before.nodes().keys().for_each(|node| api_key_table::remove_node(tx, *node));

    let master = vault.master;
    api_key_table::put_vault(tx, vault);
    report(tx, node, keys, Some(master));
}

fn report(tx: &mut Transaction<'_>, node: NodeId, mut keys: NodeKeys, master: Option<Fingerprint>) {
    let table = &tx.state().api_keys;
    if master != table.vault().map(|vault| vault.master) || keys.wraps.is_empty() {
        keys.wraps = table.nodes().get(&node).map(|known| known.wraps.clone()).unwrap_or_default();
    }
    keys.keys.keys().for_each(|name| note_use(tx, name.clone(), None));
    api_key_table::put_node(tx, node, keys);
}

fn keep(
    tx: &mut Transaction<'_>,
    master: Fingerprint,
    settings: Vec<SealedSetting>,
) -> Result<(), NodeError> {
    let table = &tx.state().api_keys;
    if table.vault().is_none_or(|vault| vault.master != master) {
        return Err(NodeError::new(ErrorCode::PreconditionFailed, "the vault was replaced"));
    }
    if table.settings().len() + settings.len() > SETTINGS_MAX {
        let message = format!("the cluster keeps {SETTINGS_MAX} secrets already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    for setting in settings {
        let kept = tx.state().api_keys.settings();
        if kept.iter().all(|known| known.fingerprint != setting.fingerprint) {
            api_key_table::push_setting(tx, setting);
        }
    }
    Ok(())
}

fn note_use(tx: &mut Transaction<'_>, name: String, at: Option<LogTime>) {
    let known = LAST_USES.get(tx, name.as_bytes());
    if known.is_none_or(|(_, last)| last < at) {
        LAST_USES.put(tx, name.clone().as_bytes(), &(name, at));
    }
}

fn create(tx: &mut Transaction<'_>, key: NewKey) -> Result<(), NodeError> {
    let state = tx.state();
    let stored = state.api_keys.get(&key.name);
    let is_repeated = |secrets: &KeySecrets| secrets.first == key.secret;
    if stored.and_then(|stored| stored.secrets.as_ref()).is_some_and(is_repeated) {
        return Ok(());
    }

    // The key of a file that had the name may have left logins and libraries behind.
    if stored.is_some()
        || LAST_USES.get(tx, key.name.as_bytes()).is_some()
        || state
            .applications
            .all_with_deleted()
            .any(|application| application.terms.keys.contains(&key.name))
    {
        let message = format!("name: there is or was a key {}", key.name);
        return Err(NodeError::new(ErrorCode::NameTaken, message));
    }
    store(tx, key)
}

fn store(tx: &mut Transaction<'_>, key: NewKey) -> Result<(), NodeError> {
    let NewKey { name, application, grants, secret, created_by } = key;
    let owner = application.as_ref().map(|name| applications::living(tx, name)).transpose()?;

    let table = &tx.state().api_keys;
    let of_owner =
        table.all().filter(|key| key.application == application && key.secrets.is_some());
    if of_owner.count() >= KEYS_PER_OWNER_MAX {
        let message = format!("its owner has {KEYS_PER_OWNER_MAX} keys already; revoke one first");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    if table.all().count() >= KEYS_MAX {
        let message = format!("the cluster has had {KEYS_MAX} keys, whose names stay taken");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    if let Some(mut owner) = owner {
        owner.terms.keys.insert(name.clone());
        application_table::put(tx, owner);
    }
    let secrets = Some(KeySecrets { first: secret.clone(), current: secret, previous: Vec::new() });
    let created_at = tx.at;
    let key = StoredKey {
        name,
        application,
        grants,
        secrets,
        retired_secret: None,
        created_at,
        created_by,
        changed_at: None,
    };
    api_key_table::put_key(tx, key);
    Ok(())
}

fn rotate(
    tx: &mut Transaction<'_>,
    name: &str,
    secret: Vec<u8>,
    overlap: Duration,
) -> Result<(), NodeError> {
    let (key, mut secrets) = valid(tx, name)?;
    if secrets.current == secret {
        return Ok(());
    }

    if !overlap.is_zero() && secrets.previous.len() >= PREVIOUS_MAX {
        let message =
            format!("{PREVIOUS_MAX} earlier secrets still work; wait, or give no overlap");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    let replaced = core::mem::replace(&mut secrets.current, secret);
    secrets.previous.insert(0, (replaced, tx.at + overlap));
    // No earlier secret outlasts this overlap.
    secrets.previous.iter_mut().for_each(|(_, until)| *until = (*until).min(tx.at + overlap));
    secrets.previous.retain(|(_, until)| tx.at < *until);
    let changed_at = Some(tx.at);
    api_key_table::put_key(tx, StoredKey { secrets: Some(secrets), changed_at, ..key });
    Ok(())
}

fn revoke(tx: &mut Transaction<'_>, name: String, application: Option<ApplicationName>) {
    let changed_at = Some(tx.at);
    let revoked = match tx.state().api_keys.get(&name) {
        Some(key) if key.secrets.is_none() => return,
        Some(key) => {
            let secrets = key.secrets.as_ref().filter(|_| key.application.is_none());
            let retired_secret = secrets.map(|secrets| secrets.first.clone());
            StoredKey { secrets: None, retired_secret, changed_at, ..key.clone() }
        }
        None => StoredKey {
            name,
            application,
            grants: None,
            secrets: None,
            retired_secret: None,
            created_at: LogTime::default(),
            created_by: String::new(),
            changed_at,
        },
    };
    let maker = Maker::Key(revoked.name.clone());
    api_key_table::put_key(tx, revoked);
    endings::end(tx, &maker);
    tx.wake_leader();
}

/// Revokes, rotates or limits a key as a later backup has it, and says so.
fn repeat_for_key(
    tx: &mut Transaction<'_>,
    later: &StoredKey,
    has_same_master: bool,
) -> Option<String> {
    let name = &later.name;
    let own = tx.state().api_keys.get(name).cloned();
    if later.secrets.is_none() {
        revoke(tx, name.clone(), later.application.clone());
        if has_same_master {
            // A key of the files was stored first, so that its secret still opens sealed values.
            api_key_table::put_key(tx, later.clone());
        }
        return Some(format!("the API key {name} stays revoked"));
    }

    // A key that was made after the backup would be a new right.
    let is_known = own.is_some() || LAST_USES.get(tx, name.as_bytes()).is_some();
    if !has_same_master || !is_known {
        return None;
    }
    let grants = match (own.as_ref().and_then(|own| own.grants.clone()), &later.grants) {
        (Some(own), Some(later)) => Some(own.into_iter().filter(|it| later.contains(it)).collect()),
        (own, later) => own.or_else(|| later.clone()),
    };
    let key = StoredKey { grants, ..later.clone() };
    if own.as_ref() == Some(&key) {
        return None;
    }
    api_key_table::put_key(tx, key);
    Some(format!("the API key {name} keeps its later secret and limits"))
}

/// Revokes the stored keys of an application.
pub(crate) fn revoke_all_of(tx: &mut Transaction<'_>, application: &ApplicationName) {
    let table = tx.state().api_keys.clone();
    for key in table.all().filter(|key| key.application.as_ref() == Some(application)) {
        revoke(tx, key.name.clone(), None);
    }
    tx.emit::<ApiKeys>(vec![()]);
}

/// The stored key of this name with its secrets, unless it is revoked.
fn valid(tx: &Transaction<'_>, name: &str) -> Result<(StoredKey, KeySecrets), NodeError> {
    let key = tx.state().api_keys.get(name).cloned();
    let key = key.ok_or_else(|| NodeError::new(ErrorCode::NotFound, "there is no such key"))?;
    let secrets = key.secrets.clone();
    Ok((key, secrets.ok_or_else(|| NodeError::new(ErrorCode::NotFound, "the key was revoked"))?))
}
