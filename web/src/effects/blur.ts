// Background blur: MediaPipe finds the person, and a canvas draws them sharp over a blurred copy of the picture.

import { type Results, SelfieSegmentation } from "@mediapipe/selfie_segmentation";
import graph from "@mediapipe/selfie_segmentation/selfie_segmentation.binarypb?url";
import model from "@mediapipe/selfie_segmentation/selfie_segmentation_landscape.tflite?url";
import loader from "@mediapipe/selfie_segmentation/selfie_segmentation_solution_simd_wasm_bin.js?url";
import wasm from "@mediapipe/selfie_segmentation/selfie_segmentation_solution_simd_wasm_bin.wasm";
import type { Track, TrackProcessor, VideoProcessorOptions } from "livekit-client";
import { assetUrl } from "../core/base";

/** The files that MediaPipe asks for, by their endings. */
const FILES: Readonly<Record<string, string>> = { binarypb: graph, tflite: model, js: loader, wasm };
/** MediaPipe's number for the model of wide pictures, which is the faster one. */
const LANDSCAPE_MODEL = 1;
/** The size of the model's input. A larger picture would only cost time. */
const MODEL_SIZE = { width: 256, height: 144 } as const;
/** The background is shrunk to this size and enlarged again. Safari's canvas has no blur filter. */
const BACKGROUND_SIZE = { width: 40, height: 24 } as const;
const FRAMES_PER_SECOND = 24;
/** A hidden tab's own timers fire once a second, and its animation frames never. A worker's go on. */
const TIMER_WORKER = "onmessage = ({ data }) => setTimeout(() => postMessage(0), data);";

/** A processor for a camera's track. */
export class BackgroundBlur implements TrackProcessor<Track.Kind.Video, VideoProcessorOptions> {
  readonly name = "background-blur";
  processedTrack?: MediaStreamTrack;
  private readonly camera: HTMLVideoElement = Object.assign(document.createElement("video"), {
    muted: true,
    playsInline: true,
  });
  private readonly small: CanvasRenderingContext2D = newCanvas(MODEL_SIZE);
  private readonly background: CanvasRenderingContext2D = newCanvas(BACKGROUND_SIZE);
  private readonly output: CanvasRenderingContext2D = newCanvas(MODEL_SIZE);
  private readonly segmenter: SelfieSegmentation = new SelfieSegmentation({
    locateFile: (name: string) => assetUrl(FILES[name.split(".").at(-1) ?? ""] ?? name),
  });
  private input: MediaStreamTrack | undefined;
  private timer: Worker | undefined;
  private drawing: Promise<void> = Promise.resolve();

  async init(options: VideoProcessorOptions): Promise<void> {
    // MediaPipe would say so in an alert box.
    if (document.createElement("canvas").getContext("webgl") === null) throw new Error("background blur needs WebGL");

    this.segmenter.setOptions({ modelSelection: LANDSCAPE_MODEL });
    this.segmenter.onResults(({ segmentationMask }: Results) => this.compose(segmentationMask));
    await this.segmenter.initialize();
    await this.restart(options);
    await this.draw();
    [this.processedTrack] = this.output.canvas.captureStream().getVideoTracks();

    const script = URL.createObjectURL(new Blob([TIMER_WORKER], { type: "text/javascript" }));
    this.timer = new Worker(script);
    this.timer.addEventListener("message", () => URL.revokeObjectURL(script), { once: true });
    this.timer.addEventListener("message", () => void this.drawAndWait());
    this.timer.postMessage(0);
  }

  async restart({ track }: VideoProcessorOptions): Promise<void> {
    this.input = track;
    this.camera.srcObject = new MediaStream([track]);
    await this.camera.play();
  }

  async destroy(): Promise<void> {
    this.timer?.terminate();
    this.timer = undefined;
    await this.drawing;

    this.camera.srcObject = null;
    await this.segmenter.close();
  }

  private async drawAndWait(): Promise<void> {
    const beganAt = performance.now();
    // A frame that fails is left out: it must never be sent sharp.
    this.drawing = this.draw().catch((error: unknown) => console.warn(error));
    await this.drawing;

    // A slow device gets fewer frames, and half of its time for the rest of the page.
    const spent = performance.now() - beganAt;
    this.timer?.postMessage(Math.max(1_000 / FRAMES_PER_SECOND - spent, spent));
  }

  private async draw(): Promise<void> {
    if (this.input?.readyState !== "live" || this.camera.videoWidth === 0) return;

    fill(this.small, this.camera);
    await this.segmenter.send({ image: this.small.canvas });
  }

  private compose(mask: CanvasImageSource): void {
    const { videoWidth: width, videoHeight: height } = this.camera;
    if (width === 0) return;
    if (this.output.canvas.width !== width || this.output.canvas.height !== height)
      Object.assign(this.output.canvas, { width, height });

    this.background.imageSmoothingQuality = "high";
    this.background.filter = "blur(1px)";
    fill(this.background, this.small.canvas, "source-over");

    fill(this.output, mask);
    fill(this.output, this.camera, "source-in");
    fill(this.output, this.background.canvas, "destination-over");
  }
}

function newCanvas(size: { width: number; height: number }): CanvasRenderingContext2D {
  const context = Object.assign(document.createElement("canvas"), size).getContext("2d");
  if (context === null) throw new Error("the browser gives no canvas");
  return context;
}

/** Draws an image over a whole canvas. */
function fill(
  context: CanvasRenderingContext2D,
  image: CanvasImageSource,
  operation: GlobalCompositeOperation = "copy",
): void {
  context.globalCompositeOperation = operation;
  context.drawImage(image, 0, 0, context.canvas.width, context.canvas.height);
}
