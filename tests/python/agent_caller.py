"""A person who calls a voice agent: agent_caller.py URL TOKEN. Prints what happens as JSON lines.

Each line on its standard input is `type TEXT` or `say TEXT`. It hangs up at the end of the input.
"""

import array
import asyncio
import json
import sys

from livekit import rtc

SAMPLE_RATE = 22_050
WAV_HEADER_BYTES = 44
LOUD = 2_000


def report(event, **fields):
    print(json.dumps({"event": event, **fields}), flush=True)


async def listen(track, identity):
    async for event in rtc.AudioStream(track):
        if max(event.frame.data) > LOUD:
            report("sound", identity=identity)
            return


async def read_caption(reader, identity):
    report("caption", identity=identity, text=await reader.read_all())


async def say(microphone, text):
    espeak = await asyncio.create_subprocess_exec("espeak-ng", "--stdout", text, stdout=asyncio.subprocess.PIPE)
    wav, _ = await espeak.communicate()
    samples = array.array("h", wav[WAV_HEADER_BYTES:] + bytes(4 * SAMPLE_RATE))
    await microphone.capture_frame(rtc.AudioFrame(samples.tobytes(), SAMPLE_RATE, 1, len(samples)))


async def main(url, token):
    room = rtc.Room()
    tasks = []

    def start(work):
        tasks.append(asyncio.create_task(work))

    room.on("track_subscribed", lambda track, _, participant: start(listen(track, participant.identity)))
    room.register_text_stream_handler("lk.transcription", lambda reader, who: start(read_caption(reader, who)))
    await room.connect(url, token)

    microphone = rtc.AudioSource(SAMPLE_RATE, 1)
    track = rtc.LocalAudioTrack.create_audio_track("microphone", microphone)
    options = rtc.TrackPublishOptions(source=rtc.TrackSource.SOURCE_MICROPHONE)
    await room.local_participant.publish_track(track, options)

    while line := await asyncio.to_thread(sys.stdin.readline):
        verb, text = line.strip().split(" ", 1)
        if verb == "type":
            await room.local_participant.send_text(text, topic="lk.chat")
        else:
            await say(microphone, text)
    await room.disconnect()


asyncio.run(main(*sys.argv[1:]))
