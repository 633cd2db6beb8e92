title: after 61 s the session is gone, and the client catches up without it
steps:
  - bob.say: {conversation: $chat, text: before}
  - app.open
  - app.watch: {conversation: $chat}
  - converge
  - network.offline
  - bob.say: {conversation: $chat, text: during}
  - app.send: {conversation: $chat, text: from the tunnel}
  - network.stayFor: {ms: 61000}
  - network.heal
  - app.networkChanged
finally:
  - network.expect: {connects: 2, resumed: false}
  - expect: {timelines: {$chat: [before, during, from the tunnel]}}
