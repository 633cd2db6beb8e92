// The watch page: the screen, what the stream is, and its chat.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { brandName } from "../core/brand";
import { brand, languagePicker } from "../core/parts";
import { Icon } from "../core/preact";
import type { Ticket } from "../core/ticket";
import { t } from "../words/watch";
import { type StreamDetails, titleOf, useDetails } from "./details";
import type { Chat } from "./chat/chat";
import { LinkedText } from "./linked_text";
import { durationText } from "./notice";
import { Slot, usePart, useRedraw } from "./parts";
import type { Place } from "./place";
import { Playback } from "./playback";
import { Screen } from "./screen";
import type { ShortLink } from "./short_link";

/** What is needed to come into the call. */
export interface Invitation {
  room: string;
  name: string;
  /** Gets what opens the room. Undefined: the invitation is not good any more. */
  ticket: () => Promise<Ticket | undefined>;
}

interface Props {
  place: Place;
  /** The short link by which the page was opened, if it was. */
  link: ShortLink | undefined;
  hostToken: string | undefined;
  /** Something to say at the beginning. */
  note: string;
  /** Called when this viewer may come into the call. */
  invited: (invitation: Invitation) => void;
}

export function WatchView({ place, link, hostToken, note: firstNote, invited }: Props): JSX.Element {
  const redraw = useRedraw();
  const [playback] = useState(() => new Playback(place, redraw));
  useEffect(() => () => playback.close(), [playback]);

  const { kind } = playback.player.state;
  const [edits, setEdits] = useState(0);
  const details = useDetails(place, `${kind} ${edits}`);
  const title = titleOf(place.stream, details) ?? link?.title ?? t("liveVideo");
  useEffect(() => {
    document.title = [title, ...(kind === "playing" ? [t("live")] : []), brandName()].join(" · ");
  }, [title, kind]);

  const [note, setNote] = useState(firstNote);
  const [chat, setChat] = useState<Chat>();
  const chatRoom = details?.chat ? details.room : undefined;
  const talk = usePart(() => import("./chat/panel"), chatRoom !== undefined);
  useEffect(() => {
    const opened =
      talk && chatRoom !== undefined
        ? new talk.Chat(place, hostToken, { changed: redraw, invited, note: setNote })
        : undefined;
    setChat(opened);
    return () => opened?.close();
  }, [talk, chatRoom]);
  useEffect(() => {
    if (details?.chat) chat?.enterIfRefused();
  }, [details]);

  const [dialog, setDialog] = useState<"share" | "edit">();
  const share = usePart(() => import("./dialogs/share"), dialog === "share");
  const edit = usePart(() => import("./dialogs/edit"), dialog === "edit");
  const reminder = usePart(() => import("./reminder"), Boolean(details?.reminderToken));
  const close = (): void => setDialog(undefined);

  const screen = (
    <Screen playback={playback} details={details}>
      {reminder && details?.reminderToken && <reminder.TellMe place={place} token={details.reminderToken} />}
    </Screen>
  );
  return (
    <>
      <header class="watch-header">
        <Slot make={brand} />
        <Slot make={languagePicker} />
      </header>
      <main class="watch-main">
        <div class="watch-stage">
          {link ? <link.Stage isOffAir={kind === "waiting" || kind === "ended"}>{screen}</link.Stage> : screen}
          <div class="watch-row">
            <div class="watch-name">
              <h1 class="page-title" dir="auto">
                {title}
              </h1>
              {kind === "playing" && <Facts details={details} />}
            </div>
            {talk && chat && (
              <talk.ChatButtons chat={chat} canAsk={details?.call === true} giftUrl={details?.giftUrl ?? ""} />
            )}
            <button type="button" class="quiet" hidden={kind === "refused"} onClick={() => setDialog("share")}>
              <Icon name="link" />
              {t("share")}
            </button>
            <button
              type="button"
              class="quiet"
              hidden={hostToken === undefined || chat?.isHost === false || details?.call !== false}
              onClick={() => setDialog("edit")}
            >
              {t("edit")}
            </button>
          </div>
          <p class="watch-note" role="status">
            {note}
          </p>
          {details?.description && (
            // biome-ignore lint/a11y/noNoninteractiveTabindex: a long text scrolls, also by keyboard
            <p class="watch-description" dir="auto" tabIndex={0}>
              <LinkedText text={details.description} />
            </p>
          )}
        </div>
        {talk && chat && <talk.ChatPanel chat={chat} />}
        {dialog === "share" && share && <share.Share place={place} title={title} close={close} />}
        {dialog === "edit" && edit && details && hostToken && (
          <edit.Edit
            place={place}
            details={details}
            token={hostToken}
            saved={() => setEdits(edits + 1)}
            close={close}
          />
        )}
      </main>
    </>
  );
}

/** That it is live, for how many and since when. */
function Facts({ details }: { details: StreamDetails | undefined }): JSX.Element {
  return (
    <p class="watch-facts">
      <span class="pill watch-live">{t("live")}</span>
      {/* The server counts this viewer a moment later. */}
      {details && <span class="watch-people">{t("watching", { count: Math.max(1, details.viewers) })}</span>}
      {details?.live && <span>{t("liveFor", { duration: durationText(Date.now() - details.startedAt) })}</span>}
    </p>
  );
}
