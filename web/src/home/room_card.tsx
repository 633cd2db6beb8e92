// One of the user's rooms on the start page.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { ownBase } from "../core/base";
import { copy } from "../core/copy";
import { saveFile } from "../core/save_file";
import { Icon, ProblemBox } from "../core/preact";
import { locale } from "../core/words";
import { t } from "../words/home";
import { t as link } from "../words/short-link";
import { type Account, type OwnedRoom, ROOMS_PATH } from "./account";
import { useWork } from "./work";

/** What a dialog shows of a room. */
export type RoomPart = "settings" | "recordings";

interface Props {
  account: Account;
  room: OwnedRoom;
  open(part: RoomPart): void;
}

export function RoomCard({ account, room, open }: Props): JSX.Element {
  const { problem, run } = useWork();
  const [copied, setCopied] = useState<{ url: string; isDone: boolean }>();
  // Under this page's own address, which a node behind a proxy may not know.
  const url = `${ownBase()}/m/${room.code}`;
  const button = (text: string, press: () => void) => (
    <button type="button" class="quiet small" aria-description={room.title} onClick={press}>
      {text}
    </button>
  );

  return (
    <li class="home-card home-room">
      <h3>
        <bdi>{room.title}</bdi>
      </h3>
      <p class="home-link">
        <bdi dir="ltr">{url.replace(/^https?:\/\//, "")}</bdi>
      </p>
      {facts(room).map((fact) => (
        <p key={fact} class="note">
          {fact}
        </p>
      ))}
      <div class="home-actions">
        {!room.suspended && (
          <>
            <a class="primary small" href={url} aria-description={room.title}>
              <Icon name="camera" />
              {t(room.participants > 0 ? "join" : "startMeeting")}
            </a>
            {button(t("copyLink"), () => void copy(url).then((isDone) => setCopied({ url, isDone })))}
          </>
        )}
        {room.schedule != null && button(t("calendarFile"), () => run(() => saveCalendar(account, room)))}
        {button(t("recordings"), () => open("recordings"))}
        {button(t("settings"), () => open("settings"))}
      </div>
      <p class="note home-status" role="status">
        {copied?.url === url && t(copied.isDone ? "copied" : "notCopied")}
      </p>
      <ProblemBox problem={problem} />
    </li>
  );
}

function facts({ nextStart, schedule, participants, suspended }: OwnedRoom): string[] {
  if (suspended) return [t("suspended")];

  const time = nextStart && new Date(nextStart).toLocaleString(locale(), { dateStyle: "full", timeStyle: "short" });
  const next = time ? [schedule?.weekly ? t("nextWeekly", { time }) : link("nextMeeting", { time })] : [];
  return participants > 0 ? [...next, t("inside", { number: participants })] : next;
}

async function saveCalendar(account: Account, { room, title }: OwnedRoom): Promise<void> {
  const response = await account.request((api) => api.raw("GET", `${ROOMS_PATH}/${room}/calendar`));
  saveFile(await response.blob(), `${title}.ics`);
}
