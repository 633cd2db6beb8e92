// The response to `state`.

import StoaChat

@MainActor
func state(of app: App) -> Json {
    let listed = app.conversations.value
    let presence = app.presence?.value.map { ($0.user, "\($0.status)") } ?? []

    return [
        "connection": name(of: app.status.value.connection),
        "synced": app.status.value.synced,
        "unread": listed.unread.messages,
        "conversations": listed.conversations.map(json),
        "timelines": app.timelines.values.map { json($0.value) },
        "threads": app.threads.map { json($0.value) } ?? [],
        "friends": app.contacts.value.friends.map(\.user),
        "friendRequests": app.contacts.value.incomingRequests.map(\.user),
        "scheduled": app.scheduled.value.map {
            ["conversation": $0.conversation, "cmid": $0.id, "text": text(of: $0.content)]
        },
        "presence": Dictionary(uniqueKeysWithValues: presence),
        "live": app.liveChats.mapValues { live in
            live.value.messages.map { ["sender": $0.sender, "text": text(of: $0.content)] }
        },
        "livePinned": app.liveChats.mapValues { live in live.value.pinned.map { text(of: $0.content) } ?? "" },
    ]
}

func attachment(of content: Content) -> Attachment? {
    switch content {
    case .file(let file), .image(let file, _), .voice(let file, _), .video(let file, _, _): file
    default: nil
    }
}

private func text(of content: Content) -> String {
    if case .text(let text) = content { text } else { attachment(of: content)?.name ?? "" }
}

private func kind(of content: Content) -> String {
    switch content {
    case .text: "text"
    case .notice: "tip"
    case .recalled: "recalled"
    default: attachment(of: content) == nil ? "unknown" : "file"
    }
}

private func name(of connection: Connection) -> String {
    switch connection {
    case .connecting, .offline: "connecting"
    case .online: "online"
    case .suspended: "suspended"
    case .ended(let reason): reason == .replaced ? "replaced" : "ended"
    }
}

private func json(_ conversation: Conversation) -> Json {
    [
        "id": conversation.id,
        "title": conversation.title,
        "unread": conversation.unread,
        "threadUnread": conversation.threadUnread,
        "mentioned": conversation.mentioned,
        "pinned": conversation.pinned,
        "muted": conversation.mute != .off,
        "draft": conversation.draft,
        "last": conversation.last.map { text(of: $0.content) } ?? "",
        "peerRead": conversation.peerRead,
        "peerDelivered": conversation.peerDelivered,
    ]
}

private func json(_ timeline: Timeline) -> Json {
    ["conversation": timeline.conversation, "thread": timeline.thread ?? 0, "messages": timeline.messages.map(json)]
}

private func json(_ message: Message) -> Json {
    let (status, error) =
        switch message.state {
        case .sent: ("sent", "")
        case .failed(let failure): ("failed", failure.name)
        case .sending, .uploading: ("pending", "")
        }

    return [
        "status": status,
        "error": error,
        "seq": message.seq ?? 0,
        "cmid": message.id,
        "sender": message.sender,
        "kind": kind(of: message.content),
        "text": text(of: message.content),
        "edited": message.editedAt != nil,
        "replyTo": message.options.replyTo ?? 0,
        "reactions": Dictionary(uniqueKeysWithValues: message.reactions.map { ($0.text, $0.count) }),
        "ownReactions": message.reactions.filter(\.own).map(\.text),
        "replies": message.thread?.replies ?? 0,
    ]
}

private func json(_ list: ThreadList) -> [Json] {
    list.threads.map { thread in
        [
            "conversation": list.conversation,
            "root": thread.root,
            "replies": thread.summary.replies,
            "unread": thread.summary.unread,
            "following": thread.summary.following,
        ]
    }
}
