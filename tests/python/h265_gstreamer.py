"""One end of an H.265 stream by GStreamer's webrtcbin. Arguments: a WHIP or WHEP URL, and a bearer token."""

import json
import sys
import threading
import urllib.request

import gi

gi.require_version("Gst", "1.0")
gi.require_version("GstWebRTC", "1.0")
gi.require_version("GstSdp", "1.0")
from gi.repository import GLib, Gst, GstSdp, GstWebRTC  # noqa: E402

CAPS = "application/x-rtp,media=video,encoding-name=H265,clock-rate=90000,payload=96"
# No key frame comes unasked while a test runs.
SENDER = f"""
videotestsrc is-live=true pattern=ball ! video/x-raw,format=I420,width=320,height=192,framerate=10/1
  ! x265enc speed-preset=ultrafast tune=zerolatency key-int-max=100000 bitrate=200 ! h265parse
  ! rtph265pay config-interval=-1 ! queue ! {CAPS} ! webrtcbin name=peer bundle-policy=max-bundle
"""
DECODER = "rtph265depay ! h265parse ! libde265dec ! fakesink name=sink signal-handoffs=true"


class End:
    def __init__(self, url, token):
        self.url = url
        self.token = token
        self.decoded = {"frames": 0, "width": 0}
        if "/whip/" in url:
            self.pipeline = Gst.parse_launch(SENDER)
            self.peer = self.pipeline.get_by_name("peer")
        else:
            self.pipeline = Gst.Pipeline()
            self.peer = Gst.ElementFactory.make("webrtcbin")
            self.peer.set_property("bundle-policy", GstWebRTC.WebRTCBundlePolicy.MAX_BUNDLE)
            self.pipeline.add(self.peer)
            self.peer.connect("pad-added", self.decode)
            self.peer.emit("add-transceiver", GstWebRTC.WebRTCRTPTransceiverDirection.RECVONLY, Gst.Caps(CAPS))
        self.peer.connect("on-negotiation-needed", self.negotiate)
        self.peer.connect("notify::ice-gathering-state", self.gathered)

    def negotiate(self, peer):
        peer.emit("create-offer", None, Gst.Promise.new_with_change_func(self.offered, None))

    def offered(self, promise, _):
        # The reply owns the offer and must outlive its use; the offer owns its text only once that was read.
        reply = promise.get_reply()
        offer = reply.get_value("offer")
        offer.sdp.as_text()
        self.peer.emit("set-local-description", offer, Gst.Promise.new())

    def gathered(self, peer, _):
        if peer.get_property("ice-gathering-state") == GstWebRTC.WebRTCICEGatheringState.COMPLETE:
            offer = peer.get_property("local-description").sdp.as_text()
            threading.Thread(target=self.post, args=(offer,), daemon=True).start()

    def post(self, offer):
        headers = {"Content-Type": "application/sdp", "Authorization": f"Bearer {self.token}"}
        with urllib.request.urlopen(urllib.request.Request(self.url, offer.encode(), headers)) as response:
            _, message = GstSdp.SDPMessage.new_from_text(response.read().decode())
        answer = GstWebRTC.WebRTCSessionDescription.new(GstWebRTC.WebRTCSDPType.ANSWER, message)
        self.peer.emit("set-remote-description", answer, Gst.Promise.new())

    def decode(self, _, pad):
        decoder = Gst.parse_bin_from_description(DECODER, True)
        decoder.get_by_name("sink").connect("handoff", self.count)
        self.pipeline.add(decoder)
        decoder.sync_state_with_parent()
        pad.link(decoder.get_static_pad("sink"))

    def count(self, _, __, pad):
        caps = pad.get_current_caps()
        self.decoded["frames"] += 1
        self.decoded["width"] = caps.get_structure(0).get_value("width")


def main():
    Gst.init(None)
    end = End(sys.argv[1], sys.argv[2])
    end.pipeline.set_state(Gst.State.PLAYING)
    threading.Thread(target=GLib.MainLoop().run, daemon=True).start()
    for line in sys.stdin:
        print(json.dumps({"id": json.loads(line)["id"], "result": end.decoded}), flush=True)


main()
