//! What trunks and rules have in common: they are stored, read, listed and changed alike.

use std::{collections::BTreeSet, net::IpAddr};

use cluster_http::Error;
use livekit_protocol as pb;
use pbjson_types::Timestamp;
use prost::Message as _;
use proto::error::{ErrorCode, NodeError};
use state_calls::agents::id_from;
use state_telephony::trunks::{self, PhoneNumber, Scope, SipEntry, TrunkCommand};

use super::check_text;
use crate::{PhoneService, rule_egress::Appendix, service::Phone};

/// Of each list of a trunk or a rule.
pub(super) const LISTED_MAX: usize = 1_000;
const SEALED_FOR: &str = "sip entry";

/// LiveKit's message of a trunk or a rule.
pub trait Described: prost::Message + Default + Clone + 'static {
    /// Of its id.
    const PREFIX: &'static str;

    /// Its fields that the server keeps.
    fn fields(&mut self) -> KeptFields<'_>;

    /// The egress of a rule that configures its rooms. It is stored in the appendix.
    fn egress(&mut self) -> Option<&mut Option<pb::RoomEgress>> {
        None
    }

    /// Whether an entry is of this kind.
    fn is_kind(scope: &Scope) -> bool;

    /// Checks it, and says which calls it takes.
    ///
    /// # Errors
    /// A field cannot be used.
    fn scope(&self, service: &PhoneService) -> Result<Scope, Error>;
}

/// The fields of a [`Described`] message that are not stored as they came.
pub struct KeptFields<'m> {
    pub(super) id: &'m mut String,
    /// The password or the PIN.
    pub(super) secret: Option<&'m mut String>,
    pub(super) created_at: &'m mut Option<Timestamp>,
    pub(super) updated_at: &'m mut Option<Timestamp>,
}

impl Phone {
    /// An entry's message, and whether its password or PIN could be unsealed.
    pub(crate) fn describe<T: Described>(&self, entry: &SipEntry) -> (T, bool) {
        let mut message = T::decode(&*entry.description).unwrap_or_default();
        let opened =
            self.unseal(SEALED_FOR, &entry.sealed).and_then(|it| String::from_utf8(it).ok());
        let is_readable = opened.is_some() || entry.sealed.is_empty();
        if let Some(secret) = message.fields().secret {
            *secret = opened.unwrap_or_default();
        }
        if let Some(egress) = message.egress() {
            *egress = self.open_egress(&Appendix::of(entry)).and_then(|it| it.wanted);
        }
        (message, is_readable)
    }
}

impl PhoneService {
    /// Stores a new trunk.
    ///
    /// # Errors
    /// It is not valid, overlaps another, or cannot be stored.
    pub async fn create<T: Described>(&self, message: T) -> Result<T, Error> {
        self.create_with(message, Appendix::default()).await
    }

    pub(super) async fn create_with<T: Described>(
        &self,
        mut message: T,
        appendix: Appendix,
    ) -> Result<T, Error> {
        let KeptFields { id, created_at, .. } = message.fields();
        *id = self.1.prefix() + &id_from(T::PREFIX, rand::random());
        *created_at = Some(self.now());
        self.store(message, 0, appendix).await
    }

    /// Finds a trunk or a rule.
    ///
    /// # Errors
    /// There is none of this kind with this id.
    pub async fn get<T: Described>(&self, id: &str) -> Result<T, Error> {
        Ok(self.0.describe(&self.entry(id, T::is_kind).await?).0)
    }

    /// Deletes one, and returns it. Its calls go on.
    ///
    /// # Errors
    /// As [`Self::get`], or the change cannot be stored.
    pub async fn delete<T: Described>(&self, id: &str) -> Result<T, Error> {
        let deleted = self.get(id).await?;
        self.0.change_entries(&TrunkCommand::Delete { id: id.to_owned() }).await?;
        Ok(deleted)
    }

    /// Replaces one whole.
    pub(super) async fn replace<T: Described>(
        &self,
        id: &str,
        mut message: T,
        appendix: Appendix,
    ) -> Result<T, Error> {
        let entry = self.entry(id, T::is_kind).await?;
        let (mut before, _) = self.0.describe::<T>(&entry);
        id.clone_into(message.fields().id);
        *message.fields().created_at = *before.fields().created_at;
        self.store(message, entry.revision + 1, appendix).await
    }

    /// Changes some fields of one.
    pub(super) async fn patch<T: Described>(
        &self,
        id: &str,
        change: impl FnOnce(&mut T),
    ) -> Result<T, Error> {
        let entry = self.entry(id, T::is_kind).await?;
        let (mut message, is_readable) = self.0.describe::<T>(&entry);
        change(&mut message);
        if !is_readable && message.fields().secret.is_none_or(|secret| secret.is_empty()) {
            let text = "its password or PIN was set under another sip.secret or ended by a \
                        restore, so the update must set it again";
            return Err(NodeError::new(ErrorCode::PreconditionFailed, text).into());
        }
        self.store(message, entry.revision + 1, Appendix::of(&entry)).await
    }

    /// A page of those that are wanted, by id. With `ids` it has their order, and an empty message
    /// for each that is missing.
    pub(super) async fn list<T: Described>(
        &self,
        ids: &[String],
        page: Option<pb::Pagination>,
        is_wanted: impl Fn(&T) -> bool,
    ) -> Result<Vec<T>, Error> {
        check_count("the ids", ids.len())?;
        let mut entries = self.0.log.read(trunks::entries).await?;
        entries.retain(|entry| T::is_kind(&entry.scope) && self.1.includes(&entry.id));
        let wanted = |entry: &SipEntry| Some(self.0.describe(entry).0).filter(&is_wanted);
        if !ids.is_empty() {
            let find = |id: &String| entries.iter().find(|entry| entry.id == *id).and_then(wanted);
            return Ok(ids.iter().map(|id| find(id).unwrap_or_default()).collect());
        }

        let pb::Pagination { after_id, limit } = page.unwrap_or_default();
        let limit = usize::try_from(limit).ok().filter(|limit| *limit > 0).unwrap_or(usize::MAX);
        Ok(entries
            .iter()
            .filter(|entry| entry.id > after_id)
            .filter_map(wanted)
            .take(limit)
            .collect())
    }

    pub(super) async fn entry(
        &self,
        id: &str,
        is_kind: fn(&Scope) -> bool,
    ) -> Result<SipEntry, Error> {
        let wanted = id.to_owned();
        let entry = self.0.log.read(move |rows| trunks::entry(rows, &wanted)).await?;
        let entry = entry.filter(|_| self.1.includes(id)).ok_or_else(|| trunks::not_found(id))?;

        let kind = match entry.scope {
            _ if is_kind(&entry.scope) => return Ok(entry),
            Scope::InboundTrunk(_) => "an inbound trunk",
            Scope::OutboundTrunk => "an outbound trunk",
            Scope::Rule(_) => "a dispatch rule",
        };
        let message = format!("{id} is {kind}, and this request needs the id of another kind");
        Err(NodeError { message, ..trunks::not_found(id) }.into())
    }

    async fn store<T: Described>(
        &self,
        mut message: T,
        revision: u64,
        appendix: Appendix,
    ) -> Result<T, Error> {
        let scope = message.scope(self)?;
        *message.fields().updated_at = Some(self.now());

        let mut stored = message.clone();
        let secret = stored.fields().secret.map(std::mem::take).unwrap_or_default();
        let id = stored.fields().id.clone();
        if let Some(egress) = stored.egress() {
            *egress = None;
        }
        self.put(
            SipEntry {
                id,
                revision,
                scope,
                description: [stored.encode_to_vec(), appendix.encode_to_vec()].concat(),
                sealed: Vec::new(),
            },
            &secret,
        )
        .await?;
        Ok(message)
    }

    async fn put(&self, mut entry: SipEntry, secret: &str) -> Result<(), Error> {
        if !secret.is_empty() {
            entry.sealed =
                self.0.secret.seal(SEALED_FOR, secret.as_bytes()).ok_or(Error::Internal)?;
        }
        self.0.change_entries(&TrunkCommand::Put(entry)).await
    }

    fn now(&self) -> Timestamp {
        Timestamp { seconds: self.0.log.now().as_secs().cast_signed(), nanos: 0 }
    }
}

pub(super) fn check_count(field: &'static str, count: usize) -> Result<(), Error> {
    if count > LISTED_MAX { Err(Error::TooMany { what: field, limit: LISTED_MAX }) } else { Ok(()) }
}

/// A list of telephone numbers, as they are compared.
pub(super) fn numbers(
    field: &'static str,
    written: &[String],
) -> Result<BTreeSet<PhoneNumber>, Error> {
    check_count(field, written.len())?;
    written.iter().try_for_each(|number| check_text(field, number.trim(), 1, 64))?;
    Ok(written.iter().map(|number| PhoneNumber::new(number)).collect())
}

/// An address or a block, as it is compared.
pub(super) fn address_key(written: &str) -> (Option<IpAddr>, String) {
    let written = written.trim();
    let (address, prefix) = written.split_once('/').unwrap_or((written, ""));
    let Ok(address) = address.parse::<IpAddr>() else { return (None, written.to_owned()) };
    let whole = if address.is_ipv4() { "32" } else { "128" };
    (Some(address), if prefix.is_empty() { whole } else { prefix }.to_owned())
}

/// Removes the entries whose `key` is that of one in `remove`.
pub(super) fn update_list<K: Ord>(
    list: &mut Vec<String>,
    update: Option<pb::ListUpdate>,
    key: fn(&str) -> K,
) {
    let Some(pb::ListUpdate { set, add, remove, clear }) = update else { return };
    if clear || !set.is_empty() {
        *list = set;
    }
    let removed: BTreeSet<K> = remove.iter().map(|it| key(it)).collect();
    list.retain(|kept| !removed.contains(&key(kept)));
    let mut known: BTreeSet<String> = list.iter().cloned().collect();
    list.extend(add.into_iter().filter(|added| known.insert(added.clone())));
}

pub(super) fn update_field<T>(field: &mut T, update: Option<T>) {
    if let Some(value) = update {
        *field = value;
    }
}

/// An update that sets only the older field must win over what `media` has.
pub(super) fn update_media(
    (media, encryption): (&mut Option<pb::SipMediaConfig>, &mut i32),
    new_media: Option<pb::SipMediaConfig>,
    new_encryption: Option<i32>,
) {
    update_field(encryption, new_encryption);
    if let Some(media) = media.as_mut().filter(|_| new_encryption.is_some()) {
        media.encryption = new_encryption;
    }
    update_field(media, new_media.map(Some));
}

/// An update has neither of its two forms.
pub(super) fn no_action() -> Error {
    Error::field("action", "must be replace or update")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_not_compared_as_telephone_numbers() {
        let mut list = ["192.0.2.11", "192.0.21.1", "2001:DB8::1/128"].map(String::from).to_vec();
        let remove = vec!["192.0.2.11".to_owned(), "2001:db8::1".to_owned()];
        let update = pb::ListUpdate { remove, ..pb::ListUpdate::default() };
        update_list(&mut list, Some(update), address_key);
        assert_eq!(list, ["192.0.21.1"]);
    }
}
