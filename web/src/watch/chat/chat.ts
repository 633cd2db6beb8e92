// What a viewer's chat knows, and what a viewer or a host does in it.

import type { LiveBatch } from "@stoa/im";
import {
  type Counts,
  count,
  NO_COUNTS,
  readSignal,
  type Standing as JoinRequest,
  stand as nextJoinRequest,
} from "../../chat/live_events";
import { Api } from "../../core/api";
import { recall, remember } from "../../core/remember";
import { tokenRoom } from "../../core/token";
import { t } from "../../words/watch-chat";
import type { Place } from "../place";
import type { Invitation } from "../view";
import { type Line, withBatch } from "./lines";
import { type Presence, ChatSession } from "./session";

const MUTED_MS = 10 * 60_000;
const BANNED_MS = 24 * 60 * 60_000;
/** The released name of `mutes-and-bans`, which the older nodes of a cluster that is being upgraded know too. */
const MUTES_AND_BANS_ROUTE = "restraints";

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
  /** How far the viewer's request to join the call has come. */
  joinRequest: JoinRequest = { kind: "watching" };
  presence: Presence = "joining";
  /** Reading needs no name, writing does. */
  name: string = recall("name") ?? "";
  private readonly session: ChatSession;
  private readonly host: Api | undefined;
  /** The chat's real name, which a pass may hide. */
  private readonly hostRoom: string | undefined;
  /** Waits for a name, and for the session that has it. */
  private asksWhenJoined = false;

  constructor(
    place: Place,
    hostToken: string | undefined,
    private readonly events: ChatEvents,
  ) {
    this.host = hostToken === undefined ? undefined : new Api(hostToken);
    this.hostRoom = tokenRoom(hostToken ?? "");
    this.session = new ChatSession(place, {
      batch: (batch) => this.applyBatch(batch),
      presence: (presence) => this.setPresence(presence),
    });
    this.session.enter(this.name);
  }

  /** The page has a host's token. Whether that is good, the server decides. */
  get isHost(): boolean {
    return this.host !== undefined;
  }

  setName(name: string): void {
    this.name = name;
    remember("name", name);
    this.session.enter(name);
  }

  /** Asks for a pass again: the last one may have ended with a broadcast, and another has begun. */
  enterIfRefused(): void {
    if (this.presence === "refused") this.session.enter(this.name);
  }

  sendText(text: string): Promise<void> {
    return this.session.sendText(text);
  }

  like(): void {
    this.session.like();
  }

  /** Asks to join the call, takes that back, or follows an invitation. */
  toggleJoinRequest(): void {
    const { joinRequest } = this;
    if (joinRequest.kind === "invited") {
      this.enterCall(joinRequest.invitation);
    } else if (this.name === "" || this.presence === "joining") {
      this.asksWhenJoined = true;
    } else {
      this.session.requestToJoin(joinRequest.kind === "watching").catch(() => this.events.note(t("notThrough")));
    }
  }

  async deleteLine({ identity, guest, sentAt }: Line): Promise<void> {
    await this.moderate("POST", "deletions", { who: identity, guest, at: sentAt });
  }

  async mute({ identity, guest }: Line): Promise<void> {
    await this.moderate("PUT", MUTES_AND_BANS_ROUTE, { who: identity, guest, forMs: MUTED_MS });
  }

  /** Removes a line's sender from the chat, with all that they wrote. */
  async ban({ identity, guest }: Line): Promise<void> {
    await this.moderate("PUT", MUTES_AND_BANS_ROUTE, { who: identity, guest, out: true, forMs: BANNED_MS });
    await this.moderate("POST", "deletions", { who: identity, guest });
  }

  /** Lifts the mute or ban of a line's sender. */
  async lift({ identity, guest }: Line): Promise<void> {
    await this.moderate("PUT", MUTES_AND_BANS_ROUTE, { who: identity, guest, forMs: 0 });
  }

  close(): void {
    this.session.close();
  }

  private async moderate(method: string, what: string, body: object): Promise<void> {
    await this.host?.ask(
      method,
      `/v1/rooms/${encodeURIComponent(this.hostRoom ?? this.session.room)}/live/${what}`,
      body,
    );
  }

  private setPresence(presence: Presence): void {
    this.presence = presence;
    if (presence === "joined" && this.asksWhenJoined && this.name !== "") {
      this.asksWhenJoined = false;
      this.toggleJoinRequest();
    }
    this.events.changed();
  }

  private applyBatch(batch: LiveBatch): void {
    const { messages = [] } = batch;
    const own = this.session.identity;
    const likes = this.counts.likes;
    this.counts = count(this.counts, batch);
    // A large audience comes and goes ten times a second, which the page does not show.
    if (messages.length === 0 && likes === this.counts.likes) return;

    this.lines = withBatch(this.lines, messages, own);
    const signals = messages.flatMap((one) => readSignal(one) ?? []);
    this.setJoinRequest(
      signals.reduce((joinRequest, signal) => nextJoinRequest(joinRequest, signal, own, Date.now()), this.joinRequest),
    );
    this.events.changed();
  }

  private setJoinRequest(now: JoinRequest): void {
    const before = this.joinRequest;
    this.joinRequest = now;
    if (before.kind === now.kind) return;

    const isDeclined = before.kind === "asked" && now.kind === "watching" && now.declined === true;
    if (isDeclined) this.events.note(t("declined"));
    else if (now.kind === "asked") this.events.note("");
    else if (before.kind === "asked" && now.kind === "invited") this.enterCall(now.invitation);
  }

  private enterCall(invitation: string): void {
    this.events.invited({ room: this.session.room, name: this.name, ticket: () => this.session.accept(invitation) });
  }
}
