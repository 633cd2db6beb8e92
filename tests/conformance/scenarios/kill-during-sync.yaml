title: a first sync that is cut, and then killed during a page, ends with all conversations
steps:
  - backend.importConversations: {count: 450}
  - network.cutAfter: {request: page, skip: 1}
  - network.stallAt: {request: page, skip: 1}
  - app.open
  - network.struck
  - expect: {synced: false}
  - app.kill
  - bob.say: {conversation: $chat, text: while the app was dead}
  - app.open
finally:
  - expect: {unread: 1, conversations: {length: 451}}
