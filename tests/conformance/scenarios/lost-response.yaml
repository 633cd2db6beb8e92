title: a send whose response is lost does not stop those behind it
steps:
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {synced: true}
  - network.dropResponse: {request: send, skip: 1}
  - app.send: {conversation: $chat, text: message $n}
    times: 4
finally:
  - expect: {timelines: {$chat: [message 1, message 2, message 3, message 4]}}
