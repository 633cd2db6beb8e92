"""A participant that publishes and reads data tracks and frame metadata, driven by lines of JSON."""

import asyncio

import lines
from livekit import rtc
from wait import ticks

FRAMES_PER_SECOND = 10
WIDTH, HEIGHT = 160, 90


def payload(number, length):
    """Bytes that differ with every frame and every offset."""
    return (bytes(range(251)) * (length // 251 + 2))[number % 251 :][:length]


class Participant:
    """One room, its own tracks by name, and what has arrived of others."""

    def __init__(self):
        self.room = rtc.Room()
        self.local = {}
        self.remote = {}
        self.streams = {}
        self.received = {}
        self.frame_ids = []
        self.tasks = set()
        self.room.on("data_track_published", lambda track: self.remote.update({track.info.name: track}))
        self.room.on("track_subscribed", lambda track, *_: self._spawn(self._watch(track)))

    def _spawn(self, work):
        task = asyncio.create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)

    async def join(self, ask):
        await self.room.connect(ask["url"], ask["token"], rtc.RoomOptions(single_peer_connection=ask["single"]))

    async def publish(self, ask):
        track = await self.room.local_participant.publish_data_track(name=ask["name"])
        self.local[ask["name"]] = track
        self._spawn(self._push(track, ask["bytes"]))

    async def _push(self, track, length):
        async for number in ticks(FRAMES_PER_SECOND):
            if not track.is_published():
                return
            try:
                track.try_push(rtc.DataTrackFrame(payload(number, length), user_timestamp=number))
            except rtc.PushFrameError:
                # The SDK's own queue is full, or it reconnects.
                continue

    async def unpublish(self, ask):
        await self.local[ask["name"]].unpublish()

    async def subscribe(self, ask):
        name = ask["name"]
        self.streams[name] = self.remote[name].subscribe()
        self.received[name] = {"frames": 0, "wrong": 0, "bytes": 0}
        self._spawn(self._read(self.streams[name], self.received[name]))

    async def _read(self, stream, received):
        async for frame in stream:
            received["frames"] += 1
            received["bytes"] = len(frame.payload)
            received["wrong"] += frame.payload != payload(frame.user_timestamp, len(frame.payload))

    async def unsubscribe(self, ask):
        await self.streams.pop(ask["name"]).aclose()

    async def publish_video(self, _):
        source = rtc.VideoSource(WIDTH, HEIGHT)
        options = rtc.TrackPublishOptions(
            source=rtc.TrackSource.SOURCE_CAMERA, frame_metadata_features=[rtc.FrameMetadataFeature.FMF_FRAME_ID]
        )
        track = rtc.LocalVideoTrack.create_video_track("camera", source)
        await self.room.local_participant.publish_track(track, options)
        self._spawn(self._capture(source))

    async def _capture(self, source):
        async for number in ticks(FRAMES_PER_SECOND):
            pixels = bytes([number % 256]) * (WIDTH * HEIGHT * 3 // 2)
            frame = rtc.VideoFrame(WIDTH, HEIGHT, rtc.VideoBufferType.I420, pixels)
            source.capture_frame(frame, metadata=rtc.FrameMetadata(frame_id=1000 + number))

    async def _watch(self, track):
        async for event in rtc.VideoStream(track, capacity=1):
            if event.metadata:
                self.frame_ids.append(event.metadata.frame_id)

    async def leave(self, _):
        await self.room.disconnect()

    async def state(self, _):
        return {
            "local": sorted(name for name, track in self.local.items() if track.is_published()),
            "remote": sorted(name for name, track in self.remote.items() if track.is_published()),
            "received": self.received,
            "frameIds": self.frame_ids,
        }


async def main():
    participant = Participant()
    actions = ["join", "publish", "unpublish", "subscribe", "unsubscribe", "publish_video", "leave", "state"]
    await lines.serve({action: getattr(participant, action) for action in actions})


asyncio.run(main())
