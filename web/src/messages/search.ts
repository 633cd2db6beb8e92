// Search for the user's chats and friends by name, and for messages.

import { privateConversation, type Client, type Message } from "@stoa/im";
import { searchMessages } from "@stoa/im/api/queries";
import { hasTerms, termsOf } from "@stoa/im/folding";
import { type Found, searchLocally } from "@stoa/im/search";
import { h, setText, show } from "../core/dom";
import { lineParts } from "../core/parts";
import { isWithin, scope } from "./communities";
import { excerpt } from "./excerpt";
import { findFellows } from "./fellows";
import { communityName, fullTitle, lineText, when } from "./format";
import { avatar, textButton } from "./parts";
import { t as messages } from "../words/messages";
import { t } from "../words/messages-later";
import { failureText } from "./failure";

const PAGE = 30;
const STORED_MAX = 200;
/** The server looks through some thousand messages at a time; it is asked this often for one press. */
const QUESTIONS_MAX = 30;
/** Of the people who are called by the words, so many have their mentions searched. */
const MENTIONED_MAX = 3;

/** A search that the server has more pages of. A text has the id of a `mentioned` user, and not the name. */
interface Question {
  query: string;
  mentioned?: string;
  after?: string | undefined;
}

/**
 * The hits for the words in `field`, in all chats or only within one `community`. `open` gets a conversation and, if a
 * message was found, its place there.
 */
export class SearchView {
  private readonly rows = h("ul", { class: "talks", attrs: { "aria-label": messages("found") } });
  private readonly note = h("p", { class: "empty-state note", attrs: { role: "status" } });
  private readonly more: HTMLButtonElement;
  private readonly where = h("select", { class: "search-where", attrs: { "aria-label": t("searchWhere"), hidden: "" }, on: { change: () => void this.begin() } });
  private words = "";
  private questions: Question[] = [];
  private hits: (Found & { row: HTMLElement })[] = [];
  /** Counts the searches, so that the answers to an earlier one are dropped. */
  private serial = 0;

  constructor(
    parent: HTMLElement,
    private readonly field: HTMLInputElement,
    private readonly client: Client,
    private readonly open: (id: string, seq?: number) => void,
    private readonly changed: () => void,
    private readonly community = scope.community,
  ) {
    this.more = textButton(messages("more"), "quiet", () => void this.page());
    this.field.addEventListener("input", () => {
      if (this.field.value.trim() === "") void this.begin();
    });
    parent.append(this.where, this.note, this.rows, this.more);
    this.tell("");
    show(this.more, false);
  }

  /** Whether it stands in the place of the list. */
  get active(): boolean {
    return this.words !== "";
  }

  async begin(): Promise<void> {
    this.words = this.field.value.trim();
    this.hits = [];
    this.serial += 1;
    this.offerCommunities();
    this.rows.replaceChildren(...this.namedRows());
    this.tell("");
    show(this.more, false);
    this.changed();
    if (this.active) await (this.client.state.kind === "online" ? this.firstPage() : this.showStored());
  }

  /** The community to which this search is limited. */
  private get within(): string | undefined {
    return this.community ?? (this.where.value || undefined);
  }

  /** The choice lasts until the field is emptied. */
  private offerCommunities(): void {
    const { client, where } = this;
    const chosen = this.active ? where.value : "";
    const names = new Map(client.list().flatMap((one) => (one.community === undefined ? [] : [[one.community, communityName(client, one) ?? ""] as const])));
    const options = [...names].map(([id, name]) => new Option(t("searchIn", { name }), id, false, id === chosen));
    where.replaceChildren(new Option(t("searchEverywhere"), ""), ...options);
    show(where, this.active && names.size > 0 && this.community === undefined);
  }

  /** The chats, archived ones too, and then the friends whose names have the words. */
  private namedRows(): HTMLElement[] {
    const { client } = this;
    const terms = termsOf(this.words);
    const called = (user: string) => client.name(user);
    const names = new Map(client.list().map((one) => [one.id, { name: fullTitle(client, one), peer: one.peer }]));
    for (const peer of client.roster.friends.keys()) names.set(privateConversation(client.user, peer), { name: called(peer), peer });

    const found = [...names].filter(([id, { name, peer = "" }]) => hasTerms(`${name} ${peer}`, terms) && isWithin(client.conversation(id), this.within));
    return found.slice(0, PAGE).map(([id]) => this.row(id));
  }

  /** Without a connection, the newest hits on this device stand in for the server's. */
  private async showStored(): Promise<void> {
    const { client, serial } = this;
    const found = (await searchLocally(client, this.words)).filter(({ conversation }) => isWithin(client.conversation(conversation), this.within));
    if (serial !== this.serial) return;

    this.rows.replaceChildren(...this.namedRows(), ...found.slice(0, STORED_MAX).map(({ conversation, message }) => this.row(conversation, message)));
    this.tell(t("storedOnly"));
  }

  private async firstPage(): Promise<void> {
    const { words, serial } = this;
    this.tell(t("searching"));
    const people = [...(await findFellows(this.client, words)).keys()].slice(0, MENTIONED_MAX);
    if (serial !== this.serial) return;

    this.questions = [{ query: words }, ...people.map((mentioned) => ({ query: `@${mentioned}`, mentioned }))];
    await this.page();
  }

  private async page(): Promise<void> {
    const { words, serial } = this;
    this.tell(t("searching"));
    show(this.more, false);
    try {
      for (const question of this.questions) await this.ask(question, serial);
      if (serial !== this.serial) return;
      this.tell(this.rows.childElementCount > 0 ? "" : this.questions.length > 0 ? t("nothingYet") : t("nothingFound", { words }));
    } catch (error) {
      if (serial !== this.serial) return;
      this.tell(failureText(error));
    }
    show(this.more, this.questions.length > 0);
  }

  /** Adds a page of hits, and drops the question after its last. */
  private async ask(question: Question, serial: number): Promise<void> {
    const { query, mentioned } = question;
    const before = this.hits.length;
    for (let asked = 0; serial === this.serial && asked < QUESTIONS_MAX && this.hits.length - before < PAGE; asked += 1) {
      const { items, next } = await searchMessages(this.client, { query, community: this.within, after: question.after, limit: PAGE });
      if (serial !== this.serial) return;

      for (const hit of items) if (mentioned === undefined || hit.message.options.mentions?.includes(mentioned)) this.add(hit);
      question.after = next;
      if (next === undefined) this.questions = this.questions.filter((other) => other !== question);
      if (next === undefined || items.length === 0) return;
    }
  }

  /** Puts a hit among the others, the newest first. */
  private add({ conversation, message }: Found): void {
    if (this.hits.some((hit) => hit.conversation === conversation && hit.message.seq === message.seq)) return;

    const row = this.row(conversation, message);
    const older = this.hits.findIndex((hit) => hit.message.at < message.at);
    this.rows.insertBefore(row, this.hits[older]?.row ?? null);
    this.hits.splice(older < 0 ? this.hits.length : older, 0, { conversation, message, row });
  }

  private row(id: string, message?: Message): HTMLElement {
    const { client } = this;
    const conversation = client.conversation(id);
    const called = (user: string) => client.name(user);
    const { peer } = conversation;
    const name = fullTitle(client, conversation);
    const button = h(
      "button",
      { class: "talk", attrs: { type: "button" }, on: { click: () => this.open(id, message?.seq) } },
      avatar(name, undefined, peer ?? name),
      h("span", { class: "talk-name", text: name, attrs: { dir: "auto" } }),
      message && h("time", { text: when(message.at, Date.now()) }),
      message && h("span", { class: "talk-line" }, ...lineParts({ who: message.sender === client.user ? messages("you") : called(message.sender), words: excerpt(lineText(message, called), this.words) })),
    );
    return h("li", {}, button);
  }

  private tell(text: string): void {
    setText(this.note, text);
    show(this.note, text !== "");
  }
}
