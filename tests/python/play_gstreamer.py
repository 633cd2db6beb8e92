"""Reads audio and video of a stream with GStreamer, without decoding them. Arguments: URL, and how many frames of each to wait for.

Prints what it saw as JSON: the times of the frames in seconds by media type, and every complaint.
"""

import json
import sys

import gi

gi.require_version("Gst", "1.0")
from gi.repository import GLib, Gst

KINDS = "video/x-h264;audio/mpeg"


class Player:
    def __init__(self, url, wanted):
        self.wanted, self.times, self.complaints = wanted, {}, []
        self.loop, self.pipeline = GLib.MainLoop(), Gst.Pipeline()
        source = Gst.ElementFactory.make("uridecodebin")
        source.set_property("uri", url)
        source.set_property("caps", Gst.Caps.from_string(KINDS))
        source.connect("pad-added", self.added)
        self.pipeline.add(source)
        bus = self.pipeline.get_bus()
        bus.add_signal_watch()
        bus.connect("message", self.told)

    def added(self, _, pad):
        kind = (pad.get_current_caps() or pad.query_caps(None)).get_structure(0).get_name()
        sink = Gst.ElementFactory.make("fakesink")
        sink.set_property("signal-handoffs", True)
        sink.connect("handoff", self.came, self.times.setdefault(kind, []))
        self.pipeline.add(sink)
        sink.sync_state_with_parent()
        pad.link(sink.get_static_pad("sink"))

    def came(self, _, buffer, __, times):
        times.append(buffer.pts / Gst.SECOND)
        if len(self.times) == 2 and all(len(times) >= self.wanted for times in self.times.values()):
            self.loop.quit()

    def told(self, _, message):
        if message.type == Gst.MessageType.WARNING:
            self.complaints.append(str(message.parse_warning()))
        elif message.type == Gst.MessageType.ERROR:
            self.complaints.append(str(message.parse_error()))
            self.loop.quit()
        elif message.type == Gst.MessageType.EOS:
            self.loop.quit()

    def run(self):
        self.pipeline.set_state(Gst.State.PLAYING)
        self.loop.run()
        self.pipeline.set_state(Gst.State.NULL)
        return {"times": self.times, "complaints": self.complaints}


Gst.init(None)
print(json.dumps(Player(sys.argv[1], int(sys.argv[2])).run()))
