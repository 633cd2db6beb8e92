title: unknown fields and pushes are ignored, and unknown content keeps its place
steps:
  - network.addUnknown
  - bob.sayUnknown: {conversation: $chat}
  - app.open
  - app.watch: {conversation: $chat}
  - converge
  - bob.sayUnknown: {conversation: $chat}
  - app.send: {conversation: $chat, text: what is that?}
  - expect: {timelines: {$chat: [{kind: unknown}, {kind: unknown}, {status: sent}]}}
  - network.expect: {connects: 1}
  - app.close
  - app.open
finally:
  - expect: {timelines: {$chat: [{kind: unknown}, {kind: unknown}, what is that?]}}
