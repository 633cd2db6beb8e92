// Takes a photo with a computer's camera. Phones open their own camera app instead.

import { h } from "../../core/dom";
import { openDialog } from "../media/dialog";
import { textButton } from "../parts";
import { closeDevice, openDevice } from "./devices";
import { t } from "../../words/messages-later";

const QUALITY = 0.9;

/** Shows the camera until a photo is taken; undefined if it is closed before. Rejects with words for the user. */
export async function takePhoto(): Promise<File | undefined> {
  const stream = await openDevice("camera");
  const video = Object.assign(h("video", { class: "mirrored" }), { srcObject: stream, muted: true, autoplay: true, playsInline: true });
  return new Promise((done) => {
    const shutter = textButton(t("takePhoto"), "primary", () => {
      const canvas = Object.assign(h("canvas"), { width: video.videoWidth, height: video.videoHeight });
      canvas.getContext("2d")?.drawImage(video, 0, 0);
      canvas.toBlob((blob) => {
        done(blob === null ? undefined : new File([blob], "photo.jpg", { type: blob.type }));
        dialog.close();
      }, "image/jpeg", QUALITY);
    });
    shutter.disabled = true;
    video.addEventListener("loadeddata", () => {
      shutter.disabled = false;
      shutter.focus();
    });
    const dialog = openDialog(t("camera"), [], [video, shutter], () => {
      closeDevice(stream);
      done(undefined);
    });
  });
}
