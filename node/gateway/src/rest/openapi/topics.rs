//! The parts and topics of the manual, by which the page at /docs/api groups the operations.
//!
//! They stand in the extensions `x-parts` of the document and `x-topic` of an operation, because
//! generated clients name their modules after `tags`.

use serde_json::{Value, json};

/// A topic's name, its page below docs/ without the ending, and how the paths of its operations
/// begin. An operation belongs to the topic with the longest such prefix.
type Topic = (&'static str, &'static str, &'static [&'static str]);

/// The parts of docs/SUMMARY.md that have operations. No two topics have the same name.
const PARTS: [(&str, &[Topic]); 7] = [
    ("Calls", CALLS),
    ("Chat", CHAT),
    ("Notifications", NOTIFICATIONS),
    ("Live streams", STREAMS),
    ("Media library", LIBRARY),
    ("Operating", OPERATING),
    ("Clusters", CLUSTERS),
];

const CALLS: &[Topic] = &[
    ("Rooms", "calls/rooms", &["/twirp/livekit.RoomService", "/rtc", "/v1/rooms/{room}/notes"]),
    ("Access tokens", "calls/tokens", &["/v1/token"]),
    (
        "Meetings",
        "calls/meetings",
        &[
            "/v1/rooms/{room}/admission",
            "/v1/rooms/{room}/invite-links",
            "/v1/rooms/{room}/knock",
            "/v1/rooms/{room}/meeting",
            "/v1/rooms/{room}/visitors",
        ],
    ),
    (
        "The host's tools",
        "calls/host-tools",
        &[
            "/v1/rooms/{room}/polls",
            "/v1/rooms/{room}/private-messages",
            "/v1/rooms/{room}/recordings",
        ],
    ),
    ("Breakout rooms", "calls/breakout-rooms", &["/v1/rooms/{room}/breakouts"]),
    (
        "Rooms that accounts own",
        "calls/owned-rooms",
        &["/v1/owned-rooms", "/v1/room-owners", "/v1/short-links"],
    ),
    (
        "Owned streams and shared recordings",
        "calls/owned-streams",
        &["/v1/owned-recordings", "/v1/owned-streams", "/v1/recording-links", "/v1/stream-links"],
    ),
    ("Whiteboard", "calls/whiteboard", &["/v1/rooms/{room}/board"]),
    (
        "Data messages",
        "calls/data-messages",
        &["/twirp/livekit.RoomService/PerformRpc", "/twirp/livekit.RoomService/SendData"],
    ),
    ("WHIP and WHEP", "calls/whip", &["/whep", "/whip"]),
    ("Agents", "calls/agents", &["/agent", "/twirp/livekit.AgentDispatchService", "/v1/agents"]),
    (
        "Telephone",
        "calls/telephone",
        &["/twirp/livekit.SIP", "/v1/rooms/{room}/dial-in", "/v1/sip"],
    ),
    (
        "Mini programs",
        "calls/mini-programs",
        &["/v1/rooms/{room}/rtmp-sessions", "/v1/rtmp-session"],
    ),
    (
        "Egress",
        "calls/egress",
        &["/twirp/livekit.Egress", "/v1/rooms/{room}/audience", "/v1/rooms/{room}/egress"],
    ),
    ("Ingress", "calls/ingress", &["/twirp/livekit.Ingress", "/v1/rooms/{room}/ingress"]),
    ("Webhooks", "calls/webhooks", &["/v1/webhooks"]),
    ("The history of calls", "calls/history", &["/v1/history"]),
];

const CHAT: &[Topic] = &[
    (
        "Accounts and logins",
        "chat/accounts",
        &[
            "/v1/account",
            "/v1/rosters",
            "/v1/accounts",
            "/v1/devices",
            "/v1/people",
            "/v1/presence",
            "/v1/profile",
            "/v1/profiles",
            "/v1/sessions",
        ],
    ),
    ("Friends and blocks", "chat/accounts", &["/v1/blocks", "/v1/follows", "/v1/friends"]),
    (
        "Logging in by OpenID Connect",
        "chat/oidc",
        &["/v1/accounts/{user}/oidc", "/v1/sessions/oidc"],
    ),
    (
        "Conversations and messages",
        "chat/rest",
        &[
            "/im/v1/ws",
            "/v1/conversations",
            "/v1/delivered",
            "/v1/messages",
            "/v1/settings",
            "/v1/sync",
            "/v1/unread",
        ],
    ),
    ("Groups", "chat/groups", &["/v1/group-invitation", "/v1/groups"]),
    (
        "Communities and channels",
        "chat/channels",
        &["/v1/communities", "/v1/groups/{group}/channels"],
    ),
    (
        "Threads and scheduled messages",
        "chat/threads",
        &["/v1/conversations/{conversation}/threads", "/v1/scheduled", "/v1/threads"],
    ),
    ("Files in chat", "chat/files", &["/v1/files", "/v1/uploads"]),
    ("Searching messages", "chat/search", &["/v1/search"]),
    (
        "Calls in conversations",
        "chat/calls",
        &["/v1/conversations/{conversation}/call", "/v1/ringing"],
    ),
    (
        "Live chat",
        "chat/live-chat",
        &["/v1/rooms/{room}/invitations", "/v1/rooms/{room}/live", "/v1/streams/{stream}/pass"],
    ),
    (
        "Gifts and red envelopes",
        "chat/gifts",
        &["/v1/rooms/{room}/live/envelopes", "/v1/rooms/{room}/live/gifts"],
    ),
    ("Reports", "chat/reports", &["/v1/groups/{group}/reports", "/v1/reports"]),
    (
        "Personal data",
        "chat/personal-data",
        &[
            "/v1/accounts/{user}/export",
            "/v1/accounts/{user}/messages",
            "/v1/erasures",
            "/v1/groups/{group}/members/{user}/messages",
            "/v1/message-removals",
        ],
    ),
    ("Callbacks", "chat/callbacks", &["/v1/callbacks"]),
    (
        "Importing chat data",
        "chat/import",
        &[
            "/v1/accounts/import",
            "/v1/conversations/{conversation}/messages/import",
            "/v1/friends/import",
            "/v1/groups/import",
            "/v1/groups/{group}/members/import",
            "/v1/import",
        ],
    ),
];

const NOTIFICATIONS: &[Topic] = &[
    ("Push notifications", "chat/push", &["/v1/push"]),
    ("SMS", "chat/sms", &["/v1/sms"]),
    (
        "Logging in by SMS code",
        "chat/sms-login",
        &["/v1/phone", "/v1/sessions/sms", "/v1/sms/codes"],
    ),
    ("SMS carriers", "chat/sms-carriers", &["/v1/sms/carriers"]),
];

const STREAMS: &[Topic] = &[
    ("Live streams", "streaming/streams", &["/v1/streams", "/whip/live"]),
    ("Play a live stream", "streaming/playback", &["/embed/live", "/live", "/whep/live"]),
    ("Stream keys and signed URLs", "streaming/signed-urls", &["/v1/streams/{stream}/links"]),
    ("Restreaming", "streaming/forwarding", &["/v1/streams/{stream}/targets"]),
    (
        "Recording",
        "streaming/recording",
        &["/live/{stream}/recorded", "/v1/recordings", "/v1/streams/{stream}/recording"],
    ),
    (
        "The watch page",
        "streaming/watch-page",
        &[
            "/v1/push/reminder",
            "/v1/stream-details",
            "/v1/streams/{stream}/details",
            "/v1/streams/{stream}/host-links",
            "/v1/streams/{stream}/poster",
        ],
    ),
    (
        "Kicks and bans",
        "streaming/bans",
        &[
            "/v1/stream-bans",
            "/v1/streams/{stream}/ban",
            "/v1/streams/{stream}/publisher",
            "/v1/streams/{stream}/viewers/ban",
        ],
    ),
    (
        "Events and viewers",
        "streaming/events",
        &["/v1/streams/{stream}/statistics", "/v1/streams/{stream}/viewers"],
    ),
    ("The health of a stream", "streaming/health", &["/v1/streams/{stream}/health"]),
    ("Guests and reruns", "streaming/inputs", &["/v1/streams/{stream}/rerun"]),
    ("Backup encoder and slate", "streaming/backup-encoder", &["/v1/streams/{stream}/failover"]),
    ("Co-hosting", "streaming/co-hosting", &["/v1/rooms/{room}/links", "/v1/streams/{stream}/mix"]),
    ("Edges", "streaming/edges", &["/v1/edge", "/v1/edges"]),
    (
        "Tasks on live streams",
        "streaming/tasks",
        &["/live/{stream}/captions", "/v1/streams/{stream}/tasks"],
    ),
];

const LIBRARY: &[Topic] = &[
    (
        "Assets",
        "library/assets",
        &["/v1/assets", "/v1/categories", "/v1/events", "/v1/library/transcripts"],
    ),
    (
        "Uploads and storage",
        "library/uploads",
        &[
            "/v1/assets/uploads",
            "/v1/assets/{id}/original",
            "/v1/library/usage",
            "/v1/signed-uploads",
        ],
    ),
    ("Recordings and clips", "library/recordings", &["/v1/streams/{stream}/clips"]),
    (
        "Playback and encryption",
        "library/playback",
        &[
            "/library",
            "/v1/assets/{id}/encryption",
            "/v1/assets/{id}/play",
            "/v1/library/statistics",
            "/v1/library/viewers",
        ],
    ),
    ("Publishing and replacing", "library/publishing", &["/v1/assets/{id}/publication"]),
    ("Player", "library/player", &["/embed/{asset}", "/v1/oembed"]),
    (
        "Tracks and versions",
        "library/tracks",
        &[
            "/v1/assets/{id}/chapters",
            "/v1/assets/{id}/played",
            "/v1/assets/{id}/refresh",
            "/v1/assets/{id}/subtitles",
            "/v1/assets/{id}/tracks",
        ],
    ),
    ("Tasks", "library/tasks", &["/v1/tasks"]),
    (
        "Templates and automatic workflows",
        "library/templates",
        &["/v1/orchestrations", "/v1/templates"],
    ),
    ("Review", "library/review", &["/v1/assets/{id}/review"]),
    ("Page recording", "library/page-recording", &["/v1/pages"]),
    ("Tencent Cloud's APIs", "library/mps", &["/tc3"]),
];

const OPERATING: &[Topic] = &[
    ("Configuration", "operating/configuration", &["/v1/config"]),
    ("The console", "operating/console", &["/v1/console", "/v1/figures", "/v1/titles"]),
    ("Operators and the audit log", "operating/operators", &["/v1/audit-log", "/v1/operators"]),
    ("API keys", "operating/api-keys", &["/v1/keys", "/v1/cluster/rotate-seed"]),
    ("Applications", "operating/applications", &["/v1/applications"]),
    ("Usage", "operating/usage", &["/v1/usage"]),
    (
        "Day-to-day operations",
        "operating/operations",
        &["/v1/health", "/v1/jobs", "/v1/openapi.json"],
    ),
    ("Monitoring", "operating/monitoring", &["/healthz", "/metrics", "/readyz"]),
    ("Repair a node", "operating/repair", &["/v1/time"]),
    (
        "Stored files",
        "operating/storage",
        &[
            "/v1/nodes/{node}/compact",
            "/v1/nodes/{node}/scrub",
            "/v1/nodes/{node}/upkeep",
            "/v1/storage",
        ],
    ),
    ("Backup and restore", "operating/backup", &["/v1/backup"]),
    ("Upgrades", "operating/upgrade", &["/v1/level", "/v1/nodes/{node}/restart"]),
];

const CLUSTERS: &[Topic] = &[
    ("Forming a cluster", "operating/cluster", &["/v1/join-tokens", "/v1/nodes"]),
    ("Failover and draining", "operating/failover", &["/v1/nodes/drain"]),
    ("Regions", "operating/regions", &["/settings/regions", "/v1/nearest"]),
];

/// The parts with their topics, and the address of each topic's page below /docs.
pub(super) fn parts() -> Value {
    let topic = |(name, page, _): &Topic| json!({ "name": name, "page": format!("{page}.html") });
    let part = |(name, topics): (&str, &[Topic])| {
        let topics: Vec<Value> = topics.iter().map(topic).collect();
        json!({ "name": name, "topics": topics })
    };
    PARTS.into_iter().map(part).collect()
}

/// The name of a path's topic; `None`: the tables above lack the path.
pub(super) fn topic_of(path: &str) -> Option<&'static str> {
    let mut found = None;
    let mut longest = 0;
    for (name, _, prefixes) in PARTS.into_iter().flat_map(|(_, topics)| topics) {
        for prefix in *prefixes {
            if prefix.len() > longest && begins_with(path, prefix) {
                found = Some(*name);
                longest = prefix.len();
            }
        }
    }
    found
}

/// Whether a path begins with the whole segments of `prefix`.
fn begins_with(path: &str, prefix: &str) -> bool {
    path.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}
