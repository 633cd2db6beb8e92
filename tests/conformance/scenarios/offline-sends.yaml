title: 30 sends made offline survive a kill, and arrive once and in order
quick: true
steps:
  - bob.say: {conversation: $chat, text: are you there?}
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {synced: true, timelines: {$chat: [are you there?]}}
  - network.offline
  # More than the burst of 20 that a socket may send.
  - app.send: {conversation: $chat, text: offline $n}
    times: 30
  - app.kill
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {connection: connecting, timelines: {$chat: {length: 31}}}
  - network.heal
  - app.networkChanged
finally:
  - expect: {conversations: [{id: $chat, last: offline 30, unread: 0}], timelines: {$chat: {length: 31}}}
