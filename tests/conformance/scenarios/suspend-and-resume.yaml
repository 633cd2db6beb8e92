title: a suspended client has no socket, and its lists go on when it resumes
steps:
  - bob.say: {conversation: $chat, text: before}
  - app.open
  - app.watch: {conversation: $chat}
  - converge
  - network.stallAt: {request: send}
  - app.send: {conversation: $chat, text: in flight}
  - network.struck
  - app.suspend
  - expect: {connection: suspended}
  - network.expect: {openSockets: 0}
  - bob.say: {conversation: $chat, text: in the background}
  - app.resume
  - expect: {timelines: {$chat: [before, in flight, in the background]}}
  - bob.say: {conversation: $chat, text: after}
finally:
  - network.expect: {connects: 2}
  - expect: {unread: 2, timelines: {$chat: {length: 4}}}
