title: accounts in one folder see nothing of each other, and logging out erases one
passwords: true
steps:
  - bob.say: {conversation: $chat, text: a secret of ada}
  - app.open: {login: password}
  - app.watch: {conversation: $chat}
  - converge
  - network.offline
  - app.send: {conversation: $chat, text: unsent by ada}
  - app.close
  - network.heal
  - app.open: {user: $cleo, login: password}
  - expect: {synced: true, unread: 0, conversations: []}
  - app.search: {words: secret, finds: []}
  - app.send: {conversation: c:$bob:$cleo, text: from cleo, waitForSent: true}
  - app.logOut
  - backend.expect: {path: /devices?as=$cleo, body: {devices: []}}
  - app.open: {user: $cleo, login: stored}
    fails: true
  - network.offline
  - app.open: {user: $cleo}
  - app.search: {words: cleo, finds: []}
  - app.close
  - network.heal
  - app.open: {login: stored}
finally:
  - expect: {conversations: [{id: $chat}], timelines: {$chat: [a secret of ada, unsent by ada]}}
