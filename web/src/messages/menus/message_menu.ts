// The menu of a message.

import { type Client, type Conversation, callSummary, type Group, type Message } from "@stoa/im";
import { copy } from "../../core/copy";
import { h, setText } from "../../core/dom";
import { type IconName, icon } from "../../core/icons";
import { withWords } from "../../core/words";
import { t as messages } from "../../words/messages";
import { t } from "../../words/messages-later";
import { membersEdit, muteIn } from "../contacts/rights";
import { listText } from "../format";
import { deleteOwn, REACTIONS, type SenderRights, senderRights } from "../offers";
import { withNames } from "../write/mention";
import { iconItem, menuItem, openMenu } from "./menu";

/** Names that are written out. */
const READERS_MAX = 8;
/** With the reactions, that makes eight lines. */
const ACTIONS_MAX = 7;

/** A message, and what its timeline does for the menu. */
export interface MessageMenu {
  client: Client;
  conversation: Conversation;
  message: Message;
  /** The text under its file. Copy and Edit mean that, and it is forwarded and deleted with the file. */
  caption: Message | undefined;
  anchor: DOMRect;
  only: "reactions" | undefined;
  reply: () => void;
  openThread: () => void;
  edit: (text: Message) => void;
  react: (reaction: string) => void;
  forward: () => Promise<void>;
  pinned: () => Promise<void>;
  /** Shows the failure of a piece of work. */
  carry: (work: Promise<unknown>) => void;
  closed: () => void;
}

export async function openMessageMenu(menu: MessageMenu): Promise<void> {
  const { client, conversation, message, anchor } = menu;
  const rights = await senderRights(client, message);
  const group = conversation.group === undefined ? undefined : client.group(conversation.group);
  const mayWrite = muteIn(group, client.serverNow()) === undefined;
  const isWhole = menu.only === undefined || !mayWrite;
  const hasReaders = isWhole && message.sender === client.user && conversation.group !== undefined;

  const readers = h("p", { class: "note readers" });
  const renderReaders = (): void => setText(readers, readersText(menu));
  const unlisten = hasReaders ? client.on("messages", renderReaders) : undefined;
  if (hasReaders) renderReaders();

  openMenu({
    label: messages("messageActions"),
    anchor,
    items: [...(mayWrite ? [reactionRow(menu)] : []), ...(isWhole ? actionItems(menu, group, mayWrite, rights) : [])],
    note: hasReaders ? readers : undefined,
    closed: () => {
      unlisten?.();
      menu.closed();
    },
  });
}

function reactionRow({ react, carry }: MessageMenu): HTMLElement {
  const usual = REACTIONS.map((reaction) => menuItem(reaction, () => react(reaction), t("reactWith", { reaction })));
  const pick = async (): Promise<void> => (await withWords(import("../emoji/picker"))).pickEmoji(react);
  const any = menuItem("", () => carry(pick()), t("moreReactions"));
  any.append(icon("attach"));
  return h("div", { class: "menu-reactions", attrs: { role: "group" } }, ...usual, any);
}

function actionItems(
  menu: MessageMenu,
  group: Group | undefined,
  mayWrite: boolean,
  { mayEdit, mayDelete }: SenderRights,
): HTMLElement[] {
  const { client, message, caption, carry } = menu;
  const { id } = menu.conversation;
  const isOwn = message.sender === client.user;
  const isAdmin = (group?.member?.role ?? "ROLE_MEMBER") !== "ROLE_MEMBER";
  const mayPin = mayWrite && (membersEdit(group) || isAdmin);
  const written = caption ?? message;
  const text = written.content?.text?.text;
  const seqs = caption === undefined ? [message.seq] : [message.seq, caption.seq];

  const copyText = async (): Promise<void> => {
    const shown = withNames(text ?? "", written.options, (user) => client.profiles.name(user) || user);
    if (!(await copy(shown))) throw new Error(t("notCopied"));
  };
  const report = async (reported: Message): Promise<void> =>
    (await withWords(import("../contacts/report"))).openReport({ client, conversation: id, message: reported });
  const pin = (): Promise<void> =>
    client.changes.make(id, { kind: "pin", seq: message.seq, on: !message.pinned }).then(menu.pinned);
  // A recalled message would look as if its sender had taken it back.
  const withdraw = (seq: number): Promise<unknown> =>
    isOwn ? deleteOwn(client, id, seq) : client.ask({ withdraw: { conversation: id, seq, how: "GONE_HOW_DELETED" } });
  const deleteForEveryone = (): void => {
    if (confirm(t("reallyDeleteForEveryone"))) carry(Promise.all(seqs.map(withdraw)));
  };

  const hide = (): void => carry(Promise.all(seqs.map((seq) => client.changes.make(id, { kind: "hide", seq }))));

  const usual = itemsOf([
    [messages("reply"), "back", mayWrite, menu.reply],
    [t("replyInThread"), "chat", mayWrite && message.thread === undefined, menu.openThread],
    [t("copyText"), "copy", Boolean(text), () => carry(copyText())],
    [t("forward"), "send", callSummary(message.content) === undefined, () => carry(menu.forward())],
    [t(message.pinned ? "unpin" : "pin"), "pin", mayPin, () => carry(pin())],
    [t("edit"), "pen", mayWrite && mayEdit && written.content?.text !== undefined, () => menu.edit(written)],
  ]);
  const rare = itemsOf([
    [t("deleteForMe"), "trash", true, hide],
    [t("deleteForEveryone"), "trash", mayDelete || isAdmin, deleteForEveryone],
    [t("report"), "warning", !isOwn, () => carry(report(message))],
    [t("reportCaption"), "warning", !isOwn && caption !== undefined, () => carry(report(written))],
  ]);
  const hasDeleteChoices = isOwn && rare.length > 1;
  if (!hasDeleteChoices && usual.length + rare.length <= ACTIONS_MAX) return [...usual, ...rare];

  const label = isOwn ? t("deleteChoices") : messages("more");
  const openRare = (): void => openMenu({ label, anchor: menu.anchor, items: rare, closed: menu.closed });
  return [...usual, iconItem(label, isOwn ? "trash" : "more", openRare)];
}

function itemsOf(offers: [text: string, picture: IconName, isOffered: boolean, choose: () => void][]): HTMLElement[] {
  return offers.flatMap(([text, picture, isOffered, choose]) => (isOffered ? [iconItem(text, picture, choose)] : []));
}

/** Who has read a message of one's own in a group, as far as it is known here. */
function readersText({ client, conversation, message }: MessageMenu): string {
  const read = conversation.readers(message).map((user) => client.name(user));
  const names = listText(read.slice(0, READERS_MAX), read.length - READERS_MAX);
  return read.length === 0 ? t("readByNobody") : t("readBy", { names });
}
