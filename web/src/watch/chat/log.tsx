// The lines of the chat, and what a host can do with each.

import type { JSX } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { problemText } from "../../core/api";
import { Icon } from "../../core/preact";
import { locale } from "../../core/words";
import { t } from "../../words/watch-chat";
import { LinkedText } from "../linked_text";
import type { Chat } from "./chat";
import { type Line, resembles } from "./lines";

/** How far from its end the log may be and still follow new messages, in pixels. */
const FOLLOW_PX = 60;

/** What a host's last action did. */
interface Outcome {
  text: string;
  /** The line whose sender is muted or banned, if that can be undone. */
  mutedOrBanned?: Line;
}

export function Log({ chat }: { chat: Chat }): JSX.Element {
  const log = useRef<HTMLDivElement>(null);
  const follows = useRef(true);
  const [opened, setOpened] = useState<Line>();
  const [outcome, setOutcome] = useState<Outcome>();

  // While a host chooses, the lines stand still: another one must not slide under the pointer.
  const shown = useRef(chat.lines);
  if (opened === undefined) shown.current = chat.lines;

  useLayoutEffect(() => {
    const isOwn = shown.current.at(-1)?.local === true;
    if (log.current !== null && (follows.current || isOwn)) log.current.scrollTop = log.current.scrollHeight;
  }, [shown.current, outcome]);

  // A keyboard, a gift or a notice takes height from the log, and must not hide its newest line.
  useLayoutEffect(() => {
    const element = log.current;
    if (element === null) return undefined;
    const observer = new ResizeObserver(() => follows.current && element.scrollTo(0, element.scrollHeight));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);

  useLayoutEffect(() => {
    if (opened === undefined) return undefined;

    const onKey = ({ key }: KeyboardEvent): void => {
      if (key !== "Escape") return;
      log.current?.querySelector<HTMLElement>("[aria-expanded=true]")?.focus();
      setOpened(undefined);
    };
    const onClick = ({ target }: MouseEvent): void => {
      if (!(target instanceof Element && target.closest(".talk-line button"))) setOpened(undefined);
    };

    document.addEventListener("keydown", onKey);
    document.addEventListener("click", onClick, true);
    return () => {
      document.removeEventListener("keydown", onKey);
      document.removeEventListener("click", onClick, true);
    };
  }, [opened]);

  const onScroll = ({
    currentTarget: { scrollHeight, scrollTop, clientHeight },
  }: {
    currentTarget: HTMLElement;
  }): void => {
    follows.current = scrollHeight - scrollTop - clientHeight < FOLLOW_PX;
  };
  const act = (done: Promise<void>, said: Outcome): void => {
    setOpened(undefined);
    log.current?.focus();
    done.then(
      () => setOutcome(said),
      (error: unknown) => setOutcome({ text: problemText(error) }),
    );
  };
  const mutedOrBanned = outcome?.mutedOrBanned;
  const trustedNames = [t("host"), t("announcement"), ...chat.hostNames];

  return (
    <>
      {chat.pinned && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, also by keyboard
        <section class="talk-pinned" aria-label={t("pinned")} tabIndex={0}>
          <Icon name="pin" />
          <div class="talk-line">
            <Words line={chat.pinned} trustedNames={trustedNames} />
            {chat.isHost && (
              <button
                type="button"
                class="plain"
                aria-label={t("unpin")}
                title={t("unpin")}
                onClick={() => act(chat.unpin(), { text: "" })}
              >
                <Icon name="close" />
              </button>
            )}
          </div>
        </section>
      )}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, also by keyboard */}
      <div class="talk-log" ref={log} role="log" aria-label={t("messages")} tabIndex={0} onScroll={onScroll}>
        {shown.current.length === 0 && <p class="talk-empty">{t("noMessages")}</p>}
        {shown.current.map((line) => (
          <div class="talk-line" key={line.id}>
            <Words line={line} trustedNames={trustedNames} />
            {chat.isHost && !line.system && (
              <button
                type="button"
                class="plain"
                aria-label={t("moderate", { name: line.name })}
                aria-expanded={opened === line}
                onClick={() => setOpened(opened === line ? undefined : line)}
              >
                <Icon name="more" />
              </button>
            )}
            {opened === line && <Actions chat={chat} line={line} act={act} />}
          </div>
        ))}
      </div>
      <div class="talk-outcome" role="status">
        {outcome?.text}
        {mutedOrBanned && (
          <button
            type="button"
            class="quiet"
            onClick={() => act(chat.lift(mutedOrBanned), { text: t("lifted", { name: mutedOrBanned.name }) })}
          >
            {t("undo")}
          </button>
        )}
      </div>
    </>
  );
}

/**
 * A host's line has a background and a badge, and a viewer's begins with a figure. A name is only text after these, and
 * is clipped to its line. Only the links of hosts and of the back end can be clicked.
 */
function Words({ line, trustedNames }: { line: Line; trustedNames: readonly string[] }): JSX.Element {
  const name = line.system ? t("announcement") : line.name;
  const isViewer = line.viewer === true && !line.host;
  const mayMislead = useMemo(() => isViewer && resembles(name, trustedNames), [name, trustedNames.join()]);

  return (
    <p
      class={line.system ? "talk-system" : line.host ? "talk-host" : undefined}
      title={new Date(line.sentAt).toLocaleTimeString(locale(), { timeStyle: "short" })}
    >
      {line.host && <span class="talk-badge">{t("host")}</span>}
      {mayMislead && <span class="talk-badge talk-viewer">{t("viewer")}</span>}
      {isViewer && !mayMislead && (
        <svg viewBox="0 0 24 24" class="icon" role="img" aria-label={t("viewer")}>
          <path d="M12 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7zM5.5 20v-1a5 5 0 0 1 5-5h3a5 5 0 0 1 5 5v1" />
        </svg>
      )}{" "}
      <bdi class={line.local ? "talk-sender talk-own" : "talk-sender"}>{name}</bdi>{" "}
      <bdi>{line.host || line.system ? <LinkedText text={line.text} /> : line.text}</bdi>
    </p>
  );
}

function Actions({
  chat,
  line,
  act,
}: {
  chat: Chat;
  line: Line;
  act: (done: Promise<void>, said: Outcome) => void;
}): JSX.Element {
  const actions = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => actions.current?.querySelector("button")?.focus(), []);
  const { name } = line;

  return (
    <div class="talk-actions" ref={actions}>
      <button type="button" class="quiet" onClick={() => act(chat.deleteLine(line), { text: t("deleted") })}>
        {t("delete")}
      </button>
      <button type="button" class="quiet" onClick={() => act(chat.pin(line), { text: "" })}>
        {t("pin")}
      </button>
      {!line.local && !line.host && (
        <>
          <button
            type="button"
            class="quiet"
            onClick={() => act(chat.mute(line), { text: t("muted", { name }), mutedOrBanned: line })}
          >
            {t("mute")}
          </button>
          <button
            type="button"
            class="quiet"
            onClick={() => act(chat.ban(line), { text: t("banned", { name }), mutedOrBanned: line })}
          >
            {t("ban")}
          </button>
        </>
      )}
    </div>
  );
}
