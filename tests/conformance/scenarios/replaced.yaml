title: a client whose socket was replaced stays away, and keeps its sends for the next start
steps:
  - app.open
  - expect: {synced: true}
  - twin.connect
  - expect: {connection: replaced}
  - app.send: {conversation: $chat, text: for later}
  # Longer than a first back-off.
  - network.stayFor: {ms: 1500}
  - network.expect: {connects: 1, openSockets: 0}
  - app.close
  - app.open
finally:
  - expect: {timelines: {$chat: [for later]}}
