title: live chat and presence go on after a reconnect without the session
steps:
  - bob.liveJoin: {room: $room}
  - app.open
  - expect: {synced: true}
  - app.watchPresence: {users: [$bob, $cleo]}
  - app.joinLive: {room: $room}
  - bob.liveSend: {room: $room, content: {text: {text: before}}}
  - expect: {presence: {$bob: online, $cleo: offline}, live: {$room: [before]}}
  - network.offline
  - bob.liveSend: {room: $room, content: {text: {text: during}}}
  - cleo.connect
  - network.refuseResume
  - network.heal
  - expect: {presence: {$cleo: online}, live: {$room: [before, during]}}
  - bob.presenceSet: {status: STATUS_BUSY}
  - app.setPresence: {status: away}
  - app.sendLive: {room: $room, text: after}
finally:
  - expect: {presence: {$bob: busy}, live: {$room: [before, during, {sender: $ada, text: after}]}}
  - backend.expect: {path: /presence?users=$ada, body: {presences: [{status: STATUS_AWAY}]}}
