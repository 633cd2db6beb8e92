"""Many listeners by the public Python SDK in one process. Each times the gap in its audio when it reconnects."""

import asyncio
import time

import lines
from livekit import rtc
from wait import ticks

SAMPLES_PER_SECOND = 20


class Listener:
    """One participant that receives one audio track."""

    def __init__(self):
        self.room = rtc.Room()
        self.track = None
        self.ssrc = None
        self.gap = None
        self.timing = None
        self.disconnected = False
        self.room.on("track_subscribed", lambda track, *_: setattr(self, "track", track))
        self.room.on("disconnected", lambda *_: setattr(self, "disconnected", True))
        self.room.on("reconnecting", self._reconnecting)

    def _reconnecting(self):
        if self.track and not self.timing:
            self.timing = asyncio.create_task(self._time_gap())

    async def _received(self):
        """The SSRC and its packets; None before the first one."""
        for stat in await self.track.get_stats() if self.track else []:
            if stat.HasField("inbound_rtp") and stat.inbound_rtp.received.packets_received:
                return stat.inbound_rtp.stream.ssrc, stat.inbound_rtp.received.packets_received
        return None

    async def _time_gap(self):
        """From the last packet of the old node to the first of the new one, which has another SSRC."""
        last_at, last = time.monotonic(), await self._received()
        async for _ in ticks(SAMPLES_PER_SECOND):
            now = await self._received()
            if now and now[0] != self.ssrc:
                self.gap = round((time.monotonic() - last_at) * 1000)
                return
            if now and now != last:
                last, last_at = now, time.monotonic()

    def report(self):
        connected = self.room.connection_state == rtc.ConnectionState.CONN_CONNECTED
        back = connected and self.gap is not None
        return {"gap": self.gap, "back": back, "disconnected": self.disconnected}

    async def join(self, url, token):
        await self.room.connect(url, token, rtc.RoomOptions(single_peer_connection=True))
        async for _ in ticks(SAMPLES_PER_SECOND):
            if received := await self._received():
                self.ssrc = received[0]
                return


async def main():
    listeners = []

    async def join(ask):
        listeners.append(Listener())
        await listeners[-1].join(ask["url"], ask["token"])

    async def report(_):
        return [listener.report() for listener in listeners]

    await lines.serve({"join": join, "report": report})


asyncio.run(main())
