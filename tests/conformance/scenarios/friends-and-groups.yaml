title: the app makes friends, creates a group and registers for pushes
steps:
  - app.open
  - expect: {synced: true}
  - bob.friendRequest: {user: $ada}
  - expect: {friendRequests: [$bob]}
  - app.answerFriend: {user: $bob, accept: true}
  - app.requestFriend: {user: $cleo}
  - backend.expect: {path: /friends/requests?as=$cleo, body: {requests: [{user: $ada}]}}
  - cleo.friendAnswer: {user: $ada, accept: true}
  - app.createGroup: {name: Hikers, members: [$bob, $cleo]}
    as: created
  - app.send: {conversation: $created.conversation, text: Saturday?, mentions: [$bob]}
  - app.setPushToken: {provider: fcm, token: token-of-$ada}
finally:
  - expect: {friends: [$bob, $cleo], friendRequests: [], conversations: [{title: Hikers, last: Saturday?}]}
  - backend.expect: {path: /conversations?as=$bob, body: {conversations: [{mentioned: true}]}}
  - backend.expect: {path: /push/targets?as=$ada, body: {targets: [{device: app, kind: PUSH_KIND_FCM}]}}
