//! The parts of the product: which sources each has, and which files of scenarios try it.

/// A capability, or a group of them, that is tested as a whole.
pub(crate) struct Part {
    pub(crate) name: &'static str,
    /// How the paths of its sources begin. A file belongs to the parts that name the most of its
    /// path, so a domain or a page can be taken out of its crate's part. What several parts share,
    /// each of them names.
    pub(crate) sources: &'static [&'static str],
    /// How the paths of its files of scenarios begin, below `tests/`. A file may try several
    /// parts.
    pub(crate) scenarios: &'static [&'static str],
}

/// Every part. Tidy refuses a source or a file of scenarios that is in none.
#[rustfmt::skip]
pub(crate) const PARTS: &[Part] = &[
    Part {
        name: "node",
        sources: &[
            "Cargo.", ".cargo/", "proto/", "platform/runtime/src/spawn.", "state/machine/",
            "platform/", "node/gateway/", "node/", "state/machine/src/standing",
            "state/calls/src/shares/", "state/machine/src/makers.", "platform/auth/src/viewing.",
            "state/registry/", "state/calls/", "state/chat/", "state/cluster/", "state/library/",
            "state/streams/", "cluster/http/",
        ],
        scenarios: &[
            "e2e/api.", "e2e/call.", "e2e/chat.", "e2e/check.", "e2e/generated-clients.",
            "e2e/hostile.", "e2e/library/upload.", "e2e/limits.", "e2e/live/anywhere.",
            "e2e/metrics.", "e2e/prefix.", "e2e/privacy.", "e2e/readme.", "e2e/reference.",
            "e2e/reload.", "e2e/rights.", "e2e/routes.", "e2e/first-start.", "solo/counts.",
        ],
    },
    Part {
        name: "telemetry",
        sources: &[
            "platform/telemetry/src/logging/", "platform/metrics/",
            "platform/telemetry/src/traces/", "node/src/telemetry/", "cluster/admin/src/health/",
            "cluster/admin/src/process/monitor/", "platform/outbound/",
            "platform/runtime/src/conditions.", "cluster/admin/src/survey",
        ],
        scenarios: &[
            "e2e/health.", "e2e/metrics.", "e2e/monitoring.", "e2e/privacy.", "e2e/reference.",
            "e2e/traces.",
        ],
    },
    Part {
        name: "listeners",
        sources: &[
            "cluster/tls/", "sfu/turn/", "state/cluster/src/certificates/",
            "node/gateway/src/listen.", "node/gateway/src/downloads.", "node/gateway/src/http2.",
            "node/src/addresses.", "node/src/public_address.", "node/src/tls.", "node/src/turn.",
            "platform/runtime/src/descriptors/",
        ],
        scenarios: &[
            "e2e/balancer.", "e2e/connection-check.", "e2e/hostile.", "e2e/live/rtmps.",
            "e2e/prefix.", "e2e/public-address.", "e2e/resources.", "e2e/tls.", "e2e/turn.",
            "solo/transport.",
        ],
    },
    Part {
        name: "cluster",
        sources: &[
            "cluster/", "proto/src/level/", "state/machine/src/jobs/", "state/cluster/src/joins/",
            "node/src/cli.", "node/src/log.", "node/replica/", "node/src/upkeep.", "chaos/",
            "platform/runtime/src/background/",
        ],
        scenarios: &[
            "e2e/addresses.", "e2e/clock.", "e2e/cluster.", "e2e/faults.", "e2e/guides/production.",
            "e2e/guides/regions.", "e2e/health.", "e2e/join.", "e2e/level.", "e2e/operations.",
            "e2e/reference.", "e2e/resources.", "e2e/storage/backup.", "e2e/storage/disks.",
            "e2e/storage/upkeep.", "e2e/upgrade.", "e2e/voters.", "solo/failover.", "solo/span.",
            "solo/counts.",
        ],
    },
    Part {
        name: "storage",
        sources: &[
            "cluster/store/", "platform/files/", "cluster/admin/src/backup/",
            "cluster/admin/src/api/storage.", "state/cluster/src/backups",
            "state/machine/src/blobs/", "state/machine/src/losses.", "state/cluster/src/objects/",
            "state/machine/src/backup_table.",
        ],
        scenarios: &[
            "e2e/files/cluster.", "e2e/files/s3.", "e2e/files/tus.", "e2e/library/s3.",
            "e2e/library/storage.", "e2e/library/upload.", "e2e/operations.", "e2e/reference.",
            "e2e/storage/",
        ],
    },
    Part {
        name: "telephone",
        sources: &[
            "phone/", "state/telephony/", "live/mixer/src/phone/", "live/core/src/phone_protocol.",
            "node/src/phone.",
        ],
        scenarios: &["e2e/phone/", "e2e/guides/telephone."],
    },
    Part {
        name: "forwarding",
        sources: &["sfu/", "node/src/media.", "loadgen/", "web/src/stats/"],
        scenarios: &[
            "e2e/call.", "e2e/data.", "e2e/data-tracks.", "e2e/live/whep.", "e2e/load/",
            "e2e/liar.", "e2e/media/", "e2e/whip.", "solo/layers.", "solo/media/", "solo/span.",
            "solo/transport.", "solo/counts.",
        ],
    },
    Part {
        name: "rooms",
        sources: &[
            "rooms/", "state/rooms/", "state/machine/src/rooms.", "state/calls/src/data_blobs/",
            "state/streams/src/forwarding.", "state/calls/src/notes/", "node/gateway/src/twirp.",
            "cluster/http/src/twirp/", "node/gateway/src/forward/", "live/service/src/routes/api/",
            "live/service/src/routes/api/viewing.", "live/service/src/routes/api/shares.",
        ],
        scenarios: &[
            "e2e/api.", "e2e/call.", "e2e/cluster.", "e2e/data", "e2e/forward.", "e2e/guides/call.",
            "e2e/guides/from-livekit.", "e2e/hostile.", "e2e/notes.", "e2e/recover.",
            "e2e/reference.", "e2e/rights.", "e2e/room.", "e2e/webhooks.", "e2e/whip.",
            "solo/apps/react.", "solo/counts.", "solo/failover.", "solo/span.",
        ],
    },
    Part {
        name: "whip",
        sources: &["rooms/signal/src/whip/", "rooms/routes/src/whip/", "live/service/src/whip/"],
        scenarios: &["e2e/live/whep.", "e2e/live/whip.", "e2e/reference.", "e2e/whip."],
    },
    Part {
        name: "webhooks",
        sources: &["rooms/webhooks/", "platform/outbound/", "state/machine/src/outbox/"],
        scenarios: &["e2e/webhooks.", "e2e/live/sessions.", "e2e/live/tencent.", "e2e/reload."],
    },
    Part {
        name: "agents",
        sources: &[
            "rooms/routes/src/agent_workers/", "state/machine/src/agent", "state/calls/src/agents/",
            "rooms/routes/src/livekit/agents/", "rooms/routes/src/agents.",
            "rooms/routes/src/server_api/agent_dispatch.",
        ],
        scenarios: &[
            "e2e/agents/", "e2e/guides/voice-agent.", "e2e/reference.", "solo/apps/agents.",
        ],
    },
    Part {
        name: "call history",
        sources: &[
            "state/calls/src/call_history/", "rooms/control/src/history/",
            "rooms/routes/src/call_history.",
        ],
        scenarios: &["e2e/call-history.", "e2e/reference.", "solo/class."],
    },
    Part {
        name: "owned rooms",
        sources: &[
            "state/chat/src/rosters.", "node/meetings/", "state/calls/src/owned_rooms/",
            "state/machine/src/owned_room_table.", "web/src/home/", "web/src/recordings/",
            "web/src/streams/",
        ],
        scenarios: &[
            "e2e/jobs/specs.", "e2e/live/owned.", "e2e/reference.", "solo/jobs/pages.",
            "solo/owned-rooms.",
        ],
    },
    Part {
        name: "applications",
        sources: &[
            "node/applications/", "state/machine/src/application", "state/machine/src/usage",
            "state/machine/src/api_key", "state/machine/src/endings",
        ],
        scenarios: &[
            "e2e/applications.", "e2e/jobs/guards.", "e2e/reference.", "e2e/routes.", "e2e/usage.",
        ],
    },
    Part {
        name: "admission",
        sources: &[
            "state/machine/src/standing", "state/calls/src/admissions/",
            "state/machine/src/hosting.", "cluster/http/src/caller/co_hosts.",
            "state/machine/src/admission", "rooms/routes/src/api/admission.",
            "rooms/routes/src/admissions/", "platform/auth/src/invite_link", "node/src/invite.",
            "web/src/admission/",
        ],
        scenarios: &[
            "e2e/admission", "e2e/guides/calls-pages.", "e2e/reference.", "e2e/rights.",
            "solo/class.", "solo/jobs/pages.",
        ],
    },
    Part {
        name: "whiteboard",
        sources: &[
            "state/calls/src/board/", "rooms/routes/src/board/", "node/src/slides.",
            "web/src/board/", "web/src/core/",
        ],
        scenarios: &["e2e/board.", "e2e/reference.", "solo/board.", "solo/class."],
    },
    Part {
        name: "call page",
        sources: &[
            "web/", "node/gateway/src/web/", "web/src/core/", "web/src/style/", "web/src/words/",
            "web/src/chat/", "web/src/stats/",
        ],
        scenarios: &[
            "e2e/brand.", "e2e/connection-check.", "e2e/admission-page.", "e2e/guides/calls-pages.",
            "e2e/meeting.", "e2e/page.", "e2e/prefix.", "e2e/reference.", "solo/effects.",
            "e2e/firefox.", "e2e/jobs/specs.", "e2e/safari.",
        ],
    },
    Part {
        name: "console",
        sources: &[
            "cluster/operators/", "state/cluster/src/operators/", "state/cluster/src/audit_log/",
            "state/machine/src/operator_table.", "node/src/operator.", "node/src/setup_link.",
            "im/server/src/oidc/", "state/chat/src/oidc_bindings/", "web/src/messages/account/",
            "web/src/console", "web/src/core/", "web/src/style/", "web/src/words/",
            "platform/http/src/oidc/", "platform/outbound/", "platform/http/src/password/",
        ],
        scenarios: &[
            "e2e/console.", "e2e/operators/", "e2e/reference.", "e2e/routes.", "e2e/sms/page.",
            "solo/library/pages.",
        ],
    },
    Part {
        name: "chat",
        sources: &[
            "im/", "state/chat/", "proto/src/folding/", "proto/src/im", "state/machine/src/chat",
            "state/chat/src/chat_invitations/", "state/machine/src/erasure_table.",
            "state/registry/personal_data.", "state/chat/src/exports/",
            "platform/http/src/password/", "platform/http/src/protojson/",
            "state/chat/src/reports/", "node/src/search_index.", "proto/schema/", "proto/chat/",
            "im/server/src/viewers.", "state/chat/src/erasures/", "state/chat/src/audience.",
            "state/chat/src/gifts/", "state/chat/src/envelopes/",
        ],
        scenarios: &[
            "e2e/chat.", "e2e/chat/", "e2e/guides/chat-app.", "e2e/guides/from-slack.",
            "e2e/livechat.", "e2e/reference.", "e2e/rights.", "e2e/sdk/conformance.", "solo/counts.",
        ],
    },
    Part {
        name: "chat clients",
        sources: &[
            "sdk/", "proto/schema/", "proto/chat/", "web/im/", "examples/terminal-chat/",
            "tests/conformance/", "examples/expo-chat/",
        ],
        scenarios: &[
            "e2e/chat.", "e2e/chat/stored-client.", "e2e/guides/chat-app.", "e2e/reference.",
            "e2e/sdk/",
        ],
    },
    Part {
        name: "chat page",
        sources: &[
            "web/im/", "web/src/chat/", "web/src/core/", "web/src/messages/", "web/src/worker/",
            "web/src/style/", "web/src/words/", "web/src/components/",
        ],
        scenarios: &[
            "e2e/chat/page.", "e2e/chatpage.", "e2e/files/page.", "e2e/push/browser.",
            "e2e/jobs/specs.", "e2e/safari.", "e2e/sdk/react.",
        ],
    },
    Part {
        name: "embedding",
        sources: &[
            "web/", "node/gateway/src/web/", "web/src/core/", "web/src/frame", "web/src/messages/",
        ],
        scenarios: &["e2e/embed/"],
    },
    Part {
        name: "files",
        sources: &[
            "im/server/src/files/", "state/chat/src/files/", "platform/formats/", "node/src/chat.",
            "state/machine/src/chat_files/", "live/mixer/src/thumbnail", "live/mixer/src/main.",
            "live/mixer/src/sandbox", "platform/runtime/src/worker.",
        ],
        scenarios: &["e2e/files/", "e2e/reference."],
    },
    Part {
        name: "push",
        sources: &[
            "im/notify/src/push/", "im/notify/src/providers/", "state/chat/src/push/",
            "platform/outbound/", "state/machine/src/web_push.",
        ],
        scenarios: &["e2e/live/details.", "e2e/push/", "e2e/reference."],
    },
    Part {
        name: "callbacks",
        sources: &[
            "im/notify/src/callbacks/", "platform/outbound/", "state/chat/src/callbacks/",
            "state/machine/src/callback_", "im/server/src/review/",
        ],
        scenarios: &["e2e/callbacks/", "e2e/live/control.", "e2e/reference."],
    },
    Part {
        name: "sms",
        sources: &[
            "im/notify/src/sms/", "im/notify/src/carriers/", "state/chat/src/sms/",
            "platform/outbound/",
        ],
        scenarios: &["e2e/reference.", "e2e/sms/"],
    },
    Part {
        name: "streams",
        sources: &[
            "live/", "node/src/live/", "node/gateway/src/sendfile/",
            "state/streams/src/stream_bans/", "state/streams/src/stream_sessions/", "live/mixer/",
            "live/core/src/rtp/", "live/service/src/live_to_rtp/", "platform/outbound/",
        ],
        scenarios: &[
            "e2e/guides/go-live.", "e2e/live/anywhere.", "e2e/live/codecs.", "e2e/live/control.",
            "e2e/live/encoders.", "e2e/live/moving.", "e2e/live/one-stream.", "e2e/live/origin.",
            "e2e/live/pull.", "e2e/live/rtmps.", "e2e/live/sessions.", "e2e/live/srt.",
            "e2e/live/stalled.", "e2e/live/tencent.", "e2e/live/transcoding.",
            "e2e/live/transport-stream.", "e2e/live/whep.", "e2e/live/whip.", "e2e/reference.",
            "solo/counts.",
        ],
    },
    Part {
        name: "audience",
        sources: &[
            "live/service/src/viewers/", "state/streams/src/stream_details/",
            "state/streams/src/stream_viewers/", "live/service/src/routes/stream_details.",
            "live/service/src/routes/audience.", "node/src/streams.",
            "live/service/src/routes/viewers.", "live/service/src/routes/viewer_tokens.",
            "web/src/watch", "web/src/player/", "web/src/core/", "web/src/style/", "web/src/words/",
            "web/src/chat/", "live/service/src/routes/api/viewing.", "im/server/src/viewers.",
            "platform/auth/src/viewing.", "live/service/src/routes/posters.",
            "live/service/src/routes/stream_links.", "state/chat/src/chat_moderation/",
            "im/server/src/live_moderation.",
        ],
        scenarios: &[
            "e2e/jobs/live.", "e2e/live/details.", "e2e/live/watch", "e2e/livechat.",
            "e2e/reference.",
        ],
    },
    Part {
        name: "edges",
        sources: &[
            "live/origin/src/edge/", "live/service/src/edges/", "node/gateway/src/edge.",
            "node/src/edge.", "node/src/config/edge.", "platform/outbound/",
        ],
        scenarios: &["e2e/live/edges.", "e2e/reference."],
    },
    Part {
        name: "egress",
        sources: &[
            "live/mixer/", "live/core/src/mix", "live/core/src/passthrough", "live/core/src/rtp/",
            "live/service/src/egress/", "live/service/src/forwarding/", "proto/src/egress",
            "state/rooms/src/egress/", "state/machine/src/egress/", "state/streams/src/links/",
            "state/machine/src/path_claims/", "state/calls/src/shares/",
            "state/machine/src/makers.", "live/service/src/routes/api/shares.",
            "state/streams/src/mixes/", "live/service/src/routes/api/egress",
            "live/service/src/routes/egress/", "live/service/src/routes/links.",
            "live/service/src/routes/targets.", "web/src/live/", "live/mixer/src/thumbnail",
            "live/mixer/src/main.", "live/mixer/src/sandbox", "platform/runtime/src/worker.",
            "live/service/src/server_api/egress", "web/src/chat/", "web/src/core/",
        ],
        scenarios: &[
            "e2e/live/cutoff.", "e2e/live/egress-limits.", "e2e/live/forwarding.",
            "e2e/live/takeover.", "e2e/live/transcoding.", "e2e/reference.", "solo/egress.",
            "solo/live/co-hosting.", "solo/live/egress",
        ],
    },
    Part {
        name: "mini programs",
        sources: &[
            "live/service/src/rtmp_sessions/", "live/origin/src/registry/calls.",
            "rooms/routes/src/livekit/join/peerless.", "node/src/streams.",
            "examples/mini-program/",
        ],
        scenarios: &["e2e/guides/calls-pages.", "e2e/live/mini-program.", "e2e/reference."],
    },
    Part {
        name: "ingress",
        sources: &[
            "live/service/src/ingress/", "state/rooms/src/ingress/", "state/machine/src/ingress.",
            "state/calls/src/shares/", "state/machine/src/makers.",
            "live/service/src/routes/api/shares.", "live/service/src/routes/api/ingress.",
            "live/service/src/routes/ingress.", "live/mixer/", "live/core/src/rtp/",
            "live/service/src/live_to_rtp/", "live/service/src/server_api/ingress",
            "live/service/src/pull/ingress_url.",
        ],
        scenarios: &["e2e/live/ingress", "e2e/reference."],
    },
    Part {
        name: "recording",
        sources: &[
            "live/core/src/record", "live/origin/src/record/", "live/service/src/recording/",
            "state/streams/src/recordings/", "media/live/src/recorded_assets/",
            "live/service/src/server_api/egress",
        ],
        scenarios: &[
            "e2e/library/recordings.", "e2e/live/recording", "e2e/reference.",
            "solo/live/egress-exports.", "solo/live/egress-recording.",
        ],
    },
    Part {
        name: "stream failover",
        sources: &[
            "live/core/src/failover/", "live/origin/src/registry/failover.",
            "media/live/src/failover/", "media/live/src/rerun/",
        ],
        scenarios: &[
            "e2e/live/failover.", "e2e/reference.", "solo/live/co-hosting.", "solo/live/failover.",
        ],
    },
    Part {
        name: "library",
        sources: &[
            "media/", "state/library/src/library/", "node/src/library/", "platform/outbound/",
            "state/machine/src/dates.", "state/machine/src/path_claims/", "platform/formats/",
        ],
        scenarios: &[
            "e2e/guides/video-site.", "e2e/library/bad-input.", "e2e/library/busy.",
            "e2e/library/catalog.", "e2e/library/fetch.", "e2e/library/mirror.", "e2e/library/s3.",
            "e2e/library/storage.", "e2e/library/tasks.", "e2e/library/upload.", "e2e/reference.",
            "e2e/library/watch-keys.",
        ],
    },
    Part {
        name: "library playback",
        sources: &[
            "media/package/", "media/library/src/playback/", "media/live/src/renditions/",
            "media/model/src/subtitles/", "web/src/player/", "web/src/embed.", "web/src/words/",
            "platform/formats/",
        ],
        scenarios: &[
            "e2e/library/generated-files.", "e2e/library/headers.", "e2e/library/play",
            "e2e/library/real-files.", "e2e/library/renditions.", "e2e/library/subtitles.",
            "e2e/library/tracks.", "e2e/reference.",
        ],
    },
    Part {
        name: "library tasks",
        sources: &[
            "media/steps/src/inspect/", "media/model/", "media/sandbox/", "media/steps/",
            "media/tasks/", "state/library/src/tasks/",
        ],
        scenarios: &[
            "e2e/library/bad-input.", "e2e/library/busy.", "e2e/library/codes.",
            "e2e/library/enhancement.", "e2e/library/erasing.", "e2e/library/headers.",
            "e2e/library/inspection.", "e2e/library/newest-ffmpeg.", "e2e/library/picture.",
            "e2e/library/processing.", "e2e/library/takeover.", "e2e/library/tasks.",
            "e2e/library/stills.", "e2e/library/tracks.", "e2e/jobs/library.", "e2e/reference.",
        ],
    },
    Part {
        name: "library analysis",
        sources: &[
            "media/sandbox/src/engines/", "media/steps/src/review/", "media/speech/src/scenes/",
            "media/speech/", "media/vision/", "media/speech/src/dubbing/",
            "media/sandbox/src/onnx.", "node/src/models/",
        ],
        scenarios: &[
            "e2e/library/captions.", "e2e/library/engines.", "e2e/library/erasing.",
            "e2e/library/faces.", "e2e/library/language.", "e2e/library/live-analysis.",
            "e2e/library/local-language.", "e2e/library/review.", "e2e/library/scenes.",
            "e2e/library/speech-json.", "e2e/reference.",
        ],
    },
    Part {
        name: "live tasks",
        sources: &["media/live/", "media/tasks/src/pages/"],
        scenarios: &[
            "e2e/library/captions.", "e2e/library/live-", "e2e/library/page-takeover.",
            "e2e/library/recordings.", "e2e/reference.", "solo/library/pages.",
        ],
    },
    Part {
        name: "Tencent's APIs",
        sources: &["media/compat/"],
        scenarios: &[
            "e2e/guides/from-tencent.", "e2e/library/mps.", "e2e/library/vod.", "e2e/live/tencent.",
            "e2e/reference.",
        ],
    },
    Part {
        name: "manual",
        sources: &["node/manual/", "node/gateway/src/web/manual.", "node/src/book."],
        scenarios: &["e2e/reference."],
    },
    Part {
        name: "packages",
        sources: &["Dockerfile", ".dockerignore", "deploy/", "xtask/src/package/"],
        scenarios: &["e2e/balancer.", "e2e/jobs/newcomer.", "e2e/monitoring.", "e2e/package."],
    },
];

impl Part {
    /// Whether a file of scenarios tries this part.
    pub(crate) fn has_scenarios(&self, path: &str) -> bool {
        let Some(path) = path.strip_prefix("tests/") else { return false };
        self.scenarios.iter().any(|start| path.starts_with(start))
    }

    /// How many bytes of a source's path this part names.
    fn named_bytes(&self, path: &str) -> Option<usize> {
        self.sources.iter().filter(|start| path.starts_with(*start)).map(|start| start.len()).max()
    }
}

/// The parts that a source belongs to.
pub(crate) fn parts_of<'a>(parts: &'a [Part], path: &str) -> Vec<&'a Part> {
    let Some(most) = parts.iter().filter_map(|part| part.named_bytes(path)).max() else {
        return Vec::new();
    };
    parts.iter().filter(|part| part.named_bytes(path) == Some(most)).collect()
}

/// Whether a path is that of a file of scenarios that `test` and `test --changed` may run. The
/// tests in other folders have steps and commands of their own.
pub(crate) fn is_scenario_file(path: &str) -> bool {
    let is_in_folder = ["tests/e2e/", "tests/solo/"].iter().any(|folder| path.starts_with(folder));
    is_in_folder && path.ends_with(".test.mjs")
}
