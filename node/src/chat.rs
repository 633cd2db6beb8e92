//! The start of chat, and the services around it: push, callbacks, files, SMS, exports and logins
//! by OIDC.

use std::sync::Arc;

use anyhow::Context as _;
use applications::SealingSecret;
use cluster_admin::EraseFiles;
use cluster_http::{
    ApiState,
    part::{Part, Routes, Stage},
    rest::Endpoints,
};
use cluster_raft::Role;
use im_core::open_rooms::OpenRooms;
use im_server::{Chat, Mint, ServiceContext, oidc::OidcLogins};
use live_origin::registry::BackEnd;
use platform_auth::Reloadable;
use platform_runtime::spawn;

use crate::{base::Base, config::Config};

/// Starts chat, and the tasks between it and the cluster.
pub(crate) fn start(
    Base { config, cluster, log, index, .. }: &Base,
    api: &ApiState,
    calls: OpenRooms,
) -> Chat {
    let config = im_server::Config {
        sign_up: config.chat.sign_up || config.dev,
        live_in_calls: !config.chat.live_in_calls_disabled,
        live_in_calls_open: config.chat.live_in_calls_open,
        calls_in_conversations: !config.chat.calls_disabled && config.room.auto_create,
        findable_by_default: config.chat.findable_by_default.or_else(|| config.dev.then_some(true)),
        oidc_session: config.chat.oidc.session(),
        oidc_unchecked_session: config.chat.oidc.unchecked_session(),
        node: log.node(),
        calls,
        offline_after: config.timeouts.offline(),
        limits: limits(config),
        ..im_server::Config::new(config.chat_secrets().current)
    };
    let mesh = cluster.mesh();
    let cluster = cluster.clone();
    let voters = move || {
        let nodes = cluster.status().nodes.into_iter();
        nodes.filter(|(_, (_, role))| *role == Role::Voter).map(|(node, _)| node).collect()
    };
    let (requests, events) = im_server::log::connect(log, &mesh, index.clone(), voters);
    im_server::log::run_removals(log);
    im_server::log::end_live_chats_with_rooms(log, config.live_in_calls);
    let chat = Chat::new(api, config, requests, Mint::system());
    spawn::task(chat.clone().run(events));
    chat
}

pub(crate) fn limits(config: &Config) -> im_server::Limits {
    config.chat.limits.over(im_server::Limits::default())
}

/// The six services around chat. Cheap to clone.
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
    pub(crate) fn start(base: &Base, chat: &Chat) -> anyhow::Result<Self> {
        let Base { config, cluster, log, shared, store, .. } = base;
        let context = ServiceContext {
            log: log.clone(),
            mesh: cluster.mesh(),
            chat: chat.clone(),
            keys: shared.keys.clone(),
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

        let worker = live_service::worker(&config.egress.worker);
        Ok(Self {
            callbacks: im_notify::callbacks::Callbacks::start(&config.callbacks, &context)?,
            push: im_notify::push::Push::start(&config.push, &context)?,
            files: im_server::files::Files::start(&config.files, &context, store, worker)
                .context("starting file storage")?,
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

    pub(crate) const fn chat(&self) -> &Chat {
        &self.context.chat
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
}

impl Part for ChatServices {
    type Settings = Config;

    fn routes(&self) -> Routes {
        let others = [
            self.push.endpoints(),
            self.files.endpoints(),
            self.sms.endpoints(),
            self.exporter.endpoints(),
            self.oidc.endpoints(),
        ];
        Routes::rest(others.into_iter().fold(self.callbacks.endpoints(), Endpoints::merge))
    }

    fn reload(&self, config: Config) {
        self.callbacks.reload(&config.callbacks);
        self.push.reload(&config.push);
        self.files.reload(&config.files);
        self.sms.reload(&config.sms);
        self.oidc.reload(&config.chat.oidc);
    }

    async fn stop(&self, stage: Stage) {
        if stage != Stage::Deliveries {
            return;
        }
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
