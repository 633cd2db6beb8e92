// The chat of the watch page: its panel, and its buttons below the screen.

import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { MESSAGE_CHARS_MAX, tidyMessage } from "../../chat/message";
import { isTouch, sends } from "../../core/keys";
import { NAME_BYTES_MAX, tidyName } from "../../core/options";
import { Icon } from "../../core/preact";
import { addStyle } from "../../core/style";
import { t } from "../../words/watch-chat";
import type { Chat } from "./chat";
import css from "./chat.css" with { type: "text" };
import { Log } from "./log";
import { isNamed } from "./session";

export { Chat } from "./chat";

/** Most hearts in the air. */
const HEARTS_MAX = 12;

export function ChatPanel({ chat }: { chat: Chat }): JSX.Element {
  useLayoutEffect(() => addStyle(css), []);
  const [wasNameless] = useState(chat.name === "");
  const closed = { banned: t("youAreBanned"), refused: t("chatRefused"), joining: undefined, joined: undefined }[
    chat.presence
  ];

  return (
    <section class="talk" aria-label={t("chat")}>
      <Log chat={chat} />
      {closed !== undefined && (
        <p class="talk-problem" role="alert">
          {closed}
        </p>
      )}
      {closed === undefined &&
        (chat.name === "" ? <NameForm chat={chat} /> : <MessageForm chat={chat} takesFocus={wasNameless} />)}
    </section>
  );
}

export function ChatButtons({ chat, canAsk }: { chat: Chat; canAsk: boolean }): JSX.Element {
  const [hearts, setHearts] = useState<number[]>([]);
  const { kind } = chat.joinRequest;

  const like = (): void => {
    chat.like();
    if (!matchMedia("(prefers-reduced-motion: reduce)").matches)
      setHearts([...hearts.slice(1 - HEARTS_MAX), Math.random()]);
  };
  const ask = (): void => {
    chat.toggleJoinRequest();
    document.querySelector<HTMLElement>(".talk-name input")?.focus();
  };

  return (
    <>
      <button type="button" class="quiet like" aria-label={t("like", { count: chat.counts.likes })} onClick={like}>
        <Icon name="heart" />
        {chat.counts.likes}
        {hearts.map((heart) => (
          <span key={heart} class="heart" style={{ "--drift": `${Math.round(heart * 60 - 30)}px` }}>
            <Icon name="heart" />
          </span>
        ))}
      </button>
      <button type="button" class={kind === "invited" ? "primary" : "quiet"} hidden={!canAsk} onClick={ask}>
        <Icon name="hand" />
        {t(kind)}
      </button>
    </>
  );
}

function NameForm({ chat }: { chat: Chat }): JSX.Element {
  const field = useRef<HTMLInputElement>(null);
  const submit = (event: Event): void => {
    event.preventDefault();
    const name = tidyName(field.current?.value ?? "");
    if (name !== "") chat.setName(name);
  };

  return (
    <form class="chat-form talk-name" onSubmit={submit}>
      <input
        ref={field}
        type="text"
        autocomplete="name"
        maxLength={NAME_BYTES_MAX}
        required
        placeholder={t("yourName")}
        aria-label={t("yourName")}
        dir="auto"
      />
      <button type="submit" class="primary">
        {t("joinChat")}
      </button>
    </form>
  );
}

function MessageForm({ chat, takesFocus }: { chat: Chat; takesFocus: boolean }): JSX.Element {
  const field = useRef<HTMLTextAreaElement>(null);
  const [problem, setProblem] = useState("");
  // `maxLength` would cut a pasted text silently.
  const [length, setLength] = useState(0);
  const notice = length > MESSAGE_CHARS_MAX ? t("tooLong", { length, max: MESSAGE_CHARS_MAX }) : problem;
  useLayoutEffect(() => {
    if (takesFocus) field.current?.focus();
  }, []);

  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const area = field.current;
    const text = tidyMessage(area?.value ?? "");
    if (area === null || text === undefined || area.value.trim().length > MESSAGE_CHARS_MAX) return;

    area.value = "";
    try {
      await chat.sendText(text);
      setProblem("");
    } catch (error) {
      // Give the words back, unless new ones were begun.
      area.value ||= text;
      setProblem(isNamed(error, "Muted") ? t("youAreMuted") : t("notSent"));
    }
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (sends(event, isTouch())) void submit(event);
  };

  return (
    <>
      {notice !== "" && (
        <p class="talk-problem" role="alert">
          {notice}
        </p>
      )}
      <form class="chat-form" onSubmit={(event) => void submit(event)}>
        <textarea
          ref={field}
          rows={1}
          placeholder={t("message")}
          aria-label={t("message")}
          dir="auto"
          onInput={(event) => setLength(event.currentTarget.value.trim().length)}
          onKeyDown={onKeyDown}
        />
        <button type="submit" class="primary square" data-icon="send" aria-label={t("send")} title={t("send")}>
          <Icon name="send" />
        </button>
      </form>
    </>
  );
}
