title: a change of network replaces a silent socket, and its send is repeated
steps:
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {synced: true}
  - network.blackHole
  - app.send: {conversation: $chat, text: leaving the house}
  - app.networkChanged
finally:
  - network.expect: {connects: 2}
  - expect: {timelines: {$chat: [leaving the house]}}
