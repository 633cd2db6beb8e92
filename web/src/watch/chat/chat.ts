// What a viewer's chat knows, and what a viewer or a host does in it.

import type { LiveBatch } from "@stoa/im";
import { type Counts, count, NO_COUNTS, readSignal, type Standing, stand } from "../../chat/live_events";
import { Api } from "../../core/api";
import { recall, remember } from "../../core/remember";
import { tokenRoom } from "../../core/token";
import { t } from "../../words/watch-chat";
import type { Place } from "../place";
import type { Invitation } from "../view";
import { type Line, withBatch } from "./lines";
import { type Presence, Seat } from "./seat";

const MUTED_MS = 10 * 60_000;
const BANNED_MS = 24 * 60 * 60_000;

/** What the page hears of its chat. */
export interface ChatEvents {
  /** Something that can be read of the chat has changed. */
  changed(): void;
  /** The viewer may come into the call. */
  invited(invitation: Invitation): void;
  /** A sentence for the viewer; empty: none any more. */
  note(text: string): void;
}

export class Chat {
  lines: readonly Line[] = [];
  counts: Counts = NO_COUNTS;
  standing: Standing = { kind: "watching" };
  presence: Presence = "joining";
  /** Reading needs no name, writing does. */
  name: string = recall("name") ?? "";
  private readonly seat: Seat;
  private readonly host: Api | undefined;
  /** The chat's real name, which a pass may hide. */
  private readonly hostRoom: string | undefined;
  /** Waits for a name, and for the seat that has it. */
  private asksWhenJoined = false;

  constructor(
    place: Place,
    hostToken: string | undefined,
    private readonly events: ChatEvents,
  ) {
    this.host = hostToken === undefined ? undefined : new Api(hostToken);
    this.hostRoom = tokenRoom(hostToken ?? "");
    this.seat = new Seat(place, { batch: (batch) => this.take(batch), presence: (presence) => this.become(presence) });
    this.seat.enter(this.name);
  }

  /** The page has a host's token. Whether that is good, the server decides. */
  get isHost(): boolean {
    return this.host !== undefined;
  }

  setName(name: string): void {
    this.name = name;
    remember("name", name);
    this.seat.enter(name);
  }

  /** Asks for a pass again: the last one may have ended with a broadcast, and another has begun. */
  enterIfRefused(): void {
    if (this.presence === "refused") this.seat.enter(this.name);
  }

  say(text: string): Promise<void> {
    return this.seat.say(text);
  }

  like(): void {
    this.seat.like();
  }

  /** Asks to join the call, takes that back, or follows an invitation. */
  ask(): void {
    const { standing } = this;
    if (standing.kind === "invited") {
      this.goIn(standing.invitation);
    } else if (this.name === "" || this.presence === "joining") {
      this.asksWhenJoined = true;
    } else {
      this.seat.ask(standing.kind === "watching").catch(() => this.events.note(t("notThrough")));
    }
  }

  async deleteLine({ identity, guest, sentAt }: Line): Promise<void> {
    await this.moderate("POST", "deletions", { who: identity, guest, at: sentAt });
  }

  async mute({ identity, guest }: Line): Promise<void> {
    await this.moderate("PUT", "restraints", { who: identity, guest, forMs: MUTED_MS });
  }

  /** Removes a line's sender from the chat, with all that they wrote. */
  async ban({ identity, guest }: Line): Promise<void> {
    await this.moderate("PUT", "restraints", { who: identity, guest, out: true, forMs: BANNED_MS });
    await this.moderate("POST", "deletions", { who: identity, guest });
  }

  /** Lifts the mute or ban of a line's sender. */
  async lift({ identity, guest }: Line): Promise<void> {
    await this.moderate("PUT", "restraints", { who: identity, guest, forMs: 0 });
  }

  close(): void {
    this.seat.close();
  }

  private async moderate(method: string, what: string, body: object): Promise<void> {
    await this.host?.ask(method, `/v1/rooms/${encodeURIComponent(this.hostRoom ?? this.seat.room)}/live/${what}`, body);
  }

  private become(presence: Presence): void {
    this.presence = presence;
    if (presence === "joined" && this.asksWhenJoined && this.name !== "") {
      this.asksWhenJoined = false;
      this.ask();
    }
    this.events.changed();
  }

  private take(batch: LiveBatch): void {
    const { messages = [] } = batch;
    const own = this.seat.identity;
    const likes = this.counts.likes;
    this.counts = count(this.counts, batch);
    // A large audience comes and goes ten times a second, which the page does not show.
    if (messages.length === 0 && likes === this.counts.likes) return;

    this.lines = withBatch(this.lines, messages, own);
    const signals = messages.flatMap((one) => readSignal(one) ?? []);
    this.standAt(signals.reduce((standing, signal) => stand(standing, signal, own, Date.now()), this.standing));
    this.events.changed();
  }

  private standAt(now: Standing): void {
    const before = this.standing;
    this.standing = now;
    if (before.kind === now.kind) return;

    const isDeclined = before.kind === "asked" && now.kind === "watching" && now.declined === true;
    if (isDeclined) this.events.note(t("declined"));
    else if (now.kind === "asked") this.events.note("");
    else if (before.kind === "asked" && now.kind === "invited") this.goIn(now.invitation);
  }

  private goIn(invitation: string): void {
    this.events.invited({ room: this.seat.room, name: this.name, ticket: () => this.seat.accept(invitation) });
  }
}
