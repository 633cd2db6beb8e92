title: a client notices by itself that its socket has gone silent
steps:
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {synced: true}
  - network.blackHole
  - bob.say: {conversation: $chat, text: unheard}
  - network.expect: {connects: 2}
finally:
  - expect: {timelines: {$chat: [unheard]}}
