// Message composer: text field, reply or edit target, mentions, attachments, voice and draft.

import { type Client, type Content, type Conversation, type Message, type Options } from "@stoa/im";
import { h, setText, show } from "../../core/dom";
import { setIcon } from "../../core/icons";
import { isComposing, isTouch, sends } from "../../core/keys";
import { withWords } from "../../core/words";
import { failureText } from "../failure";
import { messageText } from "../format";
import type { Chosen } from "./chosen";
import { mentionAt, mentionsIn } from "./mention";
import type { Recorder } from "./recorder";
import { Tray } from "./tray";
import { Uploads, UPLOADS_MAX } from "./uploads";
import { avatar, iconButton } from "../parts";
import { t } from "../../words/messages";
import { t as common } from "../../words/common";

/** The longest message that can be sent, in characters. As `maxlength` it would cut a pasted text silently. */
const CHARS_MAX = 4_000;
const MATCHES_MAX = 6;

/** What was begun in threads, by their roots. The server has one draft for each conversation, and none for threads. */
const threadDrafts = new WeakMap<Conversation, Map<number, string>>();

/** What becomes of what is written. */
export interface ComposeActions {
  send: (content: Content, options: Options) => void;
  upload: (chosen: Chosen, options: Options) => void;
  edit: (message: Message, content: Content) => void;
  fail: (text: string) => void;
}

/** The lower end of a conversation. */
export class Compose {
  readonly element: HTMLElement;
  /** Members that can be meant; empty in private conversations. */
  members: string[] = [];
  private readonly input: HTMLTextAreaElement;
  private readonly aside = h("div", { class: "aside" });
  private readonly asideText = h("span", { class: "talk-line" });
  private readonly matches = h("ul", { class: "matches", attrs: { role: "listbox", id: "mention-matches", "aria-label": t("people") } });
  private readonly attach = h("div");
  private readonly tray = new Tray(() => this.focus());
  private recorder: Recorder | undefined;
  private readonly form: HTMLFormElement;
  /** The root of the thread that is written in. */
  private root: number | undefined;
  private replying: Message | undefined;
  private editing: Message | undefined;
  /** What was being written when a change of an earlier message began. */
  private begun = "";
  private wasTooLong = false;
  private chosen = 0;
  private found: string[] = [];

  constructor(
    private readonly client: Client,
    private readonly conversation: Conversation,
    private readonly actions: ComposeActions,
  ) {
    this.input = h("textarea", {
      attrs: { rows: "1", placeholder: t("message"), "aria-label": t("message"), dir: "auto", "aria-autocomplete": "list", "aria-controls": "mention-matches", enterkeyhint: isTouch() ? "enter" : "send" },
      on: { input: () => this.onInput(), keydown: (event) => this.onKey(event), blur: () => this.offer([]) },
    });
    this.aside.append(this.asideText, iconButton("close", common("cancel"), () => this.plain()));
    this.form = this.textForm();
    this.element = h("div", { class: "compose" }, this.aside, this.matches, this.attach, this.tray.element, this.form);
    for (const part of [this.aside, this.matches, this.attach]) show(part, false);
    this.input.value = conversation.draft;
  }

  focus(): void {
    this.input.focus();
  }

  /** Releases the microphone. */
  close(): void {
    this.recorder?.discard();
  }

  /** Puts files into the tray, where they wait for Send. */
  addFiles(files: File[]): void {
    const room = Math.max(0, Uploads.of(this.client).room - this.tray.count);
    for (const file of files.slice(0, room)) this.tray.add(file);
    this.actions.fail(files.length > room ? t("tooManyFiles", { count: UPLOADS_MAX }) : "");
    show(this.attach, false);
    if (!isTouch()) this.focus();
  }

  /** Goes on in a thread, or without one in the conversation. What was begun stays where it was written. */
  moveTo(root: number | undefined): void {
    if (root === this.root) return;
    this.plain();
    this.root = root;
    this.input.value = root === undefined ? this.conversation.draft : (threadDrafts.get(this.conversation)?.get(root) ?? "");
    this.grow();
  }

  /** Answers a message. */
  answer(message: Message): void {
    this.plain();
    this.replying = message;
    this.note(t("replyingTo", { name: this.client.name(message.sender), text: messageText(message).slice(0, 80) }));
  }

  /** Changes a message of one's own. */
  change(message: Message): void {
    this.plain();
    this.begun = this.input.value;
    this.editing = message;
    this.input.value = messageText(message);
    this.note(t("editing"));
  }

  private textForm(): HTMLFormElement {
    const button = h("button", { class: "primary square", attrs: { type: "submit", "aria-label": t("send"), title: t("send") } });
    setIcon(button, "send");
    const more = iconButton("attach", t("attach"), () => this.carry(this.toggleAttach()));
    const voice = iconButton("mic", t("recordVoice"), () => this.carry(this.record()));
    const emoji = iconButton("emoji", t("emoji"), () => this.pickEmoji());
    const form = h("form", { class: "chat-form" }, more, this.input, emoji, voice, button);
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.submit();
    });
    return form;
  }

  /** Writes an emoji where the caret is. */
  private pickEmoji(): void {
    const insert = (emoji: string) => {
      this.input.setRangeText(emoji, this.input.selectionStart, this.input.selectionEnd, "end");
      this.focus();
      this.onInput();
    };
    this.carry(withWords(import("../emoji/picker")).then(({ pickEmoji }) => pickEmoji(insert)));
  }

  private async toggleAttach(): Promise<void> {
    show(this.attach, this.attach.hidden);
    const { attachForm } = await import("./attach");
    if (this.attach.hasChildNodes()) return;

    const send = (content: Content) => {
      show(this.attach, false);
      this.actions.send(content, this.answering());
      this.plain();
    };
    this.attach.append(attachForm({ choose: (files) => this.addFiles(files), send, fail: this.actions.fail }));
  }

  private carry(work: Promise<void>): void {
    work.catch((error: unknown) => this.actions.fail(failureText(error)));
  }

  /** Whether the text can be sent. Says so for as long as it is too long. */
  private checkLength(): boolean {
    const { length } = this.input.value.trim();
    const isTooLong = length > CHARS_MAX;
    if (isTooLong) this.actions.fail(t("tooLong", { length, max: CHARS_MAX }));
    else if (this.wasTooLong) this.actions.fail("");
    this.wasTooLong = isTooLong;
    return !isTooLong;
  }

  private submit(): void {
    if (!this.checkLength()) return;

    const text = this.input.value.trim();
    const { editing } = this;
    const files = editing === undefined ? this.tray.take() : [];
    if (text === "" && files.length === 0) return;
    for (const file of files) this.actions.upload({ blob: file, name: file.name }, this.answering());
    const options = { ...this.answering(), ...mentionsIn(text, this.members) };
    this.input.value = "";
    this.plain();
    this.grow();
    this.saveDraft(this.input.value);
    this.actions.fail("");
    if (editing !== undefined) this.actions.edit(editing, { text: { text } });
    else if (text !== "") this.actions.send({ text: { text } }, options);
  }

  private saveDraft(text: string): void {
    const { conversation, root } = this;
    if (root === undefined) this.client.settings.draft(conversation.id, text);
    else threadDrafts.set(conversation, (threadDrafts.get(conversation) ?? new Map()).set(root, text));
  }

  private async record(): Promise<void> {
    this.actions.fail("");
    const { Recorder } = await withWords(import("./recorder"));
    // The conversation may have been left meanwhile, and nothing would release the microphone.
    if (!this.element.isConnected) return;

    this.recorder ??= new Recorder((voice) => this.recorded(voice));
    this.form.after(this.recorder.element);
    if (await this.recorder.start()) show(this.form, false);
  }

  private recorded(voice: Chosen | undefined): void {
    show(this.form, true);
    if (!isTouch()) this.focus();
    if (voice === undefined) return;
    if (voice.blob.size === 0) return this.actions.fail(t("nothingRecorded"));
    this.actions.upload(voice, this.answering());
    this.plain();
  }

  private answering(): Options {
    return this.replying === undefined ? {} : { replyTo: String(this.replying.seq) };
  }

  private note(text: string): void {
    setText(this.asideText, text);
    show(this.aside, true);
    this.grow();
    this.input.focus();
  }

  /** Neither an answer nor a change any more. */
  private plain(): void {
    if (this.editing !== undefined) this.input.value = this.begun;
    this.editing = undefined;
    this.begun = "";
    this.replying = undefined;
    show(this.aside, false);
    this.offer([]);
    this.grow();
  }

  /** Follows every change of the text. */
  private grow(): void {
    this.checkLength();
    this.input.style.height = "auto";
    this.input.style.height = `${Math.min(this.input.scrollHeight + 2, 140)}px`;
  }

  private onInput(): void {
    this.grow();
    const { value } = this.input;
    this.client.typing(this.conversation.id, value !== "");
    if (this.editing === undefined) this.saveDraft(value.trim() === "" ? "" : value);
    const begun = mentionAt(value, this.input.selectionStart)?.toLowerCase();
    if (begun === undefined || this.members.length === 0) return this.offer([]);
    const fits = (user: string) => user.toLowerCase().startsWith(begun) || this.client.name(user).toLowerCase().startsWith(begun);
    this.offer([...this.members.filter((user) => user !== this.client.user && fits(user)), ...("all".startsWith(begun) ? ["all"] : [])].slice(0, MATCHES_MAX));
  }

  /** Shows whom an @ may mean. */
  private offer(users: string[]): void {
    this.found = users;
    this.chosen = 0;
    const option = (user: string) => {
      const label = user === "all" ? t("everybody") : this.client.name(user);
      const element = h("li", { attrs: { role: "option", id: `mention-${user}` } }, avatar(label, undefined, user), h("span", { text: label, attrs: { dir: "auto" } }), h("span", { class: "talk-line", text: `@${user}` }));
      // Before the field loses its focus.
      element.addEventListener("mousedown", (event) => {
        event.preventDefault();
        this.mention(user);
      });
      return element;
    };
    this.matches.replaceChildren(...users.map(option));
    show(this.matches, users.length > 0);
    this.choose(0);
  }

  private choose(by: number): void {
    if (this.found.length > 0) this.chosen = (this.chosen + by + this.found.length) % this.found.length;
    [...this.matches.children].forEach((option, index) => option.setAttribute("aria-selected", String(index === this.chosen)));
    const user = this.found[this.chosen];
    if (user === undefined) this.input.removeAttribute("aria-activedescendant");
    else this.input.setAttribute("aria-activedescendant", `mention-${user}`);
  }

  /** Writes the name out. */
  private mention(user: string): void {
    const { value, selectionStart } = this.input;
    const before = value.slice(0, selectionStart).replace(/@[^\s@]*$/, `@${user} `);
    this.input.value = before + value.slice(selectionStart);
    this.input.setSelectionRange(before.length, before.length);
    this.offer([]);
    this.onInput();
  }

  private onKey(event: KeyboardEvent): void {
    if (isComposing(event)) return;
    const user = this.found[this.chosen];
    if (user !== undefined && this.onMatchKey(event, user)) return event.preventDefault();
    if (event.key === "Escape") this.plain();
    if (event.key === "ArrowUp" && this.input.value === "") this.changeLast(event);
    if (!sends(event, isTouch())) return;
    event.preventDefault();
    this.submit();
  }

  private onMatchKey(event: KeyboardEvent, user: string): boolean {
    if (event.key === "ArrowDown") this.choose(1);
    else if (event.key === "ArrowUp") this.choose(-1);
    else if (event.key === "Enter" || event.key === "Tab") this.mention(user);
    else if (event.key === "Escape") this.offer([]);
    else return false;
    return true;
  }

  /** The arrow upwards in an empty field takes up one's last message. */
  private changeLast(event: KeyboardEvent): void {
    const own = [...(this.conversation.log?.messages ?? [])].reverse().find(({ sender, content }) => sender === this.client.user && content?.text !== undefined);
    if (own === undefined) return;
    event.preventDefault();
    this.change(own);
  }
}
