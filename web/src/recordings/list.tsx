// The recordings of a room, with their player: in a call for its hosts, and on the start page for its owner.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Icon, ProblemBox } from "../core/preact";
import type { Problem } from "../core/problem";
import { addStyle } from "../core/style";
import { locale } from "../core/words";
import { ConfirmButton } from "../home/confirm";
import { problemOf } from "../home/problems";
import { useWork } from "../home/work";
import type { Schemas } from "../schemas";
import { t } from "../words/recordings";
import css from "./recordings.css" with { type: "text" };

type Recording = Schemas["RoomRecording"];
type Page = Schemas["RoomRecordingList"];
type Part = Schemas["RoomRecordingPart"];

/** How often the list is read while one of its recordings does not play yet. */
const PENDING_EVERY_MS = 2_000;

interface Props {
  /** Sends a request below the path of the recordings. It must be the same function each time. */
  ask<Answer>(method: string, rest: string): Promise<Answer>;
  mayDelete?: boolean;
  /** Stands below the list. */
  note?: string;
}

export function RecordingList({ ask, mayDelete = false, note }: Props): JSX.Element {
  addStyle(css);
  const [pageCount, setPageCount] = useState(1);
  const [changes, setChanges] = useState(0);
  const [list, setList] = useState<Page>();
  const [problem, setProblem] = useState<Problem>();
  const holder = useRef<HTMLDivElement>(null);

  useEffect(() => {
    let isWanted = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const show = (read: Page): void => {
      if (!isWanted) return;
      setList(read);
      setProblem(undefined);
      const isPending = read.recordings.some(({ state }) => state === "recording" || state === "preparing");
      if (isPending) timer = setTimeout(() => setChanges(changes + 1), PENDING_EVERY_MS);
    };
    readPages(ask, pageCount).then(show, (error: unknown) => setProblem(problemOf(error)));
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [ask, pageCount, changes]);

  const remove = async (id: string): Promise<void> => {
    await ask("DELETE", `/${id}`);
    holder.current?.focus();
    setChanges((count) => count + 1);
  };
  return (
    <div ref={holder} class="recordings" tabIndex={-1}>
      {list?.recordings.length === 0 && <p>{t("none")}</p>}
      <ul>
        {list?.recordings.map((one) => (
          <RecordingRow key={one.id} recording={one} ask={ask} remove={mayDelete ? remove : undefined} />
        ))}
      </ul>
      {list?.next != null && (
        <button type="button" class="quiet small" onClick={() => setPageCount(pageCount + 1)}>
          {t("older")}
        </button>
      )}
      {note !== undefined && <p class="note">{note}</p>}
      <ProblemBox problem={problem} />
    </div>
  );
}

async function readPages(ask: Props["ask"], count: number): Promise<Page> {
  let all = await ask<Page>("GET", "");
  for (let read = 1; read < count && all.next != null; read += 1) {
    const page = await ask<Page>("GET", `?after=${all.next}`);
    all = { ...page, recordings: [...all.recordings, ...page.recordings] };
  }
  return all;
}

interface RowProps {
  recording: Recording;
  ask: Props["ask"];
  remove: ((id: string) => Promise<void>) | undefined;
}

function RecordingRow({ recording, ask, remove }: RowProps): JSX.Element {
  const { id, state, startedAt, durationSeconds, expiresAt } = recording;
  const { problem, run } = useWork();
  const [playing, setPlaying] = useState<Part[]>([]);
  const time = new Date(startedAt).toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" });

  // URLs are short-lived, so each press gets its own.
  const parts = async () => (await ask<Schemas["RoomRecordingUrls"]>("GET", `/${id}/play`)).parts;
  const play = () => run(async () => setPlaying(await parts()));
  const download = () => run(async () => (await parts()).forEach(save));

  return (
    <li>
      <strong>{time}</strong>
      <span class="note">{state === "ready" ? lengthOf(durationSeconds) : t(state)}</span>
      {expiresAt != null && (
        <span class="note">{t("keptUntil", { date: new Date(expiresAt).toLocaleDateString(locale()) })}</span>
      )}
      {playing.map(({ player, name }, index) => (
        <iframe
          key={player}
          src={index === 0 ? `${player}${player.includes("?") ? "&" : "?"}autoplay` : player}
          title={name}
          allow="autoplay; encrypted-media; fullscreen; picture-in-picture"
        />
      ))}
      <div class="settings-actions">
        {state === "ready" && (
          <>
            <button type="button" class="primary small" aria-description={time} onClick={play}>
              <Icon name="play" />
              {t("play")}
            </button>
            <button type="button" class="quiet small" aria-description={time} onClick={download}>
              <Icon name="download" />
              {t("download")}
            </button>
          </>
        )}
        {remove !== undefined && state !== "recording" && (
          <ConfirmButton text={t("remove")} warning={t("removeWarning")} confirmed={() => run(() => remove(id))} />
        )}
      </div>
      <ProblemBox problem={problem} />
    </li>
  );
}

function lengthOf(seconds: number): string {
  const isShort = seconds < 120;
  const count = isShort ? seconds : Math.round(seconds / 60);
  return count.toLocaleString(locale(), { style: "unit", unit: isShort ? "second" : "minute", unitDisplay: "long" });
}

/** An encrypted asset has no file, and its player opens instead. */
function save({ file, player, name }: Part): void {
  const link = Object.assign(document.createElement("a"), { href: file ?? player, referrerPolicy: "strict-origin" });
  if (file == null) link.target = "_blank";
  else link.download = `${name.replaceAll(":", "-")}.mp4`;
  link.click();
}
