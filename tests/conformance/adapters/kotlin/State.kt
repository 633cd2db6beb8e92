// The response to `state`. Gson does not know Kotlin's unsigned numbers, so they are converted.

import stoa.chat.*

fun state(app: App): Json {
    val listed = app.conversations.state.value
    val threads = app.threads?.state?.value

    return mapOf(
        "connection" to connectionName(app.status.value.connection),
        "synced" to app.status.value.synced,
        "unread" to listed.unread.messages.toLong(),
        "conversations" to listed.conversations.map(::conversationJson),
        "timelines" to app.timelines.values.map { timelineJson(it.state.value) },
        "threads" to threads?.threads?.map { threadJson(threads.conversation, it) },
        "friends" to app.contacts.value.friends.map { it.user },
        "friendRequests" to app.contacts.value.incomingRequests.map { it.user },
        "scheduled" to app.scheduled.value.map {
            mapOf("conversation" to it.conversation, "cmid" to it.id, "text" to textOf(it.content))
        },
        "presence" to app.presence?.value?.associate { it.user to it.status.name.lowercase() },
        "live" to app.liveChats.mapValues { (_, live) ->
            live.value.messages.map { mapOf("sender" to it.sender, "text" to textOf(it.content)) }
        },
        "livePinned" to app.liveChats.mapValues { (_, live) -> live.value.pinned?.let { textOf(it.content) } ?: "" },
    )
}

fun attachment(content: Content): Attachment? = when (content) {
    is Content.File -> content.file
    is Content.Image -> content.file
    is Content.Voice -> content.file
    is Content.Video -> content.file
    else -> null
}

private fun textOf(content: Content): String? = if (content is Content.Text) content.text else attachment(content)?.name

private fun kindOf(content: Content): String = when (content) {
    is Content.Text -> "text"
    is Content.Notice -> "tip"
    is Content.Recalled -> "recalled"
    else -> if (attachment(content) != null) "file" else "unknown"
}

private fun connectionName(connection: Connection): String = when (connection) {
    Connection.Connecting, Connection.Offline -> "connecting"
    Connection.Online -> "online"
    Connection.Suspended -> "suspended"
    is Connection.Ended -> if (connection.reason == EndReason.REPLACED) "replaced" else "ended"
}

private fun conversationJson(conversation: Conversation): Json = mapOf(
    "id" to conversation.id,
    "title" to conversation.title,
    "unread" to conversation.unread.toLong(),
    "threadUnread" to conversation.threadUnread.toLong(),
    "mentioned" to conversation.mentioned,
    "pinned" to conversation.pinned,
    "muted" to (conversation.mute != Mute.Off),
    "draft" to conversation.draft,
    "last" to conversation.last?.let { textOf(it.content) },
    "peerRead" to conversation.peerRead.toLong(),
    "peerDelivered" to conversation.peerDelivered.toLong(),
)

private fun timelineJson(timeline: Timeline): Json = mapOf(
    "conversation" to timeline.conversation,
    "thread" to timeline.thread?.toLong(),
    "messages" to timeline.messages.map(::messageJson),
)

private fun messageJson(message: Message): Json = mapOf(
    "status" to when (message.state) {
        SendState.Sent -> "sent"
        is SendState.Failed -> "failed"
        SendState.Sending, is SendState.Uploading -> "pending"
    },
    "error" to (message.state as? SendState.Failed)?.failure?.name,
    "seq" to message.seq?.toLong(),
    "cmid" to message.id,
    "sender" to message.sender,
    "kind" to kindOf(message.content),
    "text" to textOf(message.content),
    "edited" to (message.editedAt != null),
    "replyTo" to message.options.replyTo?.toLong(),
    "reactions" to message.reactions.associate { it.text to it.count.toLong() },
    "ownReactions" to message.reactions.filter { it.own }.map { it.text },
    "replies" to message.thread?.replies?.toLong(),
)

private fun threadJson(conversation: String, thread: MessageThread): Json = mapOf(
    "conversation" to conversation,
    "root" to thread.root.toLong(),
    "replies" to thread.summary.replies.toLong(),
    "unread" to thread.summary.unread.toLong(),
    "following" to thread.summary.following,
)
