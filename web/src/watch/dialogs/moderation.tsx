// A host's dialog for the chat: its slow mode, and its mutes and bans.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { problemOf } from "../../core/api";
import { ProblemBox } from "../../core/preact";
import type { Problem } from "../../core/problem";
import { locale } from "../../core/words";
import type { Schemas } from "../../schemas";
import { t } from "../../words/watch-chat";
import type { Chat } from "../chat/chat";
import { plainName } from "../chat/lines";
import { pauseText } from "../chat/slow_mode";
import { Dialog, Field } from "./dialog";

/** The pauses that are offered, in seconds. */
const PAUSES_S = [0, 5, 10, 30, 60, 120, 300];

type Restriction = Schemas["LiveRestriction"];

export function Moderation({ chat, close }: { chat: Chat; close: () => void }): JSX.Element {
  const [moderation, setModeration] = useState<Schemas["LiveModeration"]>();
  const [problem, setProblem] = useState<Problem>();
  const [outcome, setOutcome] = useState("");
  const heading = useRef<HTMLHeadingElement>(null);

  /** Shows what the server has after a change, and says `done` if that worked. */
  const showAfter = async (change: Promise<void>, done = ""): Promise<void> => {
    try {
      await change;
      setModeration(await chat.readModeration());
      setProblem(undefined);
      setOutcome(done);
    } catch (error) {
      setProblem(problemOf(error));
    }
  };
  useEffect(() => void showAfter(Promise.resolve()), []);

  const lift = ({ who = "", guest = false }: Restriction, name: string): void => {
    // Its button goes with the row.
    heading.current?.focus();
    void showAfter(chat.lift({ identity: who, guest }), t("lifted", { name }));
  };
  const pauseS = moderation?.slowModeS ?? 0;
  // A back end may have set another pause.
  const pausesS = [...new Set([...PAUSES_S, pauseS])].sort((one, other) => one - other);
  const restrictions = moderation?.restrictions ?? [];

  return (
    <Dialog title={t("moderation")} close={close}>
      <Field label={t("slowMode")}>
        <select
          name="slowMode"
          value={pauseS}
          aria-busy={moderation === undefined}
          onChange={({ currentTarget }) => void showAfter(chat.setSlowMode(Number(currentTarget.value)))}
        >
          {pausesS.map((seconds) => (
            <option key={seconds} value={seconds}>
              {seconds === 0 ? t("slowModeOff") : pauseText(seconds)}
            </option>
          ))}
        </select>
        <span class="note">{t("slowModeNote")}</span>
      </Field>
      <h3 class="label" ref={heading} tabIndex={-1}>
        {t("mutesAndBans")}
      </h3>
      {moderation && restrictions.length === 0 && <p class="note">{t("nobodyRestricted")}</p>}
      <ul class="watch-restrictions" hidden={restrictions.length === 0}>
        {restrictions.map((restriction) => (
          <Row key={`${restriction.guest} ${restriction.who}`} restriction={restriction} lift={lift} />
        ))}
      </ul>
      <p class="note" role="status">
        {outcome}
      </p>
      <ProblemBox problem={problem} />
    </Dialog>
  );
}

function Row({
  restriction,
  lift,
}: {
  restriction: Restriction;
  lift: (restriction: Restriction, name: string) => void;
}): JSX.Element {
  const name = plainName(restriction.name ?? restriction.who ?? "");
  const until = new Date(Number(restriction.until));
  const time = until.toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" });

  return (
    <li>
      <p>
        <bdi>{name}</bdi>
        <span class="note">{t(restriction.out ? "bannedUntil" : "mutedUntil", { time })}</span>
      </p>
      <button type="button" class="quiet" aria-description={name} onClick={() => lift(restriction, name)}>
        {t("lift")}
      </button>
    </li>
  );
}
