//! Signed links to uploaded files:
//! `/v1/files/ID/NAME?[variant=V&][by=MAKERS&][login=LOGIN&]until=SECONDS&sig=MAC`.
//!
//! Messages and avatars store addresses. A link names the makers behind its reader, with whom it
//! ends. It is the same for all readers with those makers and for a whole day, so a frame is
//! encoded once for them all, and browsers cache the file. The signature also covers the
//! generation of the file's links, which rises when a message with the file is removed. The link
//! of a user's export has one reader, so it also names their login, and ends with it.

#[cfg(test)]
mod tests;

use std::{fmt, sync::Arc, time::Duration};

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use cluster_http::{Provenance, provenance_from_text, provenance_to_text};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use platform_auth::{Reloadable, secret::Secrets};
use proto::{
    error::ErrorCode,
    im::{UserId, id::SessionId},
    store::View,
    time::LogTime,
};
use state_chat::files::{Address, FileId, NAME_BYTES_MAX, Variant, link_generation};

use super::wire::{
    contents::visit_contents,
    pb::{self, content::Kind, server_frame::Body},
};

const PREFIX: &str = "/v1/files/";
const PURPOSE: &str = "file link";
const REPORT_PURPOSE: &str = "reported file";
const DAY_S: u64 = 86_400;
/// All but the unreserved characters of RFC 3986 section 2.3.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Signs and verifies links. Cheap to clone.
#[derive(Clone)]
pub struct Links {
    secrets: Reloadable<Secrets>,
    now: Arc<dyn Fn() -> LogTime + Send + Sync>,
    path_prefix: Arc<dyn Fn() -> Arc<str> + Send + Sync>,
    generation_of: Arc<dyn Fn(FileId) -> u32 + Send + Sync>,
    is_for_reports: bool,
    /// The provenance of its links, as text.
    by: Option<String>,
    /// The login with which its links end, as text.
    login: Option<String>,
}

impl Links {
    /// Links under these secrets and this clock.
    pub fn new(secrets: Secrets, now: impl Fn() -> LogTime + Send + Sync + 'static) -> Self {
        let path_prefix = Arc::new(Arc::<str>::default);
        Self {
            secrets: Reloadable::new(secrets),
            now: Arc::new(now),
            path_prefix,
            generation_of: Arc::new(|_| 0),
            is_for_reports: false,
            by: None,
            login: None,
        }
    }

    /// Has links begin with the path under which the node is served. It is not signed.
    #[must_use]
    pub fn under(self, path_prefix: impl Fn() -> Arc<str> + Send + Sync + 'static) -> Self {
        Self { path_prefix: Arc::new(path_prefix), ..self }
    }

    /// Has a link end when the generation of its file's links changes. `generation_of` may lock the
    /// rows, so whoever is reading them signs with [`Self::while_reading`].
    #[must_use]
    pub fn with_generations(
        self,
        generation_of: impl Fn(FileId) -> u32 + Send + Sync + 'static,
    ) -> Self {
        Self { generation_of: Arc::new(generation_of), ..self }
    }

    /// Makes links to these files without locking the rows again. A second lock would wait behind a
    /// writer that waits for the first, and the node would apply nothing more.
    #[must_use]
    pub fn while_reading(&self, rows: &dyn View, files: &[FileId]) -> Self {
        let generations: Vec<(FileId, u32)> =
            files.iter().map(|id| (*id, link_generation(rows, *id))).collect();
        self.clone().with_generations(move |file| {
            generations.iter().find(|(id, _)| *id == file).map_or(0, |(_, generation)| *generation)
        })
    }

    /// Makes the links of reports, which also open a file that is withheld from everybody else.
    #[must_use]
    pub fn for_reports(&self) -> Self {
        Self { is_for_reports: true, ..self.clone() }
    }

    /// Makes links that end with these makers.
    #[must_use]
    pub fn ending_with(&self, provenance: &Provenance) -> Self {
        let by = (!provenance.is_empty()).then(|| provenance_to_text(provenance));
        Self { by, ..self.clone() }
    }

    /// The makers with whom a link ends. [`Self::verify`] it too.
    #[must_use]
    pub fn provenance_of(link: &str) -> Provenance {
        Link::parse(link).and_then(|link| provenance_from_text(link.by?)).unwrap_or_default()
    }

    /// Makes links that also end with a login.
    #[must_use]
    pub fn ending_with_login(self, login: &LinkLogin) -> Self {
        Self { login: Some(login.to_text()), ..self }
    }

    /// The login with which a link ends, if any. [`Self::verify`] it too.
    #[must_use]
    pub fn login_of(link: &str) -> Option<LinkLogin> {
        LinkLogin::from_text(Link::parse(link)?.login?)
    }

    /// Whether a link was made [for a report](Self::for_reports). [`Self::verify`] it too.
    #[must_use]
    pub fn is_of_report(&self, link: &str) -> bool {
        Link::parse(link).is_some_and(|link| {
            let mac = URL_SAFE_NO_PAD.decode(link.name).unwrap_or_default();
            self.secrets.get().verify(REPORT_PURPOSE, &[&link.address.file.0], &mac)
        })
    }

    /// Replaces the secrets, for all clones.
    pub fn set_secrets(&self, secrets: Secrets) {
        self.secrets.set(secrets);
    }

    /// The secrets in force.
    #[must_use]
    pub fn secrets(&self) -> Arc<Secrets> {
        self.secrets.get()
    }

    /// A link that lasts 24 to 48 hours. `name` is for people and for programs that save it.
    #[must_use]
    pub fn sign(&self, address: Address, name: &str) -> String {
        self.sign_until(address, name, ((self.now)().as_secs() / DAY_S + 2) * DAY_S)
    }

    /// A link that lasts for a time from now.
    #[must_use]
    pub fn sign_for(&self, address: Address, name: &str, time: Duration) -> String {
        self.sign_until(address, name, ((self.now)() + time).as_secs())
    }

    fn sign_until(&self, address: Address, name: &str, until_s: u64) -> String {
        let until = until_s.to_string();
        let file = address.file.to_string();
        let variant = address.variant.name();
        // A sender chooses the names in messages, but cannot make this one.
        let name = if self.is_for_reports {
            URL_SAFE_NO_PAD
                .encode(self.secrets.get().current.mac(REPORT_PURPOSE, &[&address.file.0]))
        } else {
            segment(name)
        };
        let signed = [&file, variant, &name, &until].map(str::as_bytes);
        let generation = self.generation_text(address.file, self.is_for_reports);
        let login = self.login.as_deref().map(signed_login);
        let signed =
            and_optional(signed, [self.by.as_deref(), generation.as_deref(), login.as_deref()]);
        let sig = URL_SAFE_NO_PAD.encode(self.secrets.get().current.mac(PURPOSE, &signed));
        let variant = match address.variant {
            Variant::Original => String::new(),
            Variant::Small | Variant::Large => format!("variant={variant}&"),
        };
        let name = utf8_percent_encode(&name, ESCAPED);
        let path_prefix = (self.path_prefix)();
        let by = self.by.as_ref().map(|by| format!("by={by}&")).unwrap_or_default();
        let login = self.login.as_ref().map(|login| format!("login={login}&")).unwrap_or_default();
        format!("{path_prefix}{PREFIX}{file}/{name}?{variant}{by}{login}until={until}&sig={sig}")
    }

    /// What a link names, and the seconds for which it still lasts.
    ///
    /// # Errors
    /// It is malformed, changed or expired, or of an earlier generation.
    pub fn verify(&self, link: &str) -> Result<(Address, u64), ErrorCode> {
        let is_of_report = self.is_of_report(link);
        let verified = Link::parse(link).and_then(|link| {
            let name: Vec<u8> = percent_decode_str(link.name).collect();
            let variant = link.address.variant.name();
            let signed = [link.file.as_bytes(), variant.as_bytes(), &name, link.until.as_bytes()];
            let generation = self.generation_text(link.address.file, is_of_report);
            let login = link.login.map(signed_login);
            let signed = and_optional(signed, [link.by, generation.as_deref(), login.as_deref()]);
            let sig = URL_SAFE_NO_PAD.decode(link.sig).ok()?;
            let left_s = link.until.parse::<u64>().ok()?.checked_sub((self.now)().as_secs())?;
            self.secrets.get().verify(PURPOSE, &signed, &sig).then_some((link.address, left_s))
        });
        verified.ok_or(ErrorCode::LinkInvalid)
    }

    /// What a signature covers of a file's generation. A report's link outlasts the message.
    fn generation_text(&self, file: FileId, is_of_report: bool) -> Option<String> {
        let generation = if is_of_report { 0 } else { (self.generation_of)(file) };
        (generation > 0).then(|| format!("generation {generation}"))
    }

    /// Replaces the addresses in a response or a push by links.
    #[must_use]
    pub fn add_to(&self, mut body: Body) -> Body {
        visit_contents(&mut body, &mut |content| self.add_to_content(content));
        match &mut body {
            Body::Conversation(conversation) => self.add_to_avatar(&mut conversation.avatar),
            Body::Conversations(page) => {
                page.conversations.iter_mut().for_each(|one| self.add_to_avatar(&mut one.avatar));
            }
            Body::Synced(synced) => self.add_to_avatars_of(synced),
            Body::Profiles(page) => {
                page.profiles.iter_mut().for_each(|one| self.add_to_avatar(&mut one.avatar));
            }
            Body::Group(group) => self.add_to_avatar(&mut group.avatar),
            Body::Groups(list) => {
                list.groups.iter_mut().for_each(|group| self.add_to_avatar(&mut group.avatar));
            }
            _ => {}
        }
        body
    }

    fn add_to_avatars_of(&self, synced: &mut pb::Synced) {
        use pb::change::Value;
        synced.conversations.iter_mut().for_each(|one| self.add_to_avatar(&mut one.avatar));
        synced.profiles.iter_mut().for_each(|profile| self.add_to_avatar(&mut profile.avatar));
        for value in synced.changes.iter_mut().flat_map(|change| &mut change.value) {
            if let Value::Conversation(pb::Conversation { avatar, .. })
            | Value::Profile(pb::Profile { avatar, .. }) = value
            {
                self.add_to_avatar(avatar);
            }
        }
    }

    /// Replaces the addresses in a message by links.
    pub fn add_to_message(&self, message: &mut pb::Message) {
        if let Some(content) = &mut message.content {
            self.add_to_content(content);
        }
    }

    /// Replaces the addresses in a content by links.
    pub fn add_to_content(&self, content: &mut pb::Content) {
        match &mut content.kind {
            Some(
                Kind::Image(pb::Image { file, thumbnail, large_thumbnail, .. })
                | Kind::Video(pb::Video { file, thumbnail, large_thumbnail, .. }),
            ) => self.add_to_file(file.as_mut(), &mut [thumbnail, large_thumbnail]),
            Some(Kind::Voice(pb::Voice { file, .. }) | Kind::File(pb::FileContent { file })) => {
                self.add_to_file(file.as_mut(), &mut []);
            }
            Some(Kind::Text(text)) => {
                let attachments = text.attachments.iter_mut().flat_map(|one| &mut one.kind);
                attachments.for_each(|attachment| self.add_to_attachment(attachment));
            }
            Some(Kind::Location(_) | Kind::Custom(_) | Kind::Merged(_) | Kind::Tip(_)) | None => {}
        }
    }

    fn add_to_attachment(&self, attachment: &mut pb::attachment::Kind) {
        use pb::attachment::Kind;
        match attachment {
            Kind::Image(pb::Image { file, thumbnail, large_thumbnail, .. })
            | Kind::Video(pb::Video { file, thumbnail, large_thumbnail, .. }) => {
                self.add_to_file(file.as_mut(), &mut [thumbnail, large_thumbnail]);
            }
            Kind::File(pb::FileContent { file }) => self.add_to_file(file.as_mut(), &mut []),
        }
    }

    fn add_to_file(&self, file: Option<&mut pb::File>, thumbnails: &mut [&mut String]) {
        if let Some(file) = file {
            self.replace(&mut file.url, &file.name);
        }
        thumbnails.iter_mut().for_each(|url| self.replace(url, "thumbnail"));
    }

    /// Replaces an avatar that is an address, or a link of any age, by a fresh link.
    pub fn add_to_avatar(&self, avatar: &mut String) {
        let Some(address) = address_in(avatar) else { return };
        let link = self.sign(address, "avatar");

        // An application that stored an absolute link expects one back.
        let server = avatar.split_once(PREFIX).filter(|(server, _)| server.contains("://"));
        *avatar = match server.zip(link.split_once(PREFIX)) {
            Some(((server, _), (_, rest))) => format!("{server}{PREFIX}{rest}"),
            None => link,
        };
    }

    fn replace(&self, url: &mut String, name: &str) {
        if let Some(address) = Address::parse(url) {
            *url = self.sign(address, name);
        }
    }
}

impl fmt::Debug for Links {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Links").finish_non_exhaustive()
    }
}

/// The login behind a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkLogin {
    /// The account.
    pub user: UserId,
    /// `None`: a back end has signed the user's token.
    pub session: Option<SessionId>,
    /// The account's epoch, which rises whenever all its tokens are revoked.
    pub epoch: u32,
}

impl LinkLogin {
    fn to_text(&self) -> String {
        let user = URL_SAFE_NO_PAD.encode(self.user.as_str());
        let session = self.session.map(|session| format!(".{}", session.0)).unwrap_or_default();
        format!("{user}.{}{session}", self.epoch)
    }

    fn from_text(text: &str) -> Option<Self> {
        let mut fields = text.split('.');
        let user = URL_SAFE_NO_PAD.decode(fields.next()?).ok()?;
        let user = str::from_utf8(&user).ok()?.parse().ok()?;
        let epoch = fields.next()?.parse().ok()?;
        let session = fields.next().map(str::parse::<u64>).transpose().ok()?.map(SessionId);
        Some(Self { user, session, epoch })
    }
}

/// The uploaded file that an address or a link names, with or without the server in front. The
/// signature does not matter: a sender's access to the file is checked by its id.
#[must_use]
pub fn address_in(url: &str) -> Option<Address> {
    Address::parse(url).or_else(|| Some(Link::parse(url.get(url.find(PREFIX)?..)?)?.address))
}

/// The fields of a link, as they are written.
struct Link<'a> {
    address: Address,
    file: &'a str,
    name: &'a str,
    by: Option<&'a str>,
    login: Option<&'a str>,
    until: &'a str,
    sig: &'a str,
}

impl<'a> Link<'a> {
    /// Other parameters are ignored: applications add their own to get past a cache.
    fn parse(link: &'a str) -> Option<Self> {
        let (path, query) = link.strip_prefix(PREFIX)?.split_once('?')?;
        let (file, name) = path.split_once('/')?;
        let parameter =
            |key: &str| query.split('&').find_map(|pair| pair.strip_prefix(key)?.strip_prefix('='));
        let variant = parameter("variant").map_or(Some(Variant::Original), Variant::named)?;
        let address = Address { file: file.parse().ok()?, variant };
        Some(Self {
            address,
            file,
            name,
            by: parameter("by"),
            login: parameter("login"),
            until: parameter("until")?,
            sig: parameter("sig")?,
        })
    }
}

/// The signed parts of a link: those of every link, and then its makers, generation and login.
fn and_optional<'a>(parts: [&'a [u8]; 4], optional: [Option<&'a str>; 3]) -> Vec<&'a [u8]> {
    parts.into_iter().chain(optional.into_iter().flatten().map(str::as_bytes)).collect()
}

/// What a signature covers of a login. No URL has a space, so it cannot be passed off as makers.
fn signed_login(login: &str) -> String {
    format!("login {login}")
}

/// A name as one segment of a path, which neither browsers nor proxies normalise.
fn segment(name: &str) -> String {
    let name = name.get(..name.floor_char_boundary(NAME_BYTES_MAX)).unwrap_or_default();
    if matches!(name, "" | "." | "..") {
        return "file".to_owned();
    }
    name.replace(|letter: char| letter.is_control() || matches!(letter, '/' | '\\'), "_")
}
