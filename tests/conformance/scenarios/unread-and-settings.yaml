title: unread counts, mentions and settings follow both of the user's devices
steps:
  - bob.groupCreate: {id: $team, name: Team, members: [$ada]}
  - app.open
  - expect: {synced: true}
  - bob.say: {conversation: $chat, text: private $n}
    times: 3
  - bob.say: {conversation: $chat, text: not counted, noUnread: true}
  - bob.say: {conversation: $group, text: look, mentions: [$ada]}
  - expect: {unread: 4, conversations: [{id: $group, unread: 1, mentioned: true}, {id: $chat, unread: 3}]}
  - phone.read: {conversation: $chat, seq: 2}
  - phone.conversationSet: {conversation: $group, draft: from the phone}
  - expect: {unread: 2, conversations: [{draft: from the phone}, {unread: 1}]}
  - app.watch: {conversation: $group}
  - expect: {timelines: {$group: [{kind: tip}, look]}}
  - app.markRead: {conversation: $group}
  - app.pin: {conversation: $chat, on: true}
  - app.mute: {conversation: $chat, on: true}
  - app.draft: {conversation: $chat, text: dear bob}
finally:
  - expect:
      unread: 1
      conversations:
        - {id: $chat, pinned: true, muted: true, draft: dear bob}
        - {id: $group, title: Team, unread: 0, mentioned: false}
