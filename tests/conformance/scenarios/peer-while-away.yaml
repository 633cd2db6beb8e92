title: a peer's new name and cursors, and a group's new name, arrive after being away
steps:
  - bob.profileSet: {name: Bob}
  - bob.groupCreate: {id: $team, name: Team, members: [$ada]}
  - app.open
  - app.send: {conversation: $chat, text: message $n, waitForSent: true}
    times: 3
  - converge
  - bob.read: {conversation: $chat, seq: 1}
  - expect: {conversations: [{title: Bob, peerRead: 1}, {title: Team}]}
  - app.close
  - bob.read: {conversation: $chat, seq: 2}
  - bob.delivered: {conversation: $chat, seq: 3}
  - bob.profileSet: {name: Robert}
  - bob.groupUpdate: {group: $team, name: Crew}
  - app.open
finally:
  - expect: {conversations: [{title: Crew}, {title: Robert, peerRead: 2, peerDelivered: 3}]}
