title: sends to two conversations keep their order on a slow network that is cut
steps:
  - bob.groupCreate: {id: $team, name: Team, members: [$ada]}
  - app.open
  - app.watch: {conversation: $chat}
  - app.watch: {conversation: $group}
  - expect: {synced: true}
  - network.delay: {ms: 300}
  - network.cutAfter: {request: send, skip: 2}
  - network.cutAfter: {request: send, skip: 3}
  - app.send: {conversation: $chat, text: private $n}
    times: 6
  - app.send: {conversation: $group, text: to all $n}
    times: 6
  - bob.say: {conversation: $chat, text: meanwhile $n}
    times: 5
  - network.struck
finally:
  - expect: {timelines: {$chat: {length: 11}, $group: {length: 7}}}
