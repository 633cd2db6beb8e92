title: after a short interruption, the session resumes with what was missed
steps:
  - bob.say: {conversation: $chat, text: before}
  - app.open
  - app.watch: {conversation: $chat}
  - converge
  - network.offline
  - bob.say: {conversation: $chat, text: during}
  - bob.edit: {conversation: $chat, seq: 1, content: {text: {text: edited}}}
  - network.heal
finally:
  - network.expect: {resumed: true}
  - expect: {unread: 2, timelines: {$chat: [edited, during]}}
