title: a revoked login ends, and its sends go out after the next one
passwords: true
steps:
  - app.open: {login: password}
  - expect: {synced: true}
  - network.offline
  - app.send: {conversation: $chat, text: written before}
  - backend.request: {method: DELETE, path: /sessions?as=$ada}
  - network.heal
  - expect: {connection: ended}
  - app.close
  - app.open: {login: password}
finally:
  - expect: {timelines: {$chat: [written before]}}
