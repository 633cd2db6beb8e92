title: the app opens offline with its conversations, history and friends
steps:
  - bob.profileSet: {name: Bob}
  - bob.friendRequest: {user: $ada}
  - phone.friendAnswer: {user: $bob, accept: true}
  - bob.say: {conversation: $chat, text: message $n}
    times: 3
  - app.open
  - app.watch: {conversation: $chat}
  - converge
  - app.close
  - app.kill
  - network.offline
  - bob.say: {conversation: $chat, text: unseen}
  - app.open
  - app.watch: {conversation: $chat}
  - expect:
      connection: connecting
      synced: false
      unread: 3
      conversations: [{id: $chat, title: Bob, unread: 3, last: message 3}]
      timelines: {$chat: [message 1, message 2, message 3]}
      friends: [$bob]
