"""GStreamer's RTSP server: sends a file as a camera would, with password authentication.

Usage: rtsp_server.py PORT FILE [h264|h265] [aac|alaw|mulaw|mp2|mp3]. Audio other than the file's AAC is a tone.
"""

import sys

import gi

gi.require_version("Gst", "1.0")
gi.require_version("GstRtsp", "1.0")
gi.require_version("GstRtspServer", "1.0")
from gi.repository import GLib, Gst, GstRtsp, GstRtspServer  # noqa: E402

TONE = "audiotestsrc freq=440 volume=0.125 ! audio/x-raw,channels=1,rate="
AUDIO = {
    "aac": "file.audio_0 ! queue ! aacparse ! rtpmp4gpay pt=97",
    "alaw": f"{TONE}8000 ! alawenc ! rtppcmapay",
    "mulaw": f"{TONE}8000 ! mulawenc ! rtppcmupay",
    "mp2": f"{TONE}32000 ! twolamemp2enc ! mpegaudioparse ! rtpmpapay",
    "mp3": f"{TONE}44100 ! lamemp3enc ! mpegaudioparse ! rtpmpapay",
}

port, file, *codecs = sys.argv[1:]
codec = codecs[0] if codecs else "h264"
audio = AUDIO[codecs[1] if len(codecs) > 1 else "aac"]
Gst.init(None)
server = GstRtspServer.RTSPServer()
server.set_address("127.0.0.1")
server.set_service(port)

role = GstRtspServer.RTSPToken()
role.set_string("media.factory.role", "viewer")
auth = GstRtspServer.RTSPAuth()
auth.set_supported_methods(GstRtsp.RTSPAuthMethod.DIGEST)
auth.add_digest("me", "se:cret", role)
server.set_auth(auth)

camera = GstRtspServer.RTSPMediaFactory()
camera.set_launch(
    f"( filesrc location={file} ! qtdemux name=file "
    f"file.video_0 ! queue ! {codec}parse ! rtp{codec}pay name=pay0 pt=96 "
    f"{audio} name=pay1 )"
)
camera.add_role_from_structure(
    Gst.Structure.from_string("viewer, media.factory.access=true, media.factory.construct=true")[0]
)
server.get_mount_points().add_factory("/camera", camera)
server.attach(None)
GLib.MainLoop().run()
