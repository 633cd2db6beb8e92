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
import { Api, Refusal } from "../../core/api";
import { recall, remember } from "../../core/remember";
import { tokenRoom } from "../../core/token";
import type { Schemas } from "../../schemas";
import { t } from "../../words/watch-chat";
import type { Place } from "../place";
import type { Invitation } from "../view";
import { type GiftBoard, NO_GIFTS, withGifts, withoutDeleted } from "./gift_board";
import { type Line, pinnedLine, withBatch } from "./lines";
import { type Presence, ChatSession } from "./session";
import { secondsToWait } from "./slow_mode";

const MUTED_MS = 10 * 60_000;
const BANNED_MS = 24 * 60 * 60_000;
/** Most names of hosts that viewers' names are compared with. */
const HOST_NAMES_MAX = 8;
const MUTES_AND_BANS_ROUTE = "mutes-and-bans";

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
  pinned: Line | undefined;
  counts: Counts = NO_COUNTS;
  gifts: GiftBoard = NO_GIFTS;
  /** The seconds between two messages of a viewer; 0: slow mode is off. */
  slowModeS = 0;
  /** The names under which hosts have written, also in lines that are gone. */
  hostNames: readonly string[] = [];
  /** How far the viewer's request to join the call has come. */
  joinRequest: JoinRequest = { kind: "watching" };
  presence: Presence = "joining";
  /** Reading needs no name, writing does. */
  name: string = recall("name") ?? "";
  private readonly session: ChatSession;
  private readonly host: Api | undefined;
  /** Its token is still sent after that, so that an open dialog gets a refusal and reports no success. */
  private isHostRefused = false;
  /** The chat's real name, which a pass may hide. */
  private readonly hostRoom: string | undefined;
  /** Waits for a name, and for the session that has it. */
  private asksWhenJoined = false;
  private hasAskedInThisTab = false;
  /** When the viewer last wrote in any tab, by the server's clock. */
  private writtenAt = 0;
  /** The time of the viewer's newest line. */
  private newestOwnAt = 0;

  constructor(
    private readonly place: Place,
    hostToken: string | undefined,
    private readonly events: ChatEvents,
  ) {
    this.host = hostToken === undefined ? undefined : new Api(hostToken);
    this.hostRoom = tokenRoom(hostToken ?? "");
    this.session = new ChatSession(place, hostToken, {
      batch: (batch) => this.applyBatch(batch),
      gifts: (gifts) => {
        this.gifts = withGifts(this.gifts, gifts);
        events.changed();
      },
      presence: (presence) => this.setPresence(presence),
    });
    this.session.enter(this.name);
  }

  /** The page has a host's token, which the server has not refused. */
  get isHost(): boolean {
    return this.host !== undefined && !this.isHostRefused;
  }

  /** What the back end's page for gifts must know to report one. */
  get buyer(): Record<"stream" | "room" | "sender" | "name", string> {
    return { stream: this.place.stream, room: this.session.room, sender: this.session.identity, name: this.name };
  }

  /** The seconds until slow mode lets the viewer write again. */
  get waitS(): number {
    return this.isHost ? 0 : secondsToWait(this.slowModeS, this.writtenAt, this.session.now());
  }

  setName(name: string): void {
    this.name = name;
    remember("name", name);
    this.session.enter(name);
    this.events.changed();
  }

  /** Asks for a pass again: the last one may have ended with a broadcast, and another has begun. */
  enterIfRefused(): void {
    if (this.presence === "refused") this.session.enter(this.name);
  }

  async sendText(text: string): Promise<void> {
    await this.session.sendText(text);
    this.writtenAt = this.session.now();
    this.events.changed();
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
      this.hasAskedInThisTab = true;
      this.session.requestToJoin(joinRequest.kind === "watching").catch(() => this.events.note(t("notThrough")));
    }
  }

  async deleteLine({ identity, guest, sentAt }: Line): Promise<void> {
    await this.moderate("POST", "deletions", { who: identity, guest, at: sentAt });
  }

  async pin({ identity, guest, sentAt }: Line): Promise<void> {
    await this.moderate("PUT", "pin", { who: identity, guest, at: sentAt });
  }

  async unpin(): Promise<void> {
    await this.moderate("DELETE", "pin");
  }

  async mute(line: Line): Promise<void> {
    await this.restrict(line, { forMs: MUTED_MS });
  }

  /** Removes a line's sender from the chat, with all that they wrote. */
  async ban(line: Line): Promise<void> {
    await this.restrict(line, { out: true, forMs: BANNED_MS });
    await this.moderate("POST", "deletions", { who: line.identity, guest: line.guest });
  }

  /** Lifts the mute or ban of a line's sender. */
  async lift({ identity, guest }: Pick<Line, "identity" | "guest">): Promise<void> {
    await this.moderate("PUT", MUTES_AND_BANS_ROUTE, { who: identity, guest, forMs: 0 });
  }

  /** The chat's mutes and bans, and its slow mode. */
  readModeration(): Promise<Schemas["LiveModeration"] | undefined> {
    return this.moderate("GET", "mutes-and-bans");
  }

  async setSlowMode(seconds: number): Promise<void> {
    await this.moderate("PUT", "slow-mode", { seconds });
  }

  close(): void {
    this.session.close();
  }

  /** The name goes along, since the line may have left the server's memory of a busy chat. */
  private async restrict({ identity, guest, name }: Line, terms: { out?: boolean; forMs: number }): Promise<void> {
    await this.moderate("PUT", MUTES_AND_BANS_ROUTE, { who: identity, guest, name, ...terms });
  }

  private async moderate<T>(method: string, what: string, body?: object): Promise<T | undefined> {
    const path = `/v1/rooms/${encodeURIComponent(this.hostRoom ?? this.session.room)}/live/${what}`;
    try {
      return await this.host?.ask<T>(method, path, body);
    } catch (error) {
      if (error instanceof Refusal && [401, 403].includes(error.status)) {
        this.isHostRefused = true;
        this.events.note(t("hostLinkEnded"));
        this.events.changed();
      }
      throw error;
    }
  }

  /** A link that has expired or was revoked says so, and does not leave its host wondering about a missing badge. */
  private checkHost(): void {
    if (this.isHost) this.readModeration().catch(() => {});
  }

  private setPresence(presence: Presence): void {
    this.presence = presence;
    if (presence === "joined") this.checkHost();
    if (presence === "joined" && this.asksWhenJoined && this.name !== "") {
      this.asksWhenJoined = false;
      this.toggleJoinRequest();
    }
    this.events.changed();
  }

  private applyBatch(batch: LiveBatch): void {
    const { messages = [], slowModeS = 0, gifts, pinned, unpinned } = batch;
    const own = this.session.identity;
    const likes = this.counts.likes;
    this.counts = count(this.counts, batch);
    const isPinNew = pinned !== undefined || unpinned === true;
    if (isPinNew) this.pinned = pinnedLine(pinned, own);
    // A large audience comes and goes ten times a second, which the page does not show.
    const hasNews = messages.length > 0 || gifts !== undefined || slowModeS !== this.slowModeS;
    if (!hasNews && !isPinNew && likes === this.counts.likes) return;

    this.slowModeS = slowModeS;
    this.gifts = withoutDeleted(withGifts(this.gifts, gifts), messages);
    this.lines = withBatch(this.lines, messages, own);
    this.followSenders();
    const signals = messages.flatMap((one) => readSignal(one) ?? []);
    this.setJoinRequest(
      signals.reduce((joinRequest, signal) => nextJoinRequest(joinRequest, signal, own, Date.now()), this.joinRequest),
    );
    this.events.changed();
  }

  private followSenders(): void {
    const ofHosts = this.lines.filter((line) => line.host).map((line) => line.name);
    this.hostNames = [...new Set([...ofHosts, ...this.hostNames])].slice(0, HOST_NAMES_MAX);

    const own = this.lines.filter((line) => line.local).at(-1);
    if (own === undefined || own.sentAt === this.newestOwnAt) return;
    this.newestOwnAt = own.sentAt;
    this.writtenAt = Math.max(this.writtenAt, own.sentAt);
    if (!own.host) this.checkHost();
  }

  private setJoinRequest(now: JoinRequest): void {
    const before = this.joinRequest;
    this.joinRequest = now;
    if (before.kind === now.kind) return;

    const isDeclined = before.kind === "asked" && now.kind === "watching" && now.declined === true;
    // The viewer's other tabs hear of the invitation too.
    const isMeant = this.hasAskedInThisTab || !document.hidden;
    if (isDeclined) this.events.note(t("declined"));
    else if (now.kind === "asked") this.events.note("");
    else if (before.kind === "asked" && now.kind === "invited" && isMeant) this.enterCall(now.invitation);
  }

  private enterCall(invitation: string): void {
    this.events.invited({ room: this.session.room, name: this.name, ticket: () => this.session.accept(invitation) });
  }
}
