title: a scheduled message is sent while the app is closed, and a cancelled one is not
steps:
  - bob.say: {conversation: $chat, text: remind me}
  - app.open
  - expect: {synced: true}
  - app.schedule: {conversation: $chat, text: tomorrow, inMs: 86400000}
  - app.schedule: {conversation: $chat, text: in an hour, inMs: 3600000}
    as: cancelled
  - expect: {scheduled: [in an hour, tomorrow]}
  - app.cancelScheduled: {cmid: $cancelled.cmid}
  - app.schedule: {conversation: $chat, text: soon, inMs: 2000}
  - converge
  - app.close
  - backend.expect: {path: /conversations/$chat/messages, body: {head: "2"}}
  - app.open
finally:
  - expect: {scheduled: [tomorrow], timelines: {$chat: [remind me, soon]}}
