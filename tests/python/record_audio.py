"""Records a room's audio as voice agents do, and prints the egress's id. Arguments: URL, room, bucket, secret, hook."""

import asyncio
import os
import sys

from livekit import api

HTTP, ROOM, BUCKET, SECRET, HOOK = sys.argv[1:6]


async def main():
    s3 = api.S3Upload(bucket=BUCKET, region="us-east-1", access_key=f"id-of-{SECRET}", secret=SECRET)
    file = api.EncodedFileOutput(file_type=api.EncodedFileType.OGG, filepath="talks/{room_name}/call.ogg", s3=s3)
    request = api.RoomCompositeEgressRequest(
        room_name=ROOM,
        audio_only=True,
        audio_mixing=api.AudioMixing.DUAL_CHANNEL_AGENT,
        file_outputs=[file],
        webhooks=[api.WebhookConfig(url=HOOK, signing_key=os.environ["LIVEKIT_API_KEY"])],
    )
    async with api.LiveKitAPI(HTTP) as lk:
        print((await lk.egress.start_room_composite_egress(request)).egress_id)


asyncio.run(main())
