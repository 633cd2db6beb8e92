// hls.js, dash.js and Shaka Player behind one function. Their scripts are added to the page beforehand.

/** Each starts to play `url`; with `rotates`, it takes the next rendition after every segment of video. */
const PLAYERS = {
  "hls.js": (video, url, { rotates, licence }, fail) => {
    const drm = licence && { emeEnabled: true, drmSystems: { "org.w3.clearkey": { licenseUrl: licence } } };
    const hls = new Hls({ startLevel: 0, enableWorker: false, ...drm });
    hls.on(Hls.Events.ERROR, (_, { fatal, details, error }) => fatal && fail(`${details}: ${error?.message}`));
    hls.on(Hls.Events.FRAG_LOADED, (_, { frag }) => {
      if (rotates && frag.type === "main") hls.loadLevel = (frag.level + 1) % hls.levels.length;
    });
    hls.loadSource(url);
    hls.attachMedia(video);
    return () => hls.destroy();
  },

  "dash.js": (video, url, { rotates }, fail, finish) => {
    const player = dashjs.MediaPlayer().create();
    const abr = { autoSwitchBitrate: { video: Boolean(rotates), audio: false }, rules: { abandonRequestsRule: { active: false } } };
    player.updateSettings({ streaming: { abr, buffer: { fastSwitchEnabled: false } } });
    player.on("error", ({ error }) => fail(JSON.stringify(error)));
    // A rule is asked before each request. A switch from outside would race with the request for the next segment.
    let requested = 0;
    player.on("fragmentLoadingStarted", ({ request }) => (requested += Number(request.mediaType === "video" && request.type === "MediaSegment")));
    const next = (context) => {
      const all = context.getAbrController().getPossibleVoRepresentations(context.getMediaInfo(), true);
      return { representation: all[requested % all.length], priority: 1, reason: {} };
    };
    const rule = { getClassName: () => "Rotation", getSwitchRequest: next, reset: () => {} };
    player.addABRCustomRule("qualitySwitchRules", "Rotation", () => ({ create: () => rule }));
    // If its own timer sees the end before the element does, dash.js seeks back and pauses, and `ended` never fires.
    player.on("playbackEnded", () => {
      const reached = video.played.end(video.played.length - 1);
      if (reached > video.duration - 0.1) finish();
      else fail(`it ended at ${reached} of ${video.duration} s`);
    });
    player.initialize(video, url, false);
    return () => player.destroy();
  },

  "Shaka Player": async (video, url, { rotates }, fail) => {
    const player = new shaka.Player();
    player.configure({ abr: { enabled: false }, streaming: { bufferingGoal: 600, segmentPrefetchLimit: 0 } });
    player.addEventListener("error", ({ detail }) => fail(JSON.stringify(detail)));
    let appended = 0;
    player.addEventListener("segmentappended", ({ contentType }) => {
      const variants = player.getVariantTracks();
      if (rotates && contentType === "video" && variants.length > 0) player.selectVariantTrack(variants[(appended += 1) % variants.length], false);
    });
    await player.attach(video);
    await player.load(url).catch((error) => fail(JSON.stringify(error)));
    return () => player.destroy();
  },
};

/** Plays to the end, at `rate`. Returns what the element saw. */
export async function play(name, url, { rate = 1, ...options } = {}) {
  const video = document.body.appendChild(Object.assign(document.createElement("video"), { muted: true, autoplay: true }));
  const { promise: ended, resolve, reject } = Promise.withResolvers();
  const fail = (cause) => reject(new Error(`${name}: ${cause}`));
  const seen = { heights: [], stalls: 0 };
  video.addEventListener("resize", () => seen.heights.push(video.videoHeight));
  video.addEventListener("waiting", () => (seen.stalls += Number(video.currentTime > 0.5)));
  video.addEventListener("playing", () => (video.playbackRate = rate));
  video.addEventListener("error", () => fail(video.error.message));
  video.addEventListener("ended", resolve);
  const stop = await PLAYERS[name](video, url, options, fail, resolve);
  await ended;
  const frames = video.getVideoPlaybackQuality().totalVideoFrames;
  const result = { ...seen, frames, duration: video.duration, gaps: video.buffered.length - 1, isDecrypted: Boolean(video.mediaKeys), audioBytes: video.webkitAudioDecodedByteCount };
  await stop();
  video.remove();
  return result;
}
