title: a login survives a lost response to its refresh, and a kill after a rotation
passwords: true
steps:
  - app.open: {login: password}
  - expect: {synced: true}
  - network.loseRefreshResponse
  - network.closeWith: {code: 4401}
  - network.struck
  - network.expect: {connects: 2, openSockets: 1}
  - expect: {synced: true}
  # After a second rotation, the first refresh token is beyond its grace and would end the login.
  - network.closeWith: {code: 4401}
  - network.expect: {connects: 3, refreshes: 2}
  - app.kill
  - app.open: {login: stored}
  - expect: {synced: true}
  - network.closeWith: {code: 4401}
  - network.expect: {connects: 5}
  - app.send: {conversation: $chat, text: still logged in}
