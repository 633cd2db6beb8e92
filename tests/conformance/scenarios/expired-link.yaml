title: an expired link is renewed when its file is fetched
steps:
  - bob.sayFile: {conversation: $chat, name: plan.bin, bytes: 50000}
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {timelines: {$chat: [{kind: file, text: plan.bin}]}}
  - network.expireLink
  - app.fetchFile: {conversation: $chat, seq: 1, name: plan.bin}
