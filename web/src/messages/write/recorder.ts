// Records a voice message, in the place of the text field.

import { h, setText, show } from "../../core/dom";
import { setIcon } from "../../core/icons";
import { keepAwake } from "../../core/media/wake_lock";
import { postponeReloadWhile } from "../../core/reload/guards";
import { CALL_OPENS_EVENT } from "../calls/show";
import { durationText } from "../format";
import { iconButton } from "../parts";
import { closeDevice, openDevice } from "./devices";
import { t as messages } from "../../words/messages";
import { t } from "../../words/messages-later";

/** A finished recording. */
export interface Voice {
  blob: Blob;
  name: string;
  voiceMs: number;
}

/** The preferred first: older iPhones play only AAC. Plain MP4 is last, because Chromium puts Opus into it. */
const FORMATS = [
  // The encoder of Windows takes no lower rate.
  { mimeType: "audio/mp4;codecs=mp4a.40.2", name: "voice.m4a", audioBitsPerSecond: 96_000 },
  { mimeType: "audio/webm;codecs=opus", name: "voice.webm", audioBitsPerSecond: 32_000 },
  { mimeType: "audio/ogg;codecs=opus", name: "voice.ogg", audioBitsPerSecond: 32_000 },
  { mimeType: "audio/mp4", name: "voice.m4a", audioBitsPerSecond: 32_000 },
];
/** A recording stops after this, and waits to be sent or discarded. */
const RECORDING_MS_MAX = 30 * 60_000;
const TICK_MS = 200;

interface Recording {
  stop: () => void;
  /** What was recorded, once it has stopped. */
  result: Promise<Voice>;
}

/** The bar that is shown until a recording is sent or discarded. */
export class Recorder {
  readonly element: HTMLElement;
  /** Gets the recording, or nothing if it was discarded. */
  ended: (voice: Voice | undefined) => void = () => {};
  private readonly time = h("span", { class: "recording-time", attrs: { role: "timer", "aria-label": t("recorded") } });
  private readonly send = h("button", { class: "primary square", attrs: { type: "button", "aria-label": t("sendVoice"), title: messages("send") } });
  private state: "idle" | "opening" | Recording = "idle";

  constructor() {
    setIcon(this.send, "send");
    this.send.addEventListener("click", () => void this.finish()?.then(this.ended));
    const discard = iconButton("trash", t("discardVoice"), () => this.discard());
    this.element = h("div", { class: "chat-form recording", on: { keydown: ({ key }) => key === "Escape" && this.discard() } }, discard, this.time, this.send);
    show(this.element, false);
    postponeReloadWhile(() => this.state !== "idle");
  }

  get hasRecording(): boolean {
    return typeof this.state !== "string";
  }

  /** Starts recording; false if it was stopped or is running already. Rejects with words for the user. */
  async start(): Promise<boolean> {
    if (this.state !== "idle") return false;
    const format = FORMATS.find(({ mimeType }) => "MediaRecorder" in window && MediaRecorder.isTypeSupported(mimeType));
    if (format === undefined) throw new Error(t("cannotRecord"));
    this.state = "opening";
    const stream = await openDevice("microphone").catch((error: unknown) => {
      this.state = "idle";
      throw error;
    });
    if (this.state !== "opening") {
      closeDevice(stream);
      return false;
    }
    this.state = this.record(stream, format);
    show(this.element, true);
    this.send.focus();
    return true;
  }

  /** Releases the microphone. What was recorded waits to be sent or discarded. */
  stop(): void {
    if (typeof this.state === "string") this.state = "idle";
    else this.state.stop();
  }

  private discard(): void {
    if (this.finish() !== undefined) this.ended(undefined);
  }

  private finish(): Promise<Voice> | undefined {
    const { state } = this;
    this.state = "idle";
    show(this.element, false);
    if (typeof state === "string") return undefined;
    state.stop();
    return state.result;
  }

  private record(stream: MediaStream, { mimeType, name, audioBitsPerSecond }: (typeof FORMATS)[number]): Recording {
    const recorder = new MediaRecorder(stream, { mimeType, audioBitsPerSecond });
    const parts: Blob[] = [];
    const startedAt = performance.now();
    const elapsedMs = () => Math.round(performance.now() - startedAt);
    const stop = () => recorder.state === "inactive" || recorder.stop();
    const timer = setInterval(() => (elapsedMs() >= RECORDING_MS_MAX ? stop() : setText(this.time, durationText(elapsedMs()))), TICK_MS);
    const endAwake = keepAwake();
    addEventListener(CALL_OPENS_EVENT, stop);
    recorder.ondataavailable = ({ data }) => parts.push(data);
    const result = new Promise<Voice>((done) => {
      recorder.onstop = () => {
        clearInterval(timer);
        endAwake();
        removeEventListener(CALL_OPENS_EVENT, stop);
        this.time.classList.add("stopped");
        closeDevice(stream);
        done({ blob: new Blob(parts, { type: mimeType }), name, voiceMs: elapsedMs() });
      };
    });
    setText(this.time, durationText(0));
    this.time.classList.remove("stopped");
    recorder.start();
    return { stop, result };
  }
}
