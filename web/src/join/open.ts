// Local track creation through the SDK.

import { createLocalAudioTrack, createLocalTracks, createLocalVideoTrack, LocalAudioTrack, LocalVideoTrack, VideoPresets } from "livekit-client";
import type { Preferred } from "./capture";

/** The resolution the camera is asked for. Simulcast makes smaller layers of it. */
export const CAMERA_RESOLUTION = VideoPresets.h720.resolution;

/** The tracks of one request for both devices, or each by a request of its own. */
export interface Opened {
  camera: () => Promise<LocalVideoTrack>;
  microphone: () => Promise<LocalAudioTrack>;
}

/** Asks for both at once; when that fails for want of one of them, asks for each. */
export async function openBoth(prefer: Preferred): Promise<Opened> {
  try {
    const tracks = await createLocalTracks({ video: cameraOptions(prefer.camera), audio: deviceOptions(prefer.microphone) });
    const camera = tracks.find((track): track is LocalVideoTrack => track instanceof LocalVideoTrack);
    const microphone = tracks.find((track): track is LocalAudioTrack => track instanceof LocalAudioTrack);
    return {
      camera: async () => camera ?? openCamera(prefer.camera),
      microphone: async () => microphone ?? openMicrophone(prefer.microphone),
    };
  } catch (error) {
    if (!(error instanceof Error && error.name === "NotAllowedError")) {
      return { camera: () => openCamera(prefer.camera), microphone: () => openMicrophone(prefer.microphone) };
    }
    // One that is blocked in the browser's settings refuses both.
    return {
      camera: async () => ((await isGranted("camera")) ? openCamera(prefer.camera) : Promise.reject(error)),
      microphone: async () => ((await isGranted("microphone")) ? openMicrophone(prefer.microphone) : Promise.reject(error)),
    };
  }
}

/** Whether the browser opens a device without a prompt; false where it does not say. */
async function isGranted(name: "camera" | "microphone"): Promise<boolean> {
  try {
    return (await navigator.permissions.query({ name: name as PermissionName })).state === "granted";
  } catch {
    return false;
  }
}

/** Opens a camera, if possible the preferred one. */
export function openCamera(deviceId: string | undefined): Promise<LocalVideoTrack> {
  return createLocalVideoTrack(cameraOptions(deviceId));
}

/** Opens a microphone, if possible the preferred one. */
export function openMicrophone(deviceId: string | undefined): Promise<LocalAudioTrack> {
  return createLocalAudioTrack(deviceOptions(deviceId));
}

function cameraOptions(deviceId: string | undefined) {
  return { ...deviceOptions(deviceId), resolution: CAMERA_RESOLUTION };
}

function deviceOptions(deviceId: string | undefined) {
  return deviceId === undefined ? {} : { deviceId: { ideal: deviceId } };
}
