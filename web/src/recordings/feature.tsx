// Offers the hosts of a call what was recorded in it, as soon as that plays.

import { RoomEvent } from "livekit-client";
import type { CallContext, Feature } from "../call/features";
import { homeRoom } from "../core/token";
import { withWords } from "../core/words";
import { isOwnedRoom } from "../join/owned_room";
import type { Schemas } from "../schemas";
import { t } from "../words/recordings";

/** How often the list is read while a recording goes on, and while one is being prepared. */
const EVERY_MS = { recording: 5_000, preparing: 1_500 };

export function recordingsFeature(call: CallContext): Feature {
  let recordings: Schemas["RoomRecording"][] = [];
  /** The recordings that this page has seen before they played, until the host has opened or dismissed the notice. */
  const awaited = new Set<string>();
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isOver = false;

  const ask = <Answer,>(method: string, rest: string): Promise<Answer> =>
    call.api().ask<Answer>(method, `/v1/rooms/${encodeURIComponent(call.room.name)}/recordings${rest}`);
  // The URLs of a recording would outlast the role of a co-host.
  const isOffered = (): boolean => call.isHost() && !call.isCoHost();
  const has = (state: string): boolean => recordings.some((one) => awaited.has(one.id) && one.state === state);

  const look = async (): Promise<void> => {
    clearTimeout(timer);
    if (isOver || !isOffered()) return;
    // What fails is read again with the next change.
    recordings = (await ask<Schemas["RoomRecordingList"]>("GET", "").catch(() => ({ recordings }))).recordings;
    for (const { id, state } of recordings) if (state === "recording" || state === "preparing") awaited.add(id);
    call.redraw();

    clearTimeout(timer);
    const isPending = call.room.isRecording || has("recording") || has("preparing");
    if (isPending) timer = setTimeout(() => void look(), has("preparing") ? EVERY_MS.preparing : EVERY_MS.recording);
  };
  call.room.on(RoomEvent.RecordingStatusChanged, look).on(RoomEvent.Reconnected, look);
  void look();

  const dismiss = (): void => {
    for (const { id, state } of recordings) if (state === "ready" || state === "unavailable") awaited.delete(id);
    call.redraw();
  };
  const open = async (): Promise<void> => {
    const { RecordingList } = await withWords(import("./list"));
    const note = t(isOwnedRoom(homeRoom(call.room.name)) ? "keptForOwner" : "onlyInCall");
    dismiss();
    call.showDialog(t("recordings"), () => <RecordingList ask={ask} note={note} />);
  };

  return {
    more: () => (isOffered() && recordings.length > 0 ? [{ label: t("recordings"), icon: "play", run: open }] : []),
    notice: () => {
      const news = (["ready", "unavailable", "preparing"] as const).find(has);
      if (!isOffered() || news === undefined) return null;
      return (
        <p class="banner" role="status">
          <span>{t(`${news}Notice`)}</span>
          {news === "ready" && (
            <button type="button" class="primary" onClick={() => open().catch(() => call.say(t("notLoaded")))}>
              {t("playOrDownload")}
            </button>
          )}
          {news !== "preparing" && (
            <button type="button" class="quiet" onClick={dismiss}>
              {t("dismiss")}
            </button>
          )}
        </p>
      );
    },
    close: () => {
      isOver = true;
      clearTimeout(timer);
    },
  };
}
