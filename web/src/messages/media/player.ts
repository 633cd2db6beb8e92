// Player for voice messages and other audio.

import { h, setText } from "../../core/dom";
import { setIcon } from "../../core/icons";
import { postponeReloadWhile } from "../../core/reload/guards";
import { durationText } from "../format";
import { iconButton } from "../parts";
import type { Attachment } from "./attachment";
import { fileCard } from "./card";
import { load } from "./load";
import { t } from "../../words/messages-later";

/** One plays at a time. */
let playing: HTMLAudioElement | undefined;
postponeReloadWhile(() => playing?.paused === false);

/** Play and pause, a slider, and the duration or the time played. Nothing is fetched before play. */
export function player(attachment: Attachment): HTMLElement {
  const audio = h("audio", { attrs: { preload: "none" } });
  const button = iconButton("play", "", () => (audio.paused ? audio.play().catch(() => {}) : audio.pause()));
  const slider = h("input", { attrs: { type: "range", min: "0", step: "0.1", value: "0", "aria-label": t("position") } });
  const time = h("span", { class: "voice-time" });
  const render = () => {
    // Browsers record without a duration in the header, so the message's duration counts first.
    const seconds = (attachment.media.durationMs ?? 0) / 1_000 || (Number.isFinite(audio.duration) ? audio.duration : 0);
    const at = audio.ended ? 0 : audio.currentTime;
    setIcon(button, audio.paused ? "play" : "pause");
    button.title = button.ariaLabel = attachment.kind === "voice" ? t(audio.paused ? "playVoice" : "pauseVoice") : t(audio.paused ? "playFile" : "pauseFile", { name: attachment.name });
    Object.assign(slider, { max: String(seconds), value: String(at), ariaValueText: t("partOf", { part: durationText(at * 1_000), whole: durationText(seconds * 1_000) }) });
    setText(time, seconds === 0 && at === 0 ? "" : durationText((audio.paused && at === 0 ? seconds : at) * 1_000));
  };
  for (const event of ["play", "pause", "ended", "timeupdate", "durationchange"]) audio.addEventListener(event, render);
  audio.addEventListener("play", () => {
    if (playing !== audio) playing?.pause();
    playing = audio;
  });
  slider.addEventListener("input", () => {
    audio.currentTime = slider.valueAsNumber;
    render();
  });
  const controls = h("div", { class: "voice" }, button, slider, time, audio);
  load(audio, attachment, "original", () => (attachment.kind === "voice" ? controls.replaceWith(fileCard(attachment)) : controls.remove()));
  render();
  return h("div", {}, controls);
}
