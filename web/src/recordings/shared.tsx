// The page that the link of a recording opens.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Api, Refusal } from "../core/api";
import { Icon, ProblemBox } from "../core/preact";
import type { Problem } from "../core/problem";
import { addStyle } from "../core/style";
import { Account, isLoginOver } from "../home/account";
import { type PlaceView, placeView } from "../home/place";
import { problemOf } from "../home/problems";
import type { Schemas } from "../schemas";
import { t as list } from "../words/recordings";
import { t } from "../words/sharing";
import { lengthText, PartPlayers, savePart, timeText } from "./parts";
import css from "./recordings.css" with { type: "text" };

type Opened = Schemas["OpenedRecordingLink"];
/** What a link gives: its recording, or the reason why not, which may be only that the server is away. */
type Answer = { recording: Opened } | { problem: Problem; isTemporary?: true } | "needsAccount";
/** What the page of the player posts to this one. */
type PlayerEvent = { event?: string; reason?: string; currentTime?: number };

const OPEN_PATH = "/v1/recording-links/open";
const ANSWER_MS = 15_000;
/** How often an open page asks whether its link still holds. */
const CHECK_MS = 10_000;
/** The code of `NotPermitted`, with which a link for accounts only is refused. */
const NOT_PERMITTED = "2005";

/** `code` is what follows `/r/` in the page's address. */
export async function sharedRecordingView(code: string): Promise<PlaceView> {
  addStyle(css);
  const answer = await open(code);
  const title = answer !== "needsAccount" && "recording" in answer ? answer.recording.title : t("recording");
  return { ...placeView(<SharedRecording code={code} first={answer} />), title };
}

function SharedRecording({ code, first }: { code: string; first: Answer }): JSX.Element {
  const [answer, setAnswer] = useState(first);
  const positions = useRef(new Map<number, number>()).current;

  // The URLs end when the owner changes the link, and for accounts after a long pause. The link may still hold.
  useEffect(() => {
    if (answer === "needsAccount" || "problem" in answer) return;
    let hasPlayed = false;

    // A player that has loaded the whole recording makes no request that could be refused.
    const closeIfEnded = async (): Promise<void> => {
      const latest = await open(code);
      if (latest === "needsAccount" || ("problem" in latest && !latest.isTemporary)) setAnswer(latest);
    };
    const follow = ({ source, data }: MessageEvent<PlayerEvent | null>): void => {
      const frames = [...document.querySelectorAll("iframe")];
      const index = frames.findIndex((frame) => frame.contentWindow === source);
      if (index < 0) return;

      if (data?.event === "ready") hasPlayed = true;
      if (data?.event === "play") void closeIfEnded();
      if (data?.event === "timeupdate") positions.set(index, data.currentTime ?? 0);
      // A player that is refused from the start would otherwise be loaded again for ever.
      if (data?.event === "error" && data.reason === "forbidden" && hasPlayed) void open(code).then(setAnswer);
    };
    addEventListener("message", follow);
    const timer = setInterval(closeIfEnded, CHECK_MS);
    return () => {
      removeEventListener("message", follow);
      clearInterval(timer);
    };
  }, [answer]);

  if (answer === "needsAccount") {
    return (
      <section class="surface home-card shared-notice">
        <h1>{t("recording")}</h1>
        <p>{t("needsAccount")}</p>
        <a class="primary" href="#sign-in">
          {t("signIn")}
        </a>
      </section>
    );
  }
  if ("problem" in answer) {
    return (
      <section class="surface home-card shared-notice">
        <h1>{t("recording")}</h1>
        <ProblemBox problem={answer.problem} />
      </section>
    );
  }

  const { title, startedAt, durationSeconds, expiresAt, parts } = answer.recording;
  const resumed = parts.map((part, index) => {
    const position = positions.get(index);
    return position === undefined ? part : { ...part, player: `${part.player}&start=${position}` };
  });
  const end = expiresAt == null ? [] : [t("availableUntil", { date: timeText(expiresAt) })];
  return (
    <section class="shared-recording">
      <PartPlayers parts={resumed} />
      <h1 class="page-title">
        <bdi>{title}</bdi>
      </h1>
      <p class="note">{[timeText(startedAt), lengthText(durationSeconds), ...end].join(" · ")}</p>
      {parts.some(({ file }) => file != null) && (
        <button type="button" class="quiet" onClick={() => parts.forEach(savePart)}>
          <Icon name="download" />
          {list("download")}
        </button>
      )}
    </section>
  );
}

async function open(code: string): Promise<Answer> {
  try {
    return { recording: await new Api("", ANSWER_MS).ask<Opened>("POST", OPEN_PATH, { code }) };
  } catch (error) {
    return error instanceof Refusal && error.code === NOT_PERMITTED ? openAsAccount(code) : refusalOf(error);
  }
}

async function openAsAccount(code: string): Promise<Answer> {
  const account = Account.kept();
  if (account === undefined) return "needsAccount";
  try {
    return { recording: await account.request((api) => api.ask<Opened>("POST", `${OPEN_PATH}/verified`, { code })) };
  } catch (error) {
    return isLoginOver(error) ? "needsAccount" : refusalOf(error);
  }
}

function refusalOf(error: unknown): Answer {
  const status = error instanceof Refusal ? error.status : 0;
  if (status === 400 || status === 404) return { problem: { title: t("unknownLink"), advice: t("unknownLinkAdvice") } };
  if (status === 403 || status === 409) return { problem: { title: t("notReady"), advice: "" } };
  return { problem: problemOf(error), isTemporary: true };
}
