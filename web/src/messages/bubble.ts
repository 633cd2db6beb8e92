// Message bubble.

import { type CallSummary, callSummary, type Client, type Conversation, type Message, type Outgoing } from "@stoa/im";
import { splitLinks } from "../chat/links";
import { hue } from "../call/model";
import { ownBase } from "../core/base";
import { h } from "../core/dom";
import { namedInvite } from "../core/options";
import { icon } from "../core/icons";
import { lineParts } from "../core/parts";
import { locale } from "../core/words";
import { refusalText } from "./failure";
import { clock, messageText, tipText } from "./format";
import { type Place, progress, quote } from "./layout";
import { later } from "./load_later";
import { parseMarkup, plainText, type Span } from "./markup";
import { namesIn } from "./names";
import { avatar, iconButton, pathButton, pictureOf, textButton } from "./parts";
import { t } from "../words/messages";

const REPLY_ICON = "M9.5 6 4 11.5 9.5 17M4 11.5h10a6 6 0 0 1 6 6v1";

/** What can be done with a message. */
export interface BubbleActions {
  reply: (message: Message) => void;
  /** Shows the replies in its thread. */
  openThread: (message: Message) => void;
  react: (message: Message, reaction: string) => void;
  /** Opens its menu at `anchor`, or only the menu's reactions. */
  openMenu: (message: Message, anchor: DOMRect, only?: "reactions") => void;
  joinCall: () => void;
  resend: (outgoing: Outgoing) => void;
  discard: (outgoing: Outgoing) => void;
  /** Shows the message that another one quotes. */
  reveal: (seq: number) => void;
}

/** All that a bubble shows, in a form to compare. */
export function signature(client: Client, conversation: Conversation, message: Message, place: Place): string {
  const tick = message.sender === client.user ? progress(conversation, message) : "";
  const quoted = message.replyTo === undefined ? undefined : quote(client, conversation, message.replyTo);
  const { caption } = place;
  const names = [message.content?.tip?.by ?? message.sender, ...(message.content?.tip?.users ?? []), ...((caption ?? message).options.mentions ?? [])].map(namesIn(client, conversation.group));
  // A change that waits has no revision yet.
  const waiting = message.isChanging && [message.content, message.reactions, message.pinned];
  return JSON.stringify([message.seq, message.revision, waiting, message.gone, tick, quoted, names, pictureOf(client, message.sender), place, unreadReplies(conversation, message)]);
}

/** Draws a stored message. `media` is its picture, player or card, if it has one. */
export function bubble(client: Client, conversation: Conversation, message: Message, place: Place, media: HTMLElement | undefined, actions: BubbleActions): HTMLElement {
  const called = namesIn(client, conversation.group);
  if (message.content?.tip !== undefined) return h("li", { class: "tip", text: tipText(message.content.tip, client.user, called) });
  const own = message.sender === client.user;
  const body = h("div", { class: "bubble" });
  const { caption } = place;
  const name = called(message.sender);
  const hasSender = !own && conversation.group !== undefined;
  if (hasSender && !place.joined) body.append(h("span", { class: "chat-name", text: name, attrs: { dir: "auto" } }));
  if (message.replyTo !== undefined) body.append(quoteButton(client, conversation, message.replyTo, actions));
  const call = callSummary(message.content);
  body.append(...(call === undefined ? contents(client, message, media) : [callCard(message, call, actions)]));
  if (caption !== undefined) body.append(h("div", { class: "caption", attrs: { "data-caption": String(caption.seq) } }, text(client, caption)));
  // The server writes the end of a call into its message, which is no edit to the reader.
  body.append(foot(message.at, (caption ?? message).edited && call === undefined, own ? progress(conversation, message) : undefined));
  const face = hasSender ? h("span", { class: "said-face" }, place.joined ? undefined : avatar(name, undefined, message.sender, pictureOf(client, message.sender))) : undefined;
  const row = h("div", { class: "said-row" }, face, body, message.gone === undefined ? actionBar(message, actions) : undefined);
  const reactions = Object.entries(message.reactions).map(([reaction, count]) =>
    h("button", { class: "reaction", text: count > 1 ? `${reaction} ${count}` : reaction, attrs: { type: "button" }, on: { click: () => actions.react(message, reaction) } }),
  );
  const { mentions, mentionAll } = (caption ?? message).options;
  const meant = !own && (mentionAll === true || mentions?.includes(client.user) === true);
  const item = h("li", { class: classes(own, place, message.gone !== undefined, meant), attrs: { "data-seq": String(message.seq) } }, row);
  if (reactions.length > 0) item.append(h("div", { class: "reactions" }, ...reactions));
  if (message.replies > 0) item.append(repliesButton(conversation, message, actions));
  item.style.setProperty("--hue", String(hue(message.sender)));
  return item;
}

/** Draws a message that is not acknowledged. */
export function outgoingBubble(outgoing: Outgoing, { joined, isOffline }: { joined: boolean; isOffline: boolean }, client: Client, media: HTMLElement | undefined, actions: BubbleActions): HTMLElement {
  const pending = { content: outgoing.content, gone: undefined, options: outgoing.options };
  const body = h("div", { class: "bubble" }, ...contents(client, pending, media), foot(outgoing.at, false, outgoing.failure === undefined ? "sending" : "failed"));
  const item = h("li", { class: classes(true, { joined }, false) }, h("div", { class: "said-row" }, body));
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

/** Only a thread's followers get its count. */
function unreadReplies(conversation: Conversation, message: Message): number {
  const thread = conversation.threads.get(message.seq);
  return thread?.following ? thread.unread : 0;
}

/** Leads from a message into its thread. */
function repliesButton(conversation: Conversation, message: Message, actions: BubbleActions): HTMLElement {
  const button = textButton(t("replyCount", { count: message.replies }), "quiet", () => actions.openThread(message));
  const unread = unreadReplies(conversation, message);
  if (unread > 0) button.append(" ", h("span", { class: "unread", text: String(unread), attrs: { role: "img", "aria-label": t("unreadReplies", { count: unread }) } }));
  return h("div", { class: "reactions replies" }, button);
}

function classes(own: boolean, place: Place, gone: boolean, meant = false): string {
  return ["said", own ? "own" : "", place.joined ? "joined" : "", gone ? "gone" : "", meant ? "meant" : ""].filter(Boolean).join(" ");
}

/** A message's files, with its text under them. Without `media`, words stand in for the files. */
function contents(client: Client, message: Pick<Message, "content" | "gone" | "options">, media: HTMLElement | undefined): HTMLElement[] {
  if (media === undefined) return [text(client, message)];
  return message.content?.text?.text ? [media, h("div", { class: "caption" }, text(client, message))] : [media];
}

function text(client: Client, message: Pick<Message, "content" | "gone" | "options">): HTMLElement {
  const words = messageText(message);
  const spans: Span[] = !message.content?.text?.text ? splitLinks(words).map(({ text, href }) => ({ kind: href === undefined ? "text" : "link", text })) : parseMarkup(words, message.options);
  return h("span", { class: "words", attrs: { dir: "auto" } }, ...spans.map((span) => spanNode(client, span)));
}

function spanNode(client: Client, span: Span): Node {
  switch (span.kind) {
    case "text":
      return document.createTextNode(span.text);
    case "link":
      return link(client, span.text);
    case "mention":
      return h("bdi", { class: "mention", text: plainText([span], (user) => client.name(user)), attrs: { title: span.text } });
    case "code":
    case "block":
      return h("code", { class: span.kind, text: span.text, attrs: { dir: "auto" } });
    default:
      return h(span.kind === "bold" ? "strong" : "em", {}, ...span.spans.map((inner) => spanNode(client, inner)));
  }
}

/** A link to a meeting, stream or recording of this server is a card. */
function link(client: Client, address: string): HTMLElement {
  const attrs = { href: namedInvite(address, ownBase(), client.name(client.user)), target: "_blank", rel: "noopener noreferrer nofollow" };
  return later?.linkCard(client, attrs.href) ?? h("a", { text: address, attrs });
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

/** The buttons beside a message. They keep their room while out of sight, so that nothing moves. */
function actionBar(message: Message, actions: BubbleActions): HTMLElement {
  const react = iconButton("emoji", t("react"), () => actions.openMenu(message, react.getBoundingClientRect(), "reactions"));
  const reply = pathButton(REPLY_ICON, t("reply"), () => actions.reply(message));
  const more = iconButton("more", t("messageActions"), () => actions.openMenu(message, more.getBoundingClientRect()));
  // The menu has both, and Tab should stop once at a message.
  react.tabIndex = reply.tabIndex = -1;
  more.classList.add("said-more");
  more.ariaHasPopup = "menu";
  return h("span", { class: "said-bar" }, react, reply, more);
}
