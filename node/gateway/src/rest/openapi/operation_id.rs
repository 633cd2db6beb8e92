//! Names of operations, which generated clients give to their functions.
//!
//! A name follows from method and path alone, so it lasts as long as its route.

/// Routes whose derived name would mislead.
const NAMED: &[(&str, &str, &str)] = &[
    ("POST", "/v1/accounts", "signUp"),
    ("POST", "/v1/accounts/{user}/export", "exportAccount"),
    ("GET", "/v1/account", "getOwnAccount"),
    ("PUT", "/v1/account/rules", "setOwnRules"),
    ("POST", "/v1/sessions", "logIn"),
    ("POST", "/v1/sessions/sms", "logInBySms"),
    ("GET", "/v1/sessions/oidc", "getOidcInfo"),
    ("POST", "/v1/sessions/oidc/start", "startOidcLogIn"),
    ("POST", "/v1/sessions/oidc/finish", "logInByOidc"),
    ("POST", "/v1/console/setup", "createFirstOperator"),
    ("POST", "/v1/console/setup/check", "checkSetupLink"),
    ("POST", "/v1/sessions/refresh", "refreshSession"),
    ("DELETE", "/v1/sessions/current", "logOut"),
    ("POST", "/v1/conversations/{conversation}/messages", "sendToConversation"),
    ("POST", "/v1/messages", "sendMessage"),
    ("POST", "/v1/import/dry-run", "dryRunImport"),
    ("PUT", "/v1/conversations/{conversation}/messages/{seq}", "editMessage"),
    ("PUT", "/v1/groups/{group}/mute", "muteGroup"),
    ("PUT", "/v1/groups/{group}/mutes/{user}", "muteGroupMember"),
    ("POST", "/v1/groups/{group}/members", "addGroupMembers"),
    ("POST", "/v1/groups/{group}/joins/{user}", "answerGroupJoin"),
    ("POST", "/v1/groups/{group}/counters/{name}", "changeGroupCounter"),
    ("GET", "/v1/friends/groups", "listFriendGroups"),
    ("POST", "/v1/friends/groups", "setFriendGroup"),
    ("GET", "/v1/friends/requests", "listFriendRequests"),
    ("POST", "/v1/friends/requests", "requestFriend"),
    ("POST", "/v1/friends/requests/{user}/answer", "answerFriendRequest"),
    ("GET", "/v1/search", "searchMessages"),
    ("GET", "/v1/sync", "sync"),
    ("GET", "/im/v1/ws", "openChatSocket"),
    ("GET", "/v1/files/{file}/{name}", "downloadFile"),
    ("PATCH", "/v1/uploads/{file}", "appendToUpload"),
    ("POST", "/v1/uploads/{file}", "overrideUploadMethod"),
    ("POST", "/v1/assets/{id}/refresh", "refreshAsset"),
    ("DELETE", "/v1/library/viewers/{viewer}/urls", "revokeViewerUrls"),
    ("POST", "/v1/assets/uploads", "createAssetUpload"),
    ("HEAD", "/v1/assets/uploads/{id}", "checkAssetUpload"),
    ("PUT", "/v1/assets/uploads/{id}", "uploadWholeAsset"),
    ("DELETE", "/v1/assets/uploads/{id}", "deleteAssetUpload"),
    ("PATCH", "/v1/assets/uploads/{id}", "appendToAssetUpload"),
    ("POST", "/v1/assets/uploads/{id}", "overrideAssetUploadMethod"),
    ("GET", "/v1/templates/{kind}", "listTemplates"),
    ("POST", "/v1/sms/messages", "sendSms"),
    ("POST", "/v1/sms/codes", "sendSmsCode"),
    ("POST", "/v1/owned-rooms/{room}/link", "replaceOwnedRoomLink"),
    ("PUT", "/v1/owned-rooms/{room}/owner", "transferOwnedRoom"),
    ("PUT", "/v1/owned-streams/{stream}/owner", "transferOwnedStream"),
    ("POST", "/v1/short-links/open", "openShortLink"),
    ("POST", "/v1/owned-streams/{stream}/key", "replaceOwnedStreamKey"),
    ("POST", "/v1/owned-streams/{stream}/link", "replaceOwnedStreamLink"),
    ("POST", "/v1/stream-links/open", "openStreamLink"),
    ("POST", "/v1/recording-links/open", "openRecordingLink"),
    ("POST", "/v1/recording-links/open/verified", "openRecordingLinkAsAccount"),
    ("POST", "/v1/rooms/{room}/knock/verified", "knockAsAccount"),
    ("POST", "/v1/rtmp-session/mute", "muteRtmpSession"),
    ("POST", "/v1/token", "createDemoToken"),
    ("GET", "/healthz", "checkLiveness"),
    ("GET", "/readyz", "checkReadiness"),
    ("GET", "/metrics", "getMetrics"),
    ("GET", "/rtc", "joinRoom"),
    ("GET", "/rtc/v1", "joinRoomV1"),
    ("GET", "/rtc/validate", "validateJoin"),
    ("GET", "/rtc/v1/validate", "validateJoinV1"),
    ("GET", "/agent", "registerAgentWorker"),
    ("POST", "/whip/{room}", "createWhipSession"),
    ("GET", "/whip/{room}", "checkWhipEndpoint"),
    ("GET", "/whip/{room}/{session}", "checkWhipSession"),
    ("PATCH", "/whip/{room}/{session}", "updateWhipSession"),
    ("DELETE", "/whip/{room}/{session}", "deleteWhipSession"),
    ("POST", "/whep/{room}", "createWhepSession"),
    ("GET", "/whep/{room}", "checkWhepEndpoint"),
    ("GET", "/whep/{room}/{session}", "checkWhepSession"),
    ("PATCH", "/whep/{room}/{session}", "updateWhepSession"),
    ("DELETE", "/whep/{room}/{session}", "deleteWhepSession"),
    ("POST", "/whip/live/{stream}", "createStreamWhipSession"),
    ("GET", "/whip/live/{stream}", "checkStreamWhipEndpoint"),
    ("GET", "/whip/live/{stream}/{session}", "checkStreamWhipSession"),
    ("PATCH", "/whip/live/{stream}/{session}", "updateStreamWhipSession"),
    ("DELETE", "/whip/live/{stream}/{session}", "deleteStreamWhipSession"),
    ("POST", "/whep/live/{stream}", "createStreamWhepSession"),
    ("GET", "/whep/live/{stream}", "checkStreamWhepEndpoint"),
    ("GET", "/whep/live/{stream}/{session}", "checkStreamWhepSession"),
    ("PATCH", "/whep/live/{stream}/{session}", "updateStreamWhepSession"),
    ("DELETE", "/whep/live/{stream}/{session}", "deleteStreamWhepSession"),
    ("POST", "/v1/nodes", "addNode"),
    ("POST", "/v1/nodes/drain", "drainNode"),
    ("POST", "/v1/nodes/{node}/scrub", "scrubNode"),
    ("POST", "/v1/nodes/{node}/compact", "compactNode"),
    ("POST", "/v1/level/hold", "holdLevel"),
    ("POST", "/v1/level/release", "releaseLevel"),
    ("POST", "/v1/level/raise", "raiseLevel"),
    ("POST", "/v1/time/reset", "resetTime"),
    ("POST", "/v1/backup/stored", "recordBackup"),
    ("GET", "/v1/backup/locations", "listBackupLocations"),
    ("POST", "/v1/backup/locations", "recordBackupLocation"),
    ("DELETE", "/v1/backup/locations", "forgetBackupLocation"),
    ("POST", "/v1/storage/scrub", "scrubStorage"),
    ("POST", "/v1/storage/take-over", "takeOverStorage"),
    ("GET", "/v1/storage/uploaded", "listUploadedRecordings"),
    ("GET", "/v1/storage/uploaded/{name}", "downloadUploadedRecording"),
    ("GET", "/v1/webhooks/set-aside", "listSetAsideWebhooks"),
    ("POST", "/v1/webhooks/set-aside/resend", "resendSetAsideWebhooks"),
    ("DELETE", "/v1/webhooks/set-aside/{id}", "deleteSetAsideWebhook"),
    ("GET", "/v1/nearest", "listNearestNodes"),
    ("GET", "/settings/regions", "listRegions"),
    ("POST", "/v1/streams", "startStreamPull"),
    ("DELETE", "/v1/streams/{stream}", "stopStreamPull"),
    ("GET", "/v1/recordings/{name}", "downloadRecording"),
    ("GET", "/v1/recordings/running", "listRecordedStreams"),
    ("GET", "/v1/recordings/join", "listRecordingJoins"),
    ("DELETE", "/v1/recordings/join/{id}", "cancelRecordingJoin"),
    ("GET", "/live/{file}", "playStream"),
    ("GET", "/live/{stream}/{file}", "getStreamHlsFile"),
    ("GET", "/live/{stream}/{rendition}/{file}", "getStreamRenditionFile"),
    ("GET", "/live/{stream}/captions/{file}", "getStreamCaptionsFile"),
    ("GET", "/live/{stream}/recorded/index.m3u8", "getTimeShiftPlaylist"),
    ("GET", "/live/{stream}/recorded/{start}", "getTimeShiftFile"),
    ("GET", "/live/{stream}/still.jpg", "getStreamStill"),
    ("GET", "/library/{asset}/play.json", "getPlaybackUrls"),
    ("GET", "/library/{asset}/index.m3u8", "getPlaybackPlaylist"),
    ("GET", "/library/{asset}/index.mpd", "getPlaybackManifest"),
    ("GET", "/library/{asset}/cover", "getPlaybackCover"),
    ("GET", "/library/{asset}/key", "getPlaybackKey"),
    ("POST", "/library/{asset}/licence", "requestPlaybackLicence"),
    ("GET", "/library/{asset}/{file}/{name}", "getPlaybackFile"),
    ("GET", "/library/{asset}/{file}/{name}/{part}", "getPlaybackSegment"),
    ("POST", "/v1/edge/hls", "relayHlsToEdge"),
    ("POST", "/v1/edge/admission", "admitEdgeViewer"),
    ("POST", "/tc3", "callTencentAction"),
];

/// Last segments that say what a `POST` does.
const VERBS: &[&str] = &[
    "accept", "answer", "hide", "import", "join", "leave", "pause", "refresh", "reload", "remove",
    "restart", "resume", "review", "stop", "test", "unbind", "withdraw",
];

/// Segments that end like a plural and name one thing.
const SINGULARS: &[&str] =
    &["details", "egress", "ingress", "pass", "rules", "settings", "sms", "statistics", "status"];

/// `GET /v1/groups/{group}/members` as `listGroupMembers`.
pub(super) fn operation_id(method: &str, path: &str) -> String {
    if let Some((.., name)) = NAMED.iter().find(|named| (named.0, named.1) == (method, path)) {
        return (*name).to_owned();
    }

    if let Some((_, rpc)) = path.strip_prefix("/twirp/").and_then(|rest| rest.split_once('/')) {
        return format!("livekit{rpc}");
    }

    let mut segments: Vec<&str> = path.trim_start_matches("/v1").split('/').skip(1).collect();
    let own_verb = segments.pop_if(|last| method == "POST" && VERBS.contains(&&**last));
    let verb = own_verb.unwrap_or_else(|| match method {
        "GET" if segments.last().is_some_and(|last| singular(last).is_some()) => "list",
        "GET" => "get",
        "HEAD" => "check",
        "POST" => "create",
        "PUT" => "set",
        "PATCH" => "update",
        _ => "delete",
    });

    let mut name = verb.to_owned();
    for (index, segment) in segments.iter().enumerate() {
        let next = segments.get(index + 1);
        if let Some(parameter) = parameter_name(segment) {
            // `deleteRoomEgress` is taken by the path without `{id}`.
            let follows_plural = index.checked_sub(1).and_then(|at| singular(segments.get(at)?));
            if next.is_none() && follows_plural.is_none() {
                name.push_str("By");
                name.push_str(&capitalized(parameter));
            }
            continue;
        }

        let is_one = next.map_or(verb == "create", |next| parameter_name(next).is_some());
        let noun = singular(segment).filter(|_| is_one);
        name.push_str(&capitalized(noun.as_deref().unwrap_or(segment)));
    }
    name
}

fn parameter_name(segment: &str) -> Option<&str> {
    segment.strip_prefix('{')?.strip_suffix('}')
}

/// `None` if the segment is no plural.
fn singular(segment: &str) -> Option<String> {
    let stem = segment.strip_suffix('s').filter(|_| !SINGULARS.contains(&segment))?;
    Some(stem.strip_suffix("ie").map_or_else(|| stem.to_owned(), |stem| format!("{stem}y")))
}

/// `opt-outs` as `OptOuts`.
fn capitalized(segment: &str) -> String {
    let word = |word: &str| {
        let mut letters = word.chars();
        let first = letters.next().map(|first| first.to_ascii_uppercase());
        first.into_iter().chain(letters).collect::<String>()
    };
    segment.split(['-', '.']).map(word).collect()
}
