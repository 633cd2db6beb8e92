//! The services around chat: push, callbacks, files, SMS, exports and logins by OIDC.

use std::sync::Arc;

use anyhow::Context as _;
use applications::SealingSecret;
use cluster_admin::EraseFiles;
use cluster_http::rest::Endpoints;
use cluster_log::LogClient;
use cluster_mesh::Mesh;
use cluster_store::Store;
use im_server::{Chat, ServiceContext, oidc::OidcLogins};
use live_origin::registry::BackEnd;
use platform_auth::{Keys, Reloadable};

use crate::config::Config;

/// All six. Cheap to clone.
#[derive(Clone)]
pub(crate) struct ChatServices {
    context: ServiceContext,
    callbacks: im_notify::callbacks::Callbacks,
    push: im_notify::push::Push,
    files: im_server::files::Files,
    sms: im_notify::sms::Sms,
    exporter: im_server::export::Exporter,
    oidc: OidcLogins,
}

impl ChatServices {
    pub(crate) fn start(
        config: &Config,
        keys: &Keys,
        mesh: Mesh,
        log: &LogClient,
        store: &Store,
        chat: &Chat,
    ) -> anyhow::Result<Self> {
        let context = ServiceContext {
            log: log.clone(),
            mesh,
            chat: chat.clone(),
            keys: keys.clone(),
            secrets: Reloadable::new(config.chat_secrets()),
            data: config.data.clone(),
            is_dev: config.dev,
        };
        let sms_secrets = config.keyring.kept_secrets(SealingSecret::Sms);
        let sms = im_notify::sms::Sms::start(&config.sms, sms_secrets, &context)?;
        let phones = sms.clone();
        let sections: Vec<im_server::export::Section> = vec![
            Box::new(im_notify::push::personal_data),
            Box::new(im_server::oidc::personal_data),
            Box::new(meetings::personal_data),
            Box::new(move |rows, user| phones.personal_data(rows, user)),
        ];

        Ok(Self {
            callbacks: im_notify::callbacks::Callbacks::start(&config.callbacks, &context)?,
            push: im_notify::push::Push::start(&config.push, &context)?,
            files: crate::files::start(config, &context, store).context("starting file storage")?,
            sms,
            exporter: im_server::export::Exporter::start(&context, store, sections),
            oidc: OidcLogins::start(&config.chat.oidc, chat, config.lasting_chat_secrets())?,
            context,
        })
    }

    /// Checks their sections, and the files that those name.
    pub(crate) fn check(config: &Config) -> anyhow::Result<()> {
        config.callbacks.check()?;
        config.push.check()?;
        config.files.check()?;
        if !config.dev {
            config.sms.require_secret()?;
        }
        Ok(config.sms.check()?)
    }

    pub(crate) fn endpoints(&self) -> Endpoints<()> {
        let others = [
            self.push.endpoints(),
            self.files.endpoints(),
            self.sms.endpoints(),
            self.exporter.endpoints(),
            self.oidc.endpoints(),
        ];
        others.into_iter().fold(self.callbacks.endpoints(), Endpoints::merge)
    }

    pub(crate) fn stream_back_end(&self) -> Arc<dyn BackEnd> {
        self.callbacks.stream_back_end()
    }

    pub(crate) fn erase_files(&self) -> EraseFiles {
        let files = self.files.clone();
        Box::new(move || {
            let files = files.clone();
            Box::pin(async move { files.erase_deleted().await })
        })
    }

    pub(crate) fn set_secrets(&self, config: &Config) {
        let secrets = config.chat_secrets();
        self.context.chat.set_secrets(&secrets, &config.lasting_chat_secret());
        self.context.secrets.set(secrets);
        self.oidc.set_secrets(config.lasting_chat_secrets());
        self.sms.set_kept_secrets(config.keyring.kept_secrets(SealingSecret::Sms));
    }

    pub(crate) fn reload(&self, config: &Config) {
        self.callbacks.reload(&config.callbacks);
        self.push.reload(&config.push);
        self.files.reload(&config.files);
        self.sms.reload(&config.sms);
        self.oidc.reload(&config.chat.oidc);
    }

    pub(crate) async fn stop(&self) {
        tokio::join!(
            self.callbacks.stop(),
            self.push.stop(),
            self.files.stop(),
            self.sms.stop(),
            self.exporter.stop(),
            self.oidc.stop()
        );
    }
}
