// Camera and microphone capture. The code that opens them is loaded lazily, so that the page appears first.

import type { LocalAudioTrack, LocalVideoTrack } from "livekit-client";
import { Capture } from "../core/media/capture";
import { canCapture } from "../core/media/devices";
import { captureProblem, deviceProblem } from "../core/problem";

const opener = () => import("./open");

/** What is captured: before the call for the preview, in the call until it is published. */
export interface Captures {
  camera: Capture<LocalVideoTrack>;
  microphone: Capture<LocalAudioTrack>;
}

/** Neither camera nor microphone open. */
export function newCaptures(): Captures {
  return {
    camera: new Capture(async (id) => (await opener()).openCamera(id), (error) => deviceProblem(error, "camera")),
    microphone: new Capture(async (id) => (await opener()).openMicrophone(id), (error) => deviceProblem(error, "microphone")),
  };
}

/** The devices to prefer. */
export interface Preferred {
  camera: string | undefined;
  microphone: string | undefined;
}

/** Which devices are to be opened. */
export interface Wanted {
  camera: boolean;
  microphone: boolean;
}

/** Starts what is wanted, with a single permission prompt where that is possible. */
export async function startCaptures(captures: Captures, wanted: Wanted, prefer: Preferred): Promise<void> {
  const missing = captureProblem(window.isSecureContext, canCapture());
  if (missing !== undefined) {
    captures.camera.refuse(missing);
    captures.microphone.refuse(missing);
    return;
  }
  if (wanted.camera && wanted.microphone) {
    const both = opener().then(({ openBoth }) => openBoth(prefer));
    await Promise.all([
      captures.camera.adopt(async () => (await both).camera()),
      captures.microphone.adopt(async () => (await both).microphone()),
    ]);
    return;
  }
  if (wanted.camera) await captures.camera.start(prefer.camera);
  else if (wanted.microphone) await captures.microphone.start(prefer.microphone);
}
