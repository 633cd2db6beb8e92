// HLS playback; native in Safari.

import Hls from "hls.js/light";
import { signed } from "../place";
import { ahead, jumpToEnd, type Playing, type Start } from "./way";

const MIME = "application/vnd.apple.mpegurl";
/** Behind the live edge, playback runs up to this much faster. */
const RATE_MAX = 1.1;
/** Seconds that were seen and are kept. */
const KEPT_SECONDS = 20;

/** Whether this browser can, by itself or with help. */
export function canHls(): boolean {
  return Hls.isSupported() || isNative();
}

/** Plays a playlist. Every address in it gets the signature of its own. */
export const playHls: Start = async (video, url, broke) => (Hls.isSupported() && !isSafari(video) ? playByScript(video, url, broke) : playNatively(video, url, broke));

const playByScript: Start = async (video, url, broke) => {
  const signature = new URL(url, location.href).search.slice(1);
  const hls = new Hls({
    lowLatencyMode: true,
    maxLiveSyncPlaybackRate: RATE_MAX,
    backBufferLength: KEPT_SECONDS,
    xhrSetup: (request, asked) => request.open("GET", signed(asked, signature), true),
  });
  hls.on(Hls.Events.ERROR, (_, { fatal }) => {
    if (fatal) broke();
  });
  hls.loadSource(url);
  hls.attachMedia(video);
  return {
    delay: async () => (hls.latency > 0 ? hls.latency : undefined),
    catchUp: () => {
      if (hls.liveSyncPosition !== null) video.currentTime = hls.liveSyncPosition;
    },
    close: () => hls.destroy(),
  };
};

/** Plays a recording that may still grow, from so many seconds before its end on. */
export function playPast(video: HTMLVideoElement, url: string, behind: number, broke: () => void): Playing {
  const delay = async () => undefined;
  if (!Hls.isSupported() || isSafari(video)) {
    const begin = () => (video.currentTime = Math.max(0, video.seekable.end(video.seekable.length - 1) - behind));
    video.addEventListener("loadedmetadata", begin, { once: true });
    video.addEventListener("error", broke);
    video.src = url;
    const close = () => {
      video.removeEventListener("loadedmetadata", begin);
      video.removeEventListener("error", broke);
      video.removeAttribute("src");
      video.load();
    };
    return { delay, catchUp: () => {}, close };
  }
  const hls = new Hls({ lowLatencyMode: false, liveSyncDuration: behind, backBufferLength: KEPT_SECONDS });
  hls.on(Hls.Events.ERROR, (_, { fatal }) => {
    if (fatal) broke();
  });
  hls.loadSource(url);
  hls.attachMedia(video);
  return { delay, catchUp: () => {}, close: () => hls.destroy() };
}

const playNatively: Start = async (video, url, broke) => {
  video.src = url;
  video.addEventListener("error", broke);
  return {
    delay: async () => ahead(video),
    catchUp: () => jumpToEnd(video),
    close: () => {
      video.removeEventListener("error", broke);
      video.removeAttribute("src");
      video.load();
    },
  };
};

function isNative(): boolean {
  return document.createElement("video").canPlayType(MIME) !== "";
}

/** Other browsers say that they can, too, and do it worse than the script. */
function isSafari(video: HTMLVideoElement): boolean {
  return isNative() && "webkitSetPresentationMode" in video;
}
