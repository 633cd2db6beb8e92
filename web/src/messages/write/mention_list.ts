// The list of members that opens above a composer when an @ is typed.

import type { Client } from "@stoa/im";
import { h, setAttr, show } from "../../core/dom";
import { t } from "../../words/messages";
import { avatar, pictureOf } from "../parts";
import { mentionAt } from "./mention";

const MATCHES_MAX = 6;

/** A conversation and its thread each have a list, and their ids must differ. */
let lists = 0;

export class MentionList {
  private readonly element: HTMLElement;
  private found: string[] = [];
  private chosen = 0;

  /** It puts itself after `sibling`. `written` is called when it has written a name into `input`. */
  constructor(
    private readonly client: Client,
    private readonly input: HTMLTextAreaElement,
    sibling: HTMLElement,
    private readonly written: () => void,
  ) {
    lists += 1;
    const id = `mention-matches-${lists}`;
    this.element = h("ul", { class: "matches", attrs: { role: "listbox", id, "aria-label": t("people") } });
    sibling.after(this.element);
    setAttr(input, "aria-autocomplete", "list");
    setAttr(input, "aria-controls", id);
  }

  /** Shows whom the @ at the caret may mean. */
  update(members: string[]): void {
    const { client, input } = this;
    const begun = mentionAt(input.value, input.selectionStart)?.toLowerCase();
    const fits = (name: string): boolean => begun !== undefined && name.toLowerCase().startsWith(begun);
    const users = members.filter((user) => user !== client.user && (fits(user) || fits(client.name(user))));
    this.offer([...users, ...(fits("all") ? ["all"] : [])].slice(0, MATCHES_MAX));
  }

  close(): void {
    this.offer([]);
  }

  /** Acts on a key that is pressed in the field; false if it is none of the list's. */
  takes(key: string): boolean {
    const user = this.found[this.chosen];
    if (user === undefined) return false;

    if (key === "ArrowDown") this.choose(1);
    else if (key === "ArrowUp") this.choose(-1);
    else if (key === "Enter" || key === "Tab") this.write(user);
    else if (key === "Escape") this.close();
    else return false;
    return true;
  }

  private offer(users: string[]): void {
    this.found = users;
    this.chosen = 0;
    this.element.replaceChildren(...users.map((user) => this.option(user)));
    show(this.element, users.length > 0);
    this.choose(0);
  }

  private option(user: string): HTMLElement {
    const isAll = user === "all";
    const label = isAll ? t("everybody") : this.client.name(user);
    // A click would come after the field has lost its focus.
    const mousedown = (event: Event): void => {
      event.preventDefault();
      this.write(user);
    };
    return h(
      "li",
      { attrs: { role: "option", id: `mention-${user}` }, on: { mousedown } },
      avatar(label, undefined, user, isAll ? undefined : pictureOf(this.client, user)),
      h("span", { text: label, attrs: { dir: "auto" } }),
      h("span", { class: "talk-line", text: `@${user}` }),
    );
  }

  private choose(by: number): void {
    const options = [...this.element.children];
    if (options.length > 0) this.chosen = (this.chosen + by + options.length) % options.length;
    for (const [index, option] of options.entries()) setAttr(option, "aria-selected", String(index === this.chosen));
    setAttr(this.input, "aria-activedescendant", options[this.chosen]?.id);
  }

  private write(user: string): void {
    const { value, selectionStart } = this.input;
    const before = value.slice(0, selectionStart).replace(/@[^\s@]*$/, `@${user} `);
    this.input.value = before + value.slice(selectionStart);
    this.input.setSelectionRange(before.length, before.length);
    this.written();
  }
}
