title: a gap of several pages is filled, and what changed before it is updated
steps:
  - bob.say: {conversation: $chat, text: early $n}
    times: 5
  - app.open
  - app.watch: {conversation: $chat}
  - converge
  - network.offline
  - bob.say: {conversation: $chat, text: missed $n}
    times: 250
  - bob.withdraw: {conversation: $chat, seq: 2}
  # A pull skips these, and still covers them.
  - phone.hideMessages: {conversation: $chat, seqs: [6, 100, 101, 254]}
  - network.refuseResume
  - network.heal
  # The back-off may have grown to 30 s meanwhile.
  - app.networkChanged
finally:
  - expect: {unread: 250, timelines: {$chat: {length: 251}}}
