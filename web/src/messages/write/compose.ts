// Message composer: text field, reply or edit target, mentions, attachments, voice and draft.

import { type Client, type Content, type Conversation, type Message, type Options, type RequestError } from "@stoa/im";
import { h, setText, show } from "../../core/dom";
import { setIcon } from "../../core/icons";
import { isComposing, isTouch, sends } from "../../core/keys";
import { withWords } from "../../core/words";
import { failureText } from "../failure";
import { quote } from "../layout";
import { later, laterLoaded, loadLater } from "../load_later";
import { Drafts, type Edit, type Reply } from "./drafts";
import type { MentionList } from "./mention_list";
import { CHARS_MAX } from "./limits";
import type { Recorder, Voice } from "./recorder";
import type { SlowMode } from "./slow_mode";
import type { Tray } from "./tray";
import { iconButton, pathButton } from "../parts";
import { t } from "../../words/messages";
import { t as common } from "../../words/common";

const CLOCK_ICON = "M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18zM12 7.5V12l3 2";

/** By `Drafts.key`. Each keeps its recording while another conversation is open. */
const recorders = new WeakMap<Client, Map<string, Recorder>>();

/** What the composer tells its timeline. */
export interface ComposeActions {
  /** The user has sent a message. */
  sending: () => void;
  fail: (text: string) => void;
}

/** The lower end of a conversation, or of the thread of `root`. */
export class Compose {
  readonly element: HTMLElement;
  private readonly input: HTMLTextAreaElement;
  private readonly aside = h("div", { class: "aside" });
  private readonly asideText = h("span", { class: "talk-line" });
  private matches: MentionList | undefined;
  private readonly attach = h("div");
  private readonly drafts: Drafts;
  private tray: Tray | undefined;
  private readonly voiceButton = iconButton("mic", t("recordVoice"), () => this.carry(this.record()));
  private readonly scheduleButton = pathButton(CLOCK_ICON, t("schedule"), () => this.carry(this.schedule()));
  private recorder: Recorder | undefined;
  private readonly form: HTMLFormElement;
  private replying: Reply | undefined;
  private editing: Edit | undefined;
  /** What was being written when a change of an earlier message began. */
  private begun = "";
  private wasTooLong = false;
  private slowMode: SlowMode | undefined;
  private isClosed = false;
  /** Resolves when all that was sent is in the outbox. A text first has to learn whom it mentions. */
  private queued = Promise.resolve();

  constructor(
    private readonly client: Client,
    private readonly conversation: Conversation,
    private readonly root: number | undefined,
    private readonly actions: ComposeActions,
  ) {
    this.drafts = new Drafts(client, conversation.id, root);
    this.input = h("textarea", {
      attrs: { rows: "1", placeholder: t("message"), "aria-label": t("message"), dir: "auto", enterkeyhint: isTouch() ? "enter" : "send" },
      on: { input: () => this.onInput(), keydown: (event) => this.onKey(event), blur: () => this.matches?.close() },
    });
    this.aside.append(this.asideText, iconButton("close", common("cancel"), () => this.plain()));
    this.form = this.textForm();
    this.element = h("div", { class: "compose" }, this.aside, this.attach, this.form);
    for (const part of [this.aside, this.attach]) show(part, false);
    this.input.value = this.drafts.text;
    this.drafts.watch((change) => this.rewrite(change));
    if (this.drafts.edit !== undefined) this.resume(this.drafts.edit);
    else if (this.drafts.reply !== undefined) this.replyTo(this.drafts.reply);
    if (later !== undefined) this.showTray(later.Tray);
    void laterLoaded.then(() => this.showSlowMode());
    const recorder = recorders.get(client)?.get(this.drafts.key);
    if (recorder?.hasRecording) this.showRecorder(recorder);
    // The field has no height to measure before it is on the page.
    queueMicrotask(() => this.grow());
  }

  focus(): void {
    this.input.focus();
  }

  /** Releases the microphone. */
  close(): void {
    this.isClosed = true;
    this.slowMode?.close();
    this.matches?.close();
    this.recorder?.stop();
    this.drafts.unwatch();
  }

  /** Puts files into the tray, where they wait for Send. */
  addFiles(files: File[]): void {
    const added = loadLater().then(({ Tray }) => {
      const refusal = this.showTray(Tray).addAll(files);
      this.grow();
      this.actions.fail(refusal);
      show(this.attach, false);
      if (!isTouch()) this.focus();
    });
    this.carry(added);
  }

  /** Answers a message. */
  answer(message: Message): void {
    this.plain();
    this.replyTo(message);
    this.focus();
  }

  /** Changes a message of one's own. */
  change(message: Message): void {
    const { reply } = this.drafts;
    this.plain();
    this.replying = undefined;
    this.drafts.reply = reply;
    if (later !== undefined) this.resume(later.editOf(this.client, this.conversation.id, message));
    this.focus();
  }

  /** Quotes the answered message as it is now: it may have been changed or deleted. */
  renderReply(): void {
    if (this.replying === undefined) return;
    const { who, words } = quote(this.client, this.conversation, this.replying.seq);
    setText(this.asideText, who === "" ? t("replyingToEarlier") : t("replyingTo", { name: who, text: words }));
    show(this.aside, true);
  }

  private replyTo({ seq }: Reply): void {
    this.replying = this.drafts.reply = { seq };
    this.renderReply();
  }

  private resume(edit: Edit): void {
    this.begun = this.input.value;
    this.editing = edit;
    this.input.value = edit.text;
    this.note(t("editing"));
  }

  /** Changes the text that is not sent yet, also while an edit has taken its place in the field. */
  private rewrite(change: (text: string) => string): void {
    if (this.editing === undefined) this.input.value = change(this.input.value);
    else this.begun = change(this.begun);
    this.drafts.text = this.editing === undefined ? this.input.value : this.begun;
    this.grow();
  }

  private showTray(trays: typeof Tray): Tray {
    this.tray = trays.of(this.client, this.drafts.key);
    this.tray.removed = () => {
      this.grow();
      this.focus();
    };
    this.form.before(this.tray.element);
    return this.tray;
  }

  private showSlowMode(): void {
    if (later === undefined || this.isClosed) return;
    this.slowMode = new later.SlowMode(this.client, this.conversation);
    this.element.prepend(this.slowMode.element);
  }

  /** Asks for a time. The text stays in the field until the server has it. */
  private async schedule(): Promise<void> {
    if (!this.checkLength()) return;
    const { client, conversation, drafts, replying } = this;
    const typed = this.input.value.trim();
    const [text, options] = await this.addressed(typed, this.placing());
    const scheduled = () => {
      drafts.change((now) => (now.trim() === typed ? "" : now));
      client.typing.typing(conversation.id, false);
      if (replying !== undefined && replying === this.replying) this.plain();
      this.focus();
    };
    const { openSchedule } = await withWords(import("../schedule/dialogs"));
    if (this.element.isConnected) openSchedule(client, { conversation: conversation.id, content: { text: { text } }, options }, scheduled);
  }

  private textForm(): HTMLFormElement {
    const button = h("button", { class: "primary square", attrs: { type: "submit", "aria-label": t("send"), title: t("send") } });
    setIcon(button, "send");
    const more = iconButton("attach", t("attach"), () => this.carry(this.toggleAttach()));
    const emoji = iconButton("emoji", t("emoji"), () => this.pickEmoji());
    emoji.classList.add("compose-emoji");
    const form = h("form", { class: "chat-form" }, more, this.input, emoji, this.voiceButton, this.scheduleButton, button);
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.submit();
    });
    return form;
  }

  private pickEmoji(): void {
    this.carry(withWords(import("../emoji/picker")).then(({ writeEmoji }) => writeEmoji(this.input, () => this.onInput())));
  }

  private async toggleAttach(): Promise<void> {
    show(this.attach, this.attach.hidden as boolean);
    const { attachForm } = await withWords(import("./attach"));
    if (this.attach.hasChildNodes()) return;

    const send = (content: Content) => {
      show(this.attach, false);
      this.actions.sending();
      void this.client.queueContent(this.conversation.id, content, this.placing());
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
    const { editing } = this;
    if (!this.checkLength() || (editing === undefined && this.slowMode?.holdsBack())) return;

    const text = this.input.value.trim();
    const files = editing === undefined ? (this.tray?.take() ?? []) : [];
    if (text === "" && files.length === 0) return;
    const placing = this.placing();
    this.input.value = "";
    this.plain();
    this.actions.fail("");
    if (editing === undefined) this.queued = this.queued.then(() => this.send(text, files, placing));
    else this.carry(this.saveEdit(editing, text));
  }

  /** The text stays a draft until the outbox takes it. */
  private async send(typed: string, files: File[], placing: Options): Promise<void> {
    const { client } = this;
    const { id } = this.conversation;
    const [text, options] = await this.addressed(typed, placing);
    // The field is empty by now, unless the conversation was left meanwhile.
    this.drafts.change((now) => (this.isClosed && now.trim() === typed ? "" : now));
    if (!this.isClosed) this.actions.sending();
    if (files.length === 0) void client.queueContent(id, { text: { text } }, options);
    else void client.queueFiles(id, text, files.map((blob) => ({ blob, name: blob.name })), options);
  }

  /** The text to send, with its options. If the part for mentions cannot be loaded, it is sent as a plain text. */
  private async addressed(typed: string, placing: Options): Promise<[string, Options]> {
    const part = typed.includes("@") ? await loadLater().catch(() => undefined) : undefined;
    return part?.addressed(this.client, this.conversation.id, typed, placing) ?? [typed, placing];
  }

  private async saveEdit(edit: Edit, text: string): Promise<void> {
    try {
      await (await loadLater()).saveEdit(this.client, this.conversation.id, edit, text);
    } catch (error) {
      // When the client has ended, the edit waits for its next start, or was erased by a logout.
      if ((error as RequestError).name !== "Ended") this.drafts.giveBack(text);
      throw error;
    }
  }

  private async record(): Promise<void> {
    this.actions.fail("");
    // The recorder's style comes with it.
    await loadLater();
    const { Recorder } = await withWords(import("./recorder"));
    // The conversation may have been left meanwhile, and nothing would release the microphone.
    if (!this.element.isConnected) return;

    const recorder = this.recorder ?? new Recorder();
    const known = recorders.get(this.client) ?? new Map<string, Recorder>();
    recorders.set(this.client, known.set(this.drafts.key, recorder));
    this.showRecorder(recorder);
    if (await recorder.start()) show(this.form, false);
  }

  private showRecorder(recorder: Recorder): void {
    this.recorder = recorder;
    recorder.ended = (voice) => this.recorded(voice);
    this.form.after(recorder.element);
    show(this.form, !recorder.hasRecording);
  }

  private recorded(voice: Voice | undefined): void {
    show(this.form, true);
    this.grow();
    if (!isTouch()) this.focus();
    if (voice === undefined) return;
    if (voice.blob.size === 0) return this.actions.fail(t("nothingRecorded"));
    this.actions.sending();
    void this.client.queueFiles(this.conversation.id, "", [voice], this.placing());
    this.plain();
  }

  /** What the next message answers, and the thread that it is in. */
  private placing(): Options {
    return { ...(this.replying && { replyTo: String(this.replying.seq) }), ...(this.root !== undefined && { thread: String(this.root) }) };
  }

  private note(text: string): void {
    setText(this.asideText, text);
    show(this.aside, true);
    this.grow();
  }

  /** Ends an answer or a change. After a change, the draft is back with what it answered. */
  private plain(): void {
    const reply = this.editing && this.drafts.reply;
    if (this.editing !== undefined) {
      this.input.value = this.begun;
      this.drafts.edit = undefined;
    }
    this.editing = undefined;
    this.begun = "";
    this.replying = this.drafts.reply = reply;
    show(this.aside, false);
    this.renderReply();
    this.matches?.close();
    this.grow();
  }

  /** Follows every change of the text. */
  private grow(): void {
    this.checkLength();
    const isCaption = this.editing === undefined && (this.tray?.count ?? 0) > 0;
    const canSchedule = this.editing === undefined && !isCaption && this.input.value.trim() !== "";
    this.input.placeholder = t(isCaption ? "addCaption" : this.root === undefined ? "message" : "reply");
    show(this.scheduleButton, canSchedule);
    show(this.voiceButton, !canSchedule);
    this.input.style.height = "auto";
    this.input.style.height = `${Math.min(this.input.scrollHeight + 2, 140)}px`;
  }

  private onInput(): void {
    this.grow();
    const { value } = this.input;
    this.client.typing.typing(this.conversation.id, value !== "");
    if (this.editing === undefined) this.drafts.text = value.trim() === "" ? "" : value;
    else this.drafts.edit = { ...this.editing, text: value };
    const { group } = this.conversation;
    if (later !== undefined && group !== undefined) this.matches ??= new later.MentionList(this.client, group, this.input, this.aside, () => this.onInput());
    this.matches?.update();
  }

  private onKey(event: KeyboardEvent): void {
    if (isComposing(event)) return;
    if (this.matches?.takes(event.key) === true) return event.preventDefault();
    if (event.key === "Escape") this.plain();
    if (event.key === "ArrowUp" && this.input.value === "") this.changeLast(event);
    if (!sends(event, isTouch())) return;
    event.preventDefault();
    this.submit();
  }

  /** The arrow upwards in an empty field takes up one's last message. */
  private changeLast(event: KeyboardEvent): void {
    const own = later?.lastOwnText(this.client, this.conversation, this.root);
    if (own === undefined) return;
    event.preventDefault();
    void later?.senderRights(this.client, own).then(({ mayEdit }) => {
      // The user may have begun to type while the server told its limits.
      if (mayEdit && this.input.value === "") this.change(own);
    });
  }
}
