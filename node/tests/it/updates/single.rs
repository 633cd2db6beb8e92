//! The `PUT` and `PATCH` operations that have no second setting which an absent field could change.

pub(super) const OPERATIONS: &[&str] = &[
    // The body is a file, or there is none.
    "PATCH /v1/assets/uploads/{id}",
    "PATCH /v1/uploads/{file}",
    "PUT /v1/assets/{id}/chapters",
    "PUT /v1/assets/{id}/cover",
    "PUT /v1/assets/{id}/original",
    "PUT /v1/assets/{id}/subtitles/{language}",
    "PUT /v1/room-owners/{user}",
    "PUT /v1/rooms/{room}/board/pages/{page}",
    "PUT /v1/rooms/{room}/board/pages/{page}/slide",
    // The body is a fragment of SDP.
    "PATCH /whep/live/{stream}/{session}",
    "PATCH /whep/{room}/{session}",
    "PATCH /whip/live/{stream}/{session}",
    "PATCH /whip/{room}/{session}",
    // It sets one value.
    "PATCH /v1/accounts/{user}/state",
    "PATCH /v1/owned-rooms/{room}",
    "PUT /v1/accounts/{user}/password",
    "PUT /v1/assets/{id}/played",
    "PUT /v1/blocks/{user}",
    "PUT /v1/console/password",
    "PUT /v1/conversations/{conversation}/delivered",
    "PUT /v1/conversations/{conversation}/messages/{seq}",
    "PUT /v1/conversations/{conversation}/messages/{seq}/pin",
    "PUT /v1/conversations/{conversation}/read",
    "PUT /v1/conversations/{conversation}/threads/{root}/follow",
    "PUT /v1/delivered",
    "PUT /v1/follows/{user}",
    "PUT /v1/groups/{group}/attributes/{key}",
    "PUT /v1/groups/{group}/bans/{user}",
    "PUT /v1/groups/{group}/mute",
    "PUT /v1/groups/{group}/mutes/{user}",
    "PUT /v1/groups/{group}/owner",
    "PUT /v1/groups/{group}/roles/{user}",
    "PUT /v1/phone",
    "PUT /v1/rooms/{room}/breakouts",
    "PUT /v1/rooms/{room}/breakouts/participants/{identity}",
    "PUT /v1/rooms/{room}/notes/{id}",
    "PUT /v1/streams/{stream}/targets",
    // Each request is a new decision, shape or subscription, and not a change of an earlier one.
    "PUT /v1/assets/{id}/review",
    "PUT /v1/owned-rooms/{room}/schedule",
    "PUT /v1/push/reminder",
    "PUT /v1/rooms/{room}/board/pages/{page}/elements/{id}",
    "PUT /v1/rooms/{room}/live/mutes-and-bans",
    // A body replaces all settings, as released, and no route shows them.
    "PUT /v1/streams/{stream}/recording",
    // No route shows a visitor's two flags. `rooms::admission` tries each of them.
    "PATCH /v1/rooms/{room}/visitors/{identity}",
];
