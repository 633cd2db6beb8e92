// What a user does in any conversation: its messages, and the user's own settings for it.

import { ChatError } from "../chat_error.js";
import type { Client } from "../core_client.js";
import { canonicalId } from "../ids.js";
import type { Found } from "../search.js";
import type { Intent } from "../state/change.js";
import type { Conversation, Outgoing } from "../state/conversation.js";
import { errorOf } from "../state/failure.js";
import { type Message, readMessage } from "../state/log.js";
import type { MessageReceipts } from "../state/receipts.js";
import type { TimelineWindow } from "../state/window.js";
import type { TimelineOptions } from "../state/windows.js";
import { type Long, long } from "../wire.js";
import { checked, contentOf, endOf, filesOf, flagOf, invalid, millisecondsOf, optionsOf } from "./input.js";
import { readEdit, timeOf } from "./output.js";
import { paged } from "./paging.js";
import { queryThreads, searchMessages } from "./queries.js";
import type {
  FlagOptions,
  MessageBody,
  MessageEdit,
  MessageOptions,
  MessageUpdate,
  NewMessage,
  Paged,
  PageOptions,
  ThreadInfo,
  Time,
  Until,
} from "./types.js";

/** A message is named by its `seq`. All methods reject with a `ChatError`. */
export class ChannelMessages {
  /** The id of its conversation, which events name and all methods take. */
  readonly id: string;

  constructor(
    protected readonly client: Client,
    id: string,
  ) {
    if (typeof id !== "string" || id === "") throw invalid("`id` is missing.", "Name a group or a conversation.");
    this.id = canonicalId(id);
  }

  /** Its title, counts, last message and unsent messages, which the client keeps up to date. */
  get state(): Conversation {
    return this.client.conversation(this.id);
  }

  /** Opens a timeline that follows the conversation until its `close`: at the end, `at` a message, or of a `thread`. */
  async watch(options: TimelineOptions = {}): Promise<TimelineWindow> {
    const timeline = this.client.openTimeline(this.id, checked(options, ["thread", "at"]));
    try {
      await timeline.loaded;
      return timeline;
    } catch (error) {
      timeline.close();
      throw error;
    }
  }

  /** Sends until the server has the message, also offline. One that is refused stays in `state.outgoing`. */
  async sendMessage(message: NewMessage): Promise<Message> {
    return this.outcomeOf(await this.queueMessage(message));
  }

  /** As `sendMessage`, but resolves as soon as the message is in the device's store. */
  async queueMessage(message: NewMessage): Promise<Outgoing> {
    const { files = [], ...body } = message;
    const options = optionsOf(message);

    if (files.length === 0)
      return this.client.queueContent(this.id, contentOf(body as MessageBody), options, message.cmid);
    return this.client.queueFiles(this.id, message.text ?? "", filesOf(message), options, message.cmid);
  }

  /** Sends a refused message of `state.outgoing` again. */
  async retryMessage(cmid: string): Promise<Message> {
    const outgoing = this.state.outgoing.find((one) => one.cmid === cmid);
    if (outgoing === undefined) throw new ChatError("NotQueued", 0, "No such message waits to be sent.");

    this.client.outbox.resend(cmid);
    return this.outcomeOf(outgoing);
  }

  /** Gives up a message of `state.outgoing`. False if the server may have it: it then appears as any other. */
  discardMessage(cmid: string): boolean {
    return this.client.outbox.discard(cmid);
  }

  /** Has the server send a message later. Resolves with its `cmid`, which can replace or cancel it. */
  async scheduleMessage(message: MessageBody & MessageOptions, at: Time): Promise<string> {
    const time = Number(millisecondsOf("at", at));
    return this.client.scheduled.add(this.id, time, contentOf(message), optionsOf(message), message.cmid);
  }

  /** Replaces the content of one's own message. A text keeps its files. */
  async updateMessage(seq: number, update: MessageUpdate): Promise<void> {
    const { mentions, mentionAll, data } = update;
    const content = contentOf(update, ["mentions", "mentionAll", "data"]);
    const hasOptions = (mentions ?? mentionAll ?? data) !== undefined;
    const options = { ...optionsOf(update), clearMentions: mentions?.length === 0 };
    await this.change({ kind: "edit", seq: Number(seq), content, options: hasOptions ? options : undefined });
  }

  /** Deletes one's own message for everybody, or as an administrator another's. `forMe` deletes any for the user. */
  async deleteMessage(seq: number, options: { forMe?: boolean } = {}): Promise<void> {
    if (checked(options, ["forMe"]).forMe === true) return this.change({ kind: "hide", seq: Number(seq) });
    await this.client.request("withdraw", { conversation: this.id, seq, how: "GONE_HOW_DELETED" });
  }

  /** Takes one's own message back. Unlike a deleted one, it leaves a placeholder. */
  recallMessage(seq: number): Promise<void> {
    return this.change({ kind: "recall", seq: Number(seq) });
  }

  pinMessage(seq: number): Promise<void> {
    return this.change({ kind: "pin", seq: Number(seq), on: true });
  }

  unpinMessage(seq: number): Promise<void> {
    return this.change({ kind: "pin", seq: Number(seq), on: false });
  }

  sendReaction(seq: number, reaction: string): Promise<void> {
    return this.change({ kind: "react", seq: Number(seq), reaction, on: true });
  }

  deleteReaction(seq: number, reaction: string): Promise<void> {
    return this.change({ kind: "react", seq: Number(seq), reaction, on: false });
  }

  /** Reports another user's message to the moderators. */
  async flagMessage(seq: number, options: FlagOptions = {}): Promise<void> {
    await this.client.rest.ask("POST", "/reports", { conversation: this.id, seq: String(seq), ...flagOf(options) });
  }

  /** Fetches a message. Undefined if the user cannot see it. */
  async getMessage(seq: number): Promise<Message | undefined> {
    const { messages = [] } = await this.client.request("pull", { conversation: this.id, from: seq, limit: 1 });
    return this.state.visible(messages.map(readMessage)).find((message) => message.seq === seq);
  }

  /** Fetches the history without the replies in threads, the newest message first. */
  queryMessages(options: PageOptions = {}): Paged<Message> {
    return this.pull(undefined, options);
  }

  /** Fetches the replies in a thread, the newest first. */
  getReplies(root: number, options: PageOptions = {}): Paged<Message> {
    return this.pull(root, options);
  }

  async getPinnedMessages(): Promise<Message[]> {
    return this.messagesOf((await this.client.request("pinsGet", { conversation: this.id })).seqs);
  }

  /** The unread messages that mention the user. */
  async getMentions(): Promise<Message[]> {
    return this.messagesOf((await this.client.request("mentionsGet", { conversation: this.id })).seqs);
  }

  /** The earlier forms of a message, the oldest first. */
  async getEdits(seq: number): Promise<MessageEdit[]> {
    const { edits = [] } = await this.client.request("editsGet", { conversation: this.id, seq });
    return edits.map(readEdit);
  }

  /** The users who gave a reaction. */
  getReactions(seq: number, reaction: string, options: PageOptions = {}): Paged<string> {
    return paged(options, [], async (page) => {
      const fields = { ...page, conversation: this.id, seq, reaction };
      const { users, next } = await this.client.request("reactionsGet", fields);
      return [users, next];
    });
  }

  /** Who has read and received a message. */
  getReceipts(seq: number): Promise<MessageReceipts> {
    return this.client.receipts.of(this.id, Number(seq));
  }

  search(query: string, options: PageOptions & { sender?: string } = {}): Paged<Found> {
    return searchMessages(this.client, { ...options, query, channel: this.id });
  }

  queryThreads(options: PageOptions = {}): Paged<ThreadInfo> {
    return queryThreads(this.client, this.id, options);
  }

  /** Has the replies of a thread counted as unread, and pushed. */
  followThread(root: number): Promise<void> {
    return this.client.threads.follow(this.id, root, true);
  }

  unfollowThread(root: number): Promise<void> {
    return this.client.threads.follow(this.id, root, false);
  }

  /** Marks all messages as read, or the replies of a `thread`. It shows at once, and reaches the server soon. */
  async markRead(options: { thread?: number } = {}): Promise<void> {
    const { thread } = checked(options, ["thread"]);
    if (thread !== undefined) return this.client.threads.read(this.id, thread);

    this.client.receipts.read(this.id);
    if (this.state.isMarked("unread")) await this.client.settings.mark(this.id, "unread", false);
  }

  /** Sets `state.isMarked("unread")` until the next `markRead`. */
  markUnread(): Promise<void> {
    return this.client.settings.mark(this.id, "unread", true);
  }

  countUnread(): number {
    return this.state.unread;
  }

  /** Shows the others that the user is typing. Call it on every key. */
  keystroke(): void {
    this.client.typing.typing(this.id, true);
  }

  stopTyping(): void {
    this.client.typing.typing(this.id, false);
  }

  /** Leaves it out of the user's badges and pushes; a community with all of its channels. */
  async mute(end: Until = {}): Promise<void> {
    await this.change({ kind: "settings", mutedUntil: endOf(end, this.client.serverNow()) });
  }

  unmute(): Promise<void> {
    return this.client.settings.mute(this.id, false);
  }

  /** Whether it is muted, and until when. A channel is muted while its community is. */
  muteStatus(): { muted: boolean; until: number } {
    const { mutedUntil, community } = this.state;
    const inherited = community === undefined ? 0 : this.client.conversation(community).mutedUntil;
    const muted = this.client.muted(this.id);
    return { muted, until: muted ? timeOf(Math.max(mutedUntil, inherited)) : 0 };
  }

  /** Puts it at the top of the user's list. */
  pin(): Promise<void> {
    return this.client.settings.pin(this.id, true);
  }

  unpin(): Promise<void> {
    return this.client.settings.pin(this.id, false);
  }

  archive(): Promise<void> {
    return this.client.settings.mark(this.id, "archived", true);
  }

  unarchive(): Promise<void> {
    return this.client.settings.mark(this.id, "archived", false);
  }

  /** Takes it off the user's list until something new comes. */
  async hide(options: { clearHistory?: boolean } = {}): Promise<void> {
    if (checked(options, ["clearHistory"]).clearHistory === true) await this.clearHistory();
    await this.client.settings.hide(this.id);
  }

  /** Deletes all messages so far for the user alone. */
  async clearHistory(): Promise<void> {
    await this.client.request("conversationHide", { conversation: this.id, clear: true, keepListed: true });
    await this.client.refresh(this.id);
  }

  /** Sets `state.draft` on all of the user's devices. */
  createDraft(text: string): void {
    this.client.settings.draft(this.id, text);
  }

  deleteDraft(): void {
    this.client.settings.draft(this.id, "");
  }

  /** The names of the user's folders that it is in. */
  async getFolders(): Promise<string[]> {
    return (await this.client.request("conversationGet", { conversation: this.id })).folders ?? [];
  }

  async setFolders(names: string[]): Promise<void> {
    await this.client.request("conversationSet", { conversation: this.id, folders: { names } });
  }

  /** Shows a change at once, keeps it in the store, and resolves when the server has it. */
  private change(intent: Intent): Promise<void> {
    return this.client.changes.make(this.id, intent);
  }

  private async outcomeOf(outgoing: Outgoing): Promise<Message> {
    const { client, id } = this;
    await client.settled(outgoing.cmid);
    if (outgoing.sent !== undefined) return outgoing.sent;

    const error = errorOf(outgoing);
    if (error !== undefined) throw error;
    if (client.state.kind === "ended") {
      const remedy = "Do not send it again: it waits in the store for the next start.";
      throw new ChatError("Ended", 0, "The connection ended.", remedy, undefined, true);
    }

    // Another tab has sent it, it was queued again under its `cmid`, or it was discarded.
    const again = this.state.outgoing.find(({ cmid }) => cmid === outgoing.cmid);
    if (again !== undefined && again !== outgoing) return this.outcomeOf(again);

    const isHere = client.state.kind === "online" && this.state.exists;
    const { messages = [] } = isHere ? await client.request("pull", { conversation: id, down: true }) : {};
    const sent = messages.find(({ cmid, sender }) => cmid === outgoing.cmid && sender === client.user);
    if (sent !== undefined) return readMessage(sent);
    throw new ChatError("Discarded", 0, "The message was discarded.", "", undefined, outgoing.isTried);
  }

  private pull(thread: number | undefined, options: PageOptions): Paged<Message> {
    return paged(options, [], async ({ after, limit }) => {
      const fields = { conversation: this.id, thread, from: after || 0, down: true, limit };
      const { messages = [], next } = await this.client.request("pull", fields);
      const wanted = messages.map(readMessage).filter((message) => message.thread === thread);
      return [this.state.visible(wanted), next?.toString()];
    });
  }

  private async messagesOf(seqs: Long[] = []): Promise<Message[]> {
    const messages = await Promise.all(seqs.map((seq) => this.getMessage(long(seq))));
    return this.state.readable(messages.flatMap((message) => message ?? []));
  }
}
