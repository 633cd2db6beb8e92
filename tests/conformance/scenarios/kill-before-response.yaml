title: a send whose response a kill prevented is stored once
quick: true
steps:
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {synced: true}
  - network.stallAt: {request: send}
  - app.send: {conversation: $chat, text: first}
  - app.send: {conversation: $chat, text: second}
  - network.struck
  - expect: {timelines: {$chat: [{text: first, status: pending}, {text: second, status: pending}]}}
  - app.kill
  - bob.say: {conversation: $chat, text: between}
  - app.open
finally:
  - expect: {timelines: {$chat: [first, between, second]}}
