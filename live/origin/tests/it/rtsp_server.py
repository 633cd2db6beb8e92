"""GStreamer's RTSP server: sends a file as a camera would, with password authentication. Usage: rtsp_server.py PORT FILE [h265]"""

import sys

import gi

gi.require_version("Gst", "1.0")
gi.require_version("GstRtsp", "1.0")
gi.require_version("GstRtspServer", "1.0")
from gi.repository import GLib, Gst, GstRtsp, GstRtspServer  # noqa: E402

port, file, *codec = sys.argv[1:]
codec = codec[0] if codec else "h264"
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
    "file.audio_0 ! queue ! aacparse ! rtpmp4gpay name=pay1 pt=97 )"
)
camera.add_role_from_structure(
    Gst.Structure.from_string("viewer, media.factory.access=true, media.factory.construct=true")[0]
)
server.get_mount_points().add_factory("/camera", camera)
server.attach(None)
GLib.MainLoop().run()
