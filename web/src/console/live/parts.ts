// What the list of streams and the view of one stream share.

import { Refusal, type Api } from "../../core/api";
import { ownBase } from "../../core/base";
import { h } from "../../core/dom";
import { watchLink } from "../../watch/place";
import { mark, sureButton, type Say } from "../parts";
import { streamPath, type LiveStream } from "./model";

/** How the name of the room begins in which streams are mixed. */
const MIX_ROOM_PREFIX = "stoa-mix-";

/** The answer to a GET; undefined: there is no such thing. */
export async function find<T>(api: Api, path: string): Promise<T | undefined> {
  try {
    return await api.get<T>(path);
  } catch (error) {
    if (error instanceof Refusal && error.status === 404) return undefined;
    throw error;
  }
}

export function streamLink(stream: string): HTMLElement {
  return h("a", { class: "short", text: stream, attrs: { href: `#live/${stream}`, title: stream } });
}

export function stateMark({ live, session, bypass, pull }: LiveStream): HTMLElement {
  if (live === true) return session?.input === "slate" ? mark("slate", "bad") : mark("live", "good");
  if (pull !== undefined) return mark(pull.state, pull.state === "failed" ? "bad" : "neutral");
  if (bypass !== undefined) return mark("starting", "neutral");
  return mark(session?.state === "ended" ? "ended" : "interrupted", "neutral");
}

/** Where a stream comes from, in words. */
export function sourceText({ room, pull, session }: LiveStream): string {
  if (room !== undefined) return room.startsWith(MIX_ROOM_PREFIX) ? "a mix of streams" : `room ${room}`;
  if (pull !== undefined) return `pulled from ${pull.source}`;
  if (session?.address === undefined) return session?.protocol ?? "";
  return `${session.protocol?.toUpperCase()} from ${session.address}`;
}

export function watchButton({ stream, playback }: LiveStream): HTMLElement {
  const flv = playback?.flv ?? "";
  const origin = URL.canParse(flv) ? new URL("..", flv).href.slice(0, -1) : ownBase();
  const href = watchLink(origin, stream, flv);
  return h("a", {
    class: "quiet small",
    text: "Watch",
    attrs: { href, target: "_blank", rel: "noopener", "aria-description": stream },
  });
}

/** Ends what the cluster publishes itself, or disconnects an encoder. */
export function stopButton(api: Api, live: LiveStream, reload: () => Promise<void>, say: Say): HTMLElement | undefined {
  const ownPath = ownPublisherPath(live);
  if (ownPath === undefined && live.live !== true) return undefined;

  const path = ownPath ?? `${streamPath(live.stream)}/publisher`;
  const stop = () => api.ask("DELETE", path).then(reload);
  const button =
    ownPath === undefined
      ? sureButton("Disconnect", "Really disconnect?", stop, say)
      : sureButton("End", "Really end it?", stop, say);
  // A button that is drawn like the one before is not replaced.
  button.setAttribute("data-path", path);
  return button;
}

/** The path of the egress, the mix or the pull that publishes a stream. */
function ownPublisherPath({ stream, room = "", bypass, pull }: LiveStream): string | undefined {
  if (room.startsWith(MIX_ROOM_PREFIX)) return `${streamPath(stream)}/mix`;
  if (bypass !== undefined) return `/v1/rooms/${encodeURIComponent(room)}/egress/${encodeURIComponent(bypass)}`;
  return pull === undefined ? undefined : streamPath(stream);
}
