// Invitations, the lock, the waiting room and breakout rooms, as a feature of the call. The call does not wait for them.

import type { CallContext, Feature } from "../call/features";
import { withWords } from "../core/words";
import { t } from "../words/lobby";

export function doorFeature(call: CallContext): Feature {
  let loaded: Feature | undefined;
  let isOver = false;
  const loading = withWords(import("./controls")).then(
    ({ doorControls }) => {
      if (isOver) return;
      loaded = doorControls(call);
      call.redraw();
    },
    () => {},
  );

  return {
    more: () => loaded?.more?.() ?? [],
    people: () => loaded?.people?.(),
    mark: () => loaded?.mark?.(),
    notice: () => loaded?.notice?.(),
    invite: () => void loading.then(() => (loaded === undefined ? call.say(t("notLoaded")) : loaded.invite?.())),
    close: () => {
      isOver = true;
      loaded?.close?.();
    },
  };
}
