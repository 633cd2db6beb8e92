title: when its node dies with a send unanswered, the client goes on at another
nodes: 3
steps:
  - bob.say: {conversation: $chat, text: before}
  - app.open
  - app.watch: {conversation: $chat}
  - converge
  - network.stallAt: {request: send, skip: 2}
  - app.send: {conversation: $chat, text: message $n}
    times: 8
  - network.struck
  - network.switchNode: {node: 2}
  - backend.killNode: {node: 1}
  - expect: {conversations: [{last: message 8}]}
  - bob.say: {conversation: $chat, text: after}
finally:
  - network.expect: {resumed: false}
  - expect: {timelines: {$chat: {length: 10}}}
