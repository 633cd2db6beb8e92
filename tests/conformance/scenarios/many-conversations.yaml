title: with 5,000 conversations, a send overtakes the first sync
steps:
  - backend.importConversations: {count: 5000}
  # The sync cannot end until the network heals.
  - network.holdResponse: {request: page, skip: 2}
  - app.open
  - network.struck
  - app.send: {conversation: $chat, text: at once, waitForSent: true}
  - expect: {connection: online, synced: false}
  - network.expect: {connects: 1}
finally:
  - expect: {conversations: {length: 5001}}
