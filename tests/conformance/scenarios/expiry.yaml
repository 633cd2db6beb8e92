title: a message that expires leaves the timeline and the unread count
steps:
  - bob.say: {conversation: $chat, text: stays}
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {synced: true}
  - bob.say: {conversation: $chat, text: fleeting, ttlMs: 3000}
  - bob.say: {conversation: $chat, text: stays too}
  - expect: {unread: 2, timelines: {$chat: [stays, stays too]}}
  - app.search: {words: fleeting, finds: []}
