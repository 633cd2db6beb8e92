title: an interrupted upload holds its place, and continues after a kill
steps:
  - bob.groupCreate: {id: $team, name: Team, members: [$ada]}
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {synced: true}
  - network.cutUpload: {afterBytes: 400000}
  - app.sendFile: {conversation: $chat, name: report.bin, bytes: 1000000}
  - app.send: {conversation: $chat, text: see above}
  - network.struck
  - app.send: {conversation: $group, text: not held up, waitForSent: true}
  - expect: {timelines: {$chat: [{text: report.bin, status: pending}, {text: see above, status: pending}]}}
  - app.kill
  - network.heal
  - app.open
finally:
  - network.expect: {uploadsCreated: 1, uploadResumed: true}
  - expect: {timelines: {$chat: [{kind: file, text: report.bin}, see above]}}
