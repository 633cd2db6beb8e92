// Watch page: video, live chat and the request to join.

import type { Counts, Standing } from "../chat/live_events";
import { h, isTyping, setAttr, setText, show } from "../core/dom";
import { setIcon } from "../core/icons";
import { letterOf } from "../core/keys";
import { brand } from "../core/parts";
import type { Ticket } from "../core/ticket";
import type { Place } from "./place";
import type { State } from "./player";
import { Screen } from "./screen";
import { Seat } from "./seat";
import { Talk } from "./talk";

/** After this a place in the chat is asked for again. */
const SEAT_AGAIN_MS = 5_000;

/** What is needed to come into the call. */
export interface Invitation {
  room: string;
  name: string;
  /** Gets what opens the room; rejects when the invitation is not good any more. */
  ticket: () => Promise<Ticket>;
}

/** The page. */
export class WatchView {
  readonly element: HTMLElement;
  private readonly screen: Screen;
  private readonly seat: Seat;
  private readonly talk: Talk;
  private readonly title: HTMLElement;
  private readonly mark = h("span", { class: "live-mark", text: "Live" });
  private readonly people = h("span", { class: "watch-people" }, h("span"));
  private readonly likes = h("span", { text: "0" });
  private readonly like = h("button", { class: "quiet like", attrs: { type: "button", "aria-label": "Like", title: "Like" } }, this.likes);
  private readonly ask = h("button", { class: "quiet ask", attrs: { type: "button" } }, h("span"));
  private readonly note = h("p", { class: "watch-note", attrs: { role: "status" } });
  private readonly onKey = (event: KeyboardEvent) => this.key(event);
  private standing: Standing = { kind: "watching" };
  private seated: "no" | "asking" | "yes" | "never" = "no";
  private over = false;

  /** `invited` is called when this viewer may come into the call. `note`: something to say at the beginning. */
  constructor(
    private readonly place: Place,
    private readonly invited: (invitation: Invitation) => void,
    note = "",
  ) {
    this.title = h("h1", { text: "Live", attrs: { dir: "auto" } });
    this.seat = new Seat(place, {
      earlier: (messages) => this.talk.addEarlier(messages),
      message: (message) => this.talk.add(message),
      counts: (counts) => this.count(counts),
      standing: (now, before) => this.stand(now, before),
    });
    this.talk = new Talk(
      async (name) => void (await this.seat.enter(name)),
      (text) => this.seat.say(text),
    );
    this.screen = new Screen(place, (state) => this.onState(state));
    setIcon(this.people, "people");
    setIcon(this.like, "heart");
    setIcon(this.ask, "hand");
    this.like.addEventListener("click", () => this.likeIt());
    this.ask.addEventListener("click", () => this.askOrNot());
    const row = h("div", { class: "watch-row" }, this.note, this.like, this.ask);
    const header = h("header", { class: "call-header watch-header" }, brand(), this.title, this.mark, this.people);
    this.element = h("div", { class: "watch" }, header, h("main", { class: "watch-main" }, h("div", { class: "watch-stage" }, this.screen.element, row), this.talk.element));
    setText(this.note, note);
    for (const part of [this.mark, this.people, this.like, this.ask, this.talk.element]) show(part, false);
    this.renderAsk();
    document.addEventListener("keydown", this.onKey);
  }

  /** Takes the page away. */
  close(): void {
    this.over = true;
    document.removeEventListener("keydown", this.onKey);
    this.screen.close();
    this.seat.close();
    this.element.remove();
  }

  private onState(state: State): void {
    show(this.mark, state.kind === "playing");
    if (state.kind === "playing") void this.sit();
  }

  /** Takes a place in the room's chat, if the stream is a room's. */
  private async sit(): Promise<void> {
    if (this.seated !== "no" || this.over) return;
    this.seated = "asking";
    try {
      this.seated = (await this.seat.enter(this.talk.kept)) ? "yes" : "never";
    } catch {
      this.seated = "no";
      setTimeout(() => void this.sit(), SEAT_AGAIN_MS);
    }
    const { room } = this.seat;
    if (this.seated !== "yes" || room === undefined) return;
    setText(this.title, room);
    document.title = `${room} · Live · Stoa`;
    for (const part of [this.people, this.like, this.ask, this.talk.element]) show(part, true);
  }

  private count({ audience, likes }: Counts): void {
    setText(this.people.lastElementChild ?? this.people, String(audience));
    setAttr(this.people, "title", `${audience} here now`);
    setText(this.likes, String(likes));
  }

  private likeIt(): void {
    this.seat.like();
    const heart = h("span", { class: "heart", attrs: { "aria-hidden": "true" } });
    setIcon(heart, "heart");
    heart.style.setProperty("--drift", `${Math.round(Math.random() * 60 - 30)}px`);
    heart.addEventListener("animationend", () => heart.remove());
    this.like.append(heart);
  }

  private stand(now: Standing, before: Standing): void {
    this.standing = now;
    if (before.kind === "asked" && now.kind === "watching" && now.declined === true) setText(this.note, "Not this time: the host did not let you in.");
    else if (now.kind !== "watching") setText(this.note, "");
    this.renderAsk();
    if (before.kind === "asked" && now.kind === "invited") this.goIn(now.invitation);
  }

  private askOrNot(): void {
    const { standing } = this;
    if (standing.kind === "invited") return this.goIn(standing.invitation);
    this.talk.whenNamed(() => {
      this.ask.disabled = true;
      const sent = this.seat.ask(standing.kind === "watching");
      const failed = () => setText(this.note, "That did not get through. Try again.");
      void sent.catch(failed).finally(() => (this.ask.disabled = false));
    });
  }

  private goIn(invitation: string): void {
    this.invited({ room: this.seat.room ?? this.place.stream, name: this.talk.kept, ticket: () => this.seat.accept(invitation) });
  }

  private renderAsk(): void {
    const texts = { watching: "Ask to join", asked: "Asked · Take back", invited: "Join now" };
    setText(this.ask.lastElementChild ?? this.ask, texts[this.standing.kind]);
    this.ask.classList.toggle("primary", this.standing.kind === "invited");
    this.ask.classList.toggle("quiet", this.standing.kind !== "invited");
  }

  private key(event: KeyboardEvent): void {
    if (event.ctrlKey || event.metaKey || event.altKey || event.repeat || isTyping(event)) return;
    // Space presses the button that has the focus.
    if (event.key === " " && event.target instanceof HTMLButtonElement) return;
    if (this.screen.key(letterOf(event))) event.preventDefault();
  }
}
