title: a reset rebuilds the cache and keeps the outbox
steps:
  - bob.say: {conversation: $chat, text: message $n}
    times: 3
  - bob.groupCreate: {id: $team, name: Team, members: [$ada]}
  - app.open
  - app.watch: {conversation: $chat}
  - converge
  - network.offline
  - app.send: {conversation: $chat, text: kept}
  # The reset skips the log of these changes.
  - phone.hideMessages: {conversation: $chat, seqs: [2]}
  - phone.conversationSet: {conversation: $chat, pinned: true}
  - phone.groupLeave: {group: $team}
  - cleo.friendRequest: {user: $ada}
  - network.refuseResume
  - network.forceReset
  - network.heal
finally:
  - expect:
      conversations: [{id: $chat, pinned: true}]
      friendRequests: [$cleo]
      timelines: {$chat: [message 1, message 3, kept]}
