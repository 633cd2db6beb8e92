// Message bubble.

import { type CallSummary, callSummary, type Client, type Conversation, type Message, type Outgoing } from "@stoa/im";
import { splitLinks } from "../chat/links";
import { hue } from "../call/model";
import { ownBase } from "../core/base";
import { h } from "../core/dom";
import { namedInvite } from "../core/options";
import { icon } from "../core/icons";
import { lineParts, type Line } from "../core/parts";
import { locale } from "../core/words";
import { refusalText } from "./failure";
import { clock, listText, messageText, tipText } from "./format";
import { iconButton, textButton } from "./parts";
import { t } from "../words/messages";

const REACTIONS = ["👍", "❤️", "😂", "🎉"];
/** Names that are written out. */
const READERS_MAX = 8;

/** What can be done with a message. */
export interface BubbleActions {
  reply: (message: Message) => void;
  /** Shows the replies in its thread. */
  openThread: (message: Message) => void;
  edit: (message: Message) => void;
  recall: (message: Message) => void;
  react: (message: Message, reaction: string) => void;
  /** Asks for any emoji to react with. */
  pickReaction: (message: Message) => void;
  report: (message: Message) => void;
  joinCall: () => void;
  forward: (message: Message) => void;
  pin: (message: Message) => void;
  /** Takes it away for the reader alone. */
  hide: (message: Message) => void;
  resend: (outgoing: Outgoing) => void;
  discard: (outgoing: Outgoing) => void;
  /** Shows the message that another one quotes. */
  reveal: (seq: number) => void;
  /** Unfolds or folds what can be done with it. */
  unfold: (message: Message) => void;
}

/** How a message stands among the others. */
export interface Place {
  /** Directly below another from the same sender. */
  joined: boolean;
  /** What can be done with it is shown. */
  unfolded: boolean;
}

/** The status of an own message across all recipients: `sent`, `delivered` or `read`. */
export function progress(conversation: Conversation, message: number | Message): "sent" | "delivered" | "read" {
  const { read, delivered } = conversation.receipts(message);
  const all = conversation.group === undefined ? 1 : Math.max(1, conversation.members - 1);
  return read >= all ? "read" : delivered >= all ? "delivered" : "sent";
}

/** All that a bubble shows, in a form to compare. */
export function signature(client: Client, conversation: Conversation, message: Message, place: Place): string {
  const tick = message.sender === client.user ? progress(conversation, message) : "";
  const quoted = message.replyTo === undefined ? undefined : quote(client, conversation, message.replyTo);
  const names = [message.sender, ...(message.content?.tip?.users ?? [])].map((user) => client.name(user));
  const readers = place.unfolded ? conversation.receipts(message).read : 0;
  // A change that waits has no revision yet.
  const waiting = message.isChanging && [message.content, message.reactions, message.pinned];
  return JSON.stringify([message.seq, message.revision, waiting, message.gone, tick, quoted, names, place, readers, conversation.threads.get(message.seq)?.unread]);
}

/** Draws a stored message. `media` is its picture, player or card, if it has one. */
export function bubble(client: Client, conversation: Conversation, message: Message, place: Place, media: HTMLElement | undefined, actions: BubbleActions): HTMLElement {
  if (message.content?.tip !== undefined) return h("li", { class: "tip", text: tipText(message.content.tip, client.user, (user) => client.name(user)) });
  const own = message.sender === client.user;
  const body = h("div", { class: "bubble" });
  if (!own && conversation.group !== undefined && !place.joined) body.append(h("span", { class: "chat-name", text: client.name(message.sender), attrs: { dir: "auto" } }));
  if (message.replyTo !== undefined) body.append(quoteButton(client, conversation, message.replyTo, actions));
  const call = callSummary(message.content);
  body.append(call === undefined ? (media ?? text(message, client.name(client.user))) : callCard(message, call, actions));
  // The server writes the end of a call into its message, which is no edit to the reader.
  body.append(foot(message.at, message.edited && call === undefined, own ? progress(conversation, message) : undefined));
  const row = h("div", { class: "said-row" }, body);
  if (message.gone === undefined) {
    const more = iconButton("more", t("messageActions"), () => actions.unfold(message));
    more.classList.add("said-more");
    more.setAttribute("aria-expanded", String(place.unfolded));
    row.append(more);
    body.addEventListener("click", (event) => {
      const onControl = event.composedPath().some((target) => target instanceof Element && target.matches("a, button, input"));
      if (!onControl && String(getSelection()) === "") actions.unfold(message);
    });
  }
  const reactions = Object.entries(message.reactions).map(([reaction, count]) =>
    h("button", { class: "reaction", text: count > 1 ? `${reaction} ${count}` : reaction, attrs: { type: "button" }, on: { click: () => actions.react(message, reaction) } }),
  );
  const { mentions, mentionAll } = message.options;
  const meant = !own && (mentionAll === true || mentions?.includes(client.user) === true);
  const item = h("li", { class: classes(own, place, message.gone !== undefined, meant), attrs: { "data-seq": String(message.seq) } }, row);
  if (reactions.length > 0) item.append(h("div", { class: "reactions" }, ...reactions));
  if (message.replies > 0) item.append(repliesButton(conversation, message, actions));
  if (place.unfolded) item.append(...readers(client, conversation, message), choices(message, own, actions));
  item.style.setProperty("--hue", String(hue(message.sender)));
  return item;
}

/** Draws a message that is not acknowledged. `own` is what its sender is called. */
export function outgoingBubble(outgoing: Outgoing, { joined, isOffline }: { joined: boolean; isOffline: boolean }, own: string, media: HTMLElement | undefined, actions: BubbleActions): HTMLElement {
  const pending = { content: outgoing.content, gone: undefined };
  const body = h("div", { class: "bubble" }, media ?? text(pending, own), foot(outgoing.at, false, outgoing.failure === undefined ? "sending" : "failed"));
  const item = h("li", { class: classes(true, { joined, unfolded: false }, false) }, h("div", { class: "said-row" }, body));
  if (outgoing.failure !== undefined) {
    const again = textButton(t("sendAgain"), "quiet", () => actions.resend(outgoing));
    const discard = textButton(t("discard"), "quiet", () => actions.discard(outgoing));
    item.append(h("div", { class: "choices" }, h("span", { class: "chat-failure", text: refusalText(outgoing.failureCode, outgoing.failure) }), again, discard));
  } else if (isOffline) {
    item.append(h("div", { class: "choices" }, textButton(t("takeBack"), "quiet", () => actions.discard(outgoing))));
  }
  return item;
}

function quoteButton(client: Client, conversation: Conversation, seq: number, actions: BubbleActions): HTMLElement {
  return h("button", { class: "quote", attrs: { type: "button" }, on: { click: () => actions.reveal(seq) } }, ...lineParts(quote(client, conversation, seq)));
}

/** Leads from a message into its thread. */
function repliesButton(conversation: Conversation, message: Message, actions: BubbleActions): HTMLElement {
  const button = textButton(t("replyCount", { count: message.replies }), "quiet", () => actions.openThread(message));
  const unread = conversation.threads.get(message.seq)?.unread ?? 0;
  if (unread > 0) button.append(" ", h("span", { class: "unread", text: String(unread), attrs: { role: "img", "aria-label": t("unreadReplies", { count: unread }) } }));
  return h("div", { class: "reactions replies" }, button);
}

function classes(own: boolean, place: Place, gone: boolean, meant = false): string {
  return ["said", own ? "own" : "", place.joined ? "joined" : "", gone ? "gone" : "", meant ? "meant" : ""].filter(Boolean).join(" ");
}

function text(message: Pick<Message, "content" | "gone">, own: string): HTMLElement {
  const pieces = splitLinks(messageText(message)).map(({ text, href }) =>
    href === undefined ? document.createTextNode(text) : h("a", { text, attrs: { href: namedInvite(href, ownBase(), own), target: "_blank", rel: "noopener noreferrer nofollow" } }),
  );
  return h("span", { class: "words", attrs: { dir: "auto" } }, ...pieces);
}

function foot(at: number, edited: boolean, tick: "sending" | "failed" | "sent" | "delivered" | "read" | undefined): HTMLElement {
  const time = h("time", { text: clock(at), attrs: { datetime: new Date(at).toISOString(), title: new Date(at).toLocaleString(locale(), { dateStyle: "full", timeStyle: "short" }) } });
  const ticks = tick === undefined ? undefined : h("span", { class: "ticks", attrs: { role: "img", "aria-label": t(tick), title: t(tick), "data-tick": tick } });
  if (ticks !== undefined && tick !== "sending" && tick !== "failed") ticks.append(icon("check"));
  if (ticks !== undefined && (tick === "read" || tick === "delivered")) ticks.append(icon("check"));
  return h("span", { class: "bubble-foot" }, edited ? h("span", { text: t("edited") }) : undefined, time, ticks);
}

function callCard(message: Message, call: CallSummary, actions: BubbleActions): HTMLElement {
  const join = call.outcome === undefined ? textButton(t("join"), "primary", actions.joinCall) : undefined;
  return h("span", { class: "call-card", attrs: { "data-outcome": call.outcome } }, icon(call.video ? "camera" : "phone"), h("span", { text: messageText(message) }), join);
}

function choices(message: Message, own: boolean, actions: BubbleActions): HTMLElement {
  const reactions = REACTIONS.map((reaction) => h("button", { class: "reaction", text: reaction, attrs: { type: "button", "aria-label": t("reactWith", { reaction }) }, on: { click: () => actions.react(message, reaction) } }));
  const anyReaction = iconButton("emoji", t("moreReactions"), () => actions.pickReaction(message));
  anyReaction.className = "reaction";

  const offered = [
    ["reply", true, actions.reply],
    ["replyInThread", message.thread === undefined, actions.openThread],
    ["forward", callSummary(message.content) === undefined, actions.forward],
    [message.pinned ? "unpin" : "pin", true, actions.pin],
    ["edit", own && message.content?.text !== undefined, actions.edit],
    ["deleteForMe", true, actions.hide],
    ["deleteForEveryone", own, actions.recall],
    ["report", !own, actions.report],
  ] as const;
  const buttons = offered.filter(([, isOffered]) => isOffered).map(([key, , act]) => textButton(t(key), "quiet", () => act(message)));

  const keydown = ({ key }: KeyboardEvent) => key === "Escape" && actions.unfold(message);
  return h("div", { class: "choices", on: { keydown } }, ...reactions, anyReaction, ...buttons);
}

/** Who has read a message of one's own in a group, as far as it is known here. */
function readers(client: Client, conversation: Conversation, message: Message): HTMLElement[] {
  if (message.sender !== client.user || conversation.group === undefined) return [];
  const read = conversation.readers(message).map((user) => client.name(user));
  const names = listText(read.slice(0, READERS_MAX), read.length - READERS_MAX);
  return [h("span", { class: "talk-line readers", text: read.length === 0 ? t("readByNobody") : t("readBy", { names }) })];
}

function quote(client: Client, conversation: Conversation, seq: number): Line {
  const answered = conversation.log?.messages.find((message) => message.seq === seq);
  return answered === undefined ? { who: "", words: t("earlierMessage") } : { who: client.name(answered.sender), words: messageText(answered).slice(0, 100) };
}
