// Background blur and noise suppression, as switches of the More menu. Their code and models load when they are chosen.

import { type LocalTrack, Track } from "livekit-client";
import type { CallContext, Feature, MenuItem } from "../call/features";
import { t } from "../words/effects";

/** Offers each effect while its device is on. A track keeps its effect when it is muted or its device is changed. */
export function effectsFeature(call: CallContext): Feature {
  const changing = new Set<LocalTrack>();

  const item = (
    track: LocalTrack | undefined,
    line: Pick<MenuItem, "label" | "icon">,
    start: () => Promise<void>,
  ): MenuItem[] => {
    if (track === undefined || track.isMuted || changing.has(track)) return [];
    const checked = track.getProcessor() !== undefined;

    const run = async (): Promise<void> => {
      changing.add(track);
      try {
        await (checked ? track.stopProcessor() : start());
      } catch (error) {
        console.warn(error);
        call.say(t("failed"));
      }
      changing.delete(track);
      call.redraw();
    };
    return [{ ...line, checked, run }];
  };

  return {
    more: (): MenuItem[] => {
      const camera = call.room.localParticipant.getTrackPublication(Track.Source.Camera)?.videoTrack;
      const microphone = call.room.localParticipant.getTrackPublication(Track.Source.Microphone)?.audioTrack;

      const blur = async (): Promise<void> => camera?.setProcessor(new (await import("./blur")).BackgroundBlur());
      const suppress = async (): Promise<void> =>
        microphone?.setProcessor(new (await import("./noise")).NoiseSuppression());
      return [
        ...item(camera, { label: t("blur"), icon: "image" }, blur),
        ...item(microphone, { label: t("noise"), icon: "mic" }, suppress),
      ];
    },
  };
}
