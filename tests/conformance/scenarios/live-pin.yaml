title: a live chat's pinned message follows a join, a change and a reconnect
steps:
  - backend.request: {method: PUT, path: /rooms/$room/live/pin, body: {content: {text: {text: hat}}}}
  - app.open
  - app.joinLive: {room: $room}
  - expect: {livePinned: {$room: hat}}
  - backend.request: {method: PUT, path: /rooms/$room/live/pin, body: {content: {text: {text: scarf}}}}
  - app.sendLive: {room: $room, text: nice}
  - expect: {live: {$room: [hat, scarf, nice]}, livePinned: {$room: scarf}}
  - backend.request: {method: DELETE, path: /rooms/$room/live/pin}
  - expect: {livePinned: {$room: ""}}
  - backend.request: {method: PUT, path: /rooms/$room/live/pin, body: {content: {text: {text: coat}}}}
  - expect: {livePinned: {$room: coat}}
  - network.offline
  - backend.request: {method: DELETE, path: /rooms/$room/live/pin}
  - network.refuseResume
finally:
  - expect: {livePinned: {$room: ""}}
