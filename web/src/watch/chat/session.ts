// A viewer's session in a stream's live chat: its pass, its socket and its requests.

import type { Content, LiveBatch } from "@stoa/im";
import { platform } from "@stoa/im/host";
import { Link, RequestError } from "@stoa/im/link";
import { ASK, ASK_BACK } from "../../chat/live_events";
import { Api, Refusal } from "../../core/api";
import { ownUrl, pastedTicket, type Ticket } from "../../core/ticket";
import type { Schemas } from "../../schemas";
import { type Place, signed } from "../place";

/** Likes are sent together. */
const LIKES_EVERY_MS = 500;
const LIKES_AT_ONCE_MAX = 100;
/** After a refusal or an end, joining is tried again: a ban may be lifted, and a chat may open again. */
const JOIN_AGAIN_MS = 10_000;
/** Giving a name joins anew. A message that follows at once waits this long for that. */
const ENTER_MS = 5_000;

/** A viewer's pass, valid only for the live chat. */
type Pass = Schemas["Pass"];

/** Whether the viewer is in the chat. */
export type Presence = "joining" | "joined" | "banned" | "refused";

/** What happens there. */
export interface ChatSessionEvents {
  batch(batch: LiveBatch): void;
  /** The ranking, after each join. */
  gifts(gifts: LiveBatch["gifts"]): void;
  presence(presence: Presence): void;
}

/** The viewer has one identity in all tabs of a browser, so that another tab is no way around a ban or slow mode. */
export class ChatSession {
  private pass: Pass | undefined;
  private link: Link | undefined;
  /** Resolves once the first attempt to join has ended, or has taken too long. */
  private entered: Promise<void> | undefined;
  private likes = 0;
  private likesTimer: ReturnType<typeof setTimeout> | undefined;
  private joinTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly place: Place,
    /** With it, the server marks the messages as a host's. */
    private readonly hostToken: string | undefined,
    private readonly events: ChatSessionEvents,
  ) {}

  /** The name of the chat; empty before there is a pass. */
  get room(): string {
    return this.pass?.room ?? "";
  }

  /** The viewer's identity; empty before there is a pass. */
  get identity(): string {
    return this.pass?.identity ?? "";
  }

  /** The server's time, in milliseconds since 1970. */
  now(): number {
    return this.link?.serverNow() ?? Date.now();
  }

  /** Joins the chat, or joins again under another name. */
  enter(name: string): void {
    this.close();

    let markEntered: () => void;
    this.entered = new Promise((done) => {
      markEntered = done;
      setTimeout(done, ENTER_MS);
    });

    let hasPass = false;
    const access = async (fresh: boolean): Promise<{ token: string; device: string } | undefined> => {
      const pass = fresh || !hasPass ? await this.getPass(name) : this.pass;
      hasPass = true;
      if (pass === undefined) this.events.presence("refused");
      return pass && { token: pass.token, device: "watch" };
    };

    const link: Link = new Link(platform(), ownUrl(), access, {
      state: ({ kind }) => kind === "connecting" && this.events.presence("joining"),
      connected: () => void this.join(link).then(markEntered),
      push: ({ live, liveEnded }: { live?: LiveBatch; liveEnded?: { removed?: boolean } }) => {
        if (live !== undefined) this.events.batch(live);
        if (liveEnded !== undefined) this.joinLater(link, liveEnded.removed === true);
      },
    });
    this.link = link;
    link.start();
  }

  /** Resolves when the live chat has accepted it. */
  async sendText(text: string): Promise<void> {
    await this.send({ text: { text } });
  }

  /** Asks to be let into the call, or takes that back. */
  async requestToJoin(wanted: boolean): Promise<void> {
    const summary = wanted ? "asks to join" : "does not ask to join any more";
    await this.send({ custom: { kind: wanted ? ASK : ASK_BACK, summary } });
  }

  like(): void {
    this.likes = Math.min(LIKES_AT_ONCE_MAX, this.likes + 1);
    this.likesTimer ??= setTimeout(() => {
      this.likesTimer = undefined;
      this.link?.tell({ liveLike: { room: this.room, count: this.likes } });
      this.likes = 0;
    }, LIKES_EVERY_MS);
  }

  /** Makes an invitation into what opens the call. Undefined: it is refused. */
  async accept(invitation: string): Promise<Ticket | undefined> {
    const path = `/v1/rooms/${encodeURIComponent(this.room)}/invitations/accept`;
    const admission = await unlessRefused(
      new Api(this.pass?.token ?? "").ask<Schemas["Admission"]>("POST", path, { invitation }),
    );
    return admission && pastedTicket(admission.token);
  }

  close(): void {
    clearTimeout(this.joinTimer);
    this.link?.end();
    this.link = undefined;
  }

  private async send(content: Content): Promise<void> {
    await this.entered;
    if (this.link === undefined) throw new Error("the chat was not joined");
    try {
      await this.link.ask({ liveSend: { room: this.room, content } });
    } catch (error) {
      if (isNamed(error, "Muted")) this.keepPass();
      throw error;
    }
  }

  /** Asks for a pass, with the last one, so that others still know who it is. Undefined: it is refused for good. */
  private async getPass(name: string): Promise<Pass | undefined> {
    const path = signed(`/v1/streams/${encodeURIComponent(this.place.stream)}/pass`, this.place.signature);
    const pass = await unlessRefused(new Api(this.pass?.token ?? this.keptPass()).ask<Pass>("POST", path, { name }));
    if (pass === undefined) return undefined;

    this.pass = pass;
    this.keepPass();
    return this.pass;
  }

  private async join(link: Link): Promise<void> {
    clearTimeout(this.joinTimer);
    try {
      const { state } = await link.ask<{ state?: LiveBatch }>({
        liveJoin: { room: this.room, token: this.hostToken ?? "" },
      });
      if (link !== this.link) return;
      // The state replaces a pin that was removed meanwhile.
      this.events.batch({ ...state, unpinned: true });
      this.events.presence("joined");
    } catch (error) {
      return this.joinLater(link, isNamed(error, "Banned"));
    }

    // Without an answer, the ranking comes with the next gift.
    const gifts = link.askInBackground<LiveBatch["gifts"]>({ liveGiftsGet: { room: this.room } });
    this.events.gifts(await gifts.catch(() => undefined));
  }

  private joinLater(link: Link, isBanned: boolean): void {
    if (link !== this.link || link.state.kind === "ended") return;
    if (isBanned) this.keepPass();

    this.events.presence(isBanned ? "banned" : "joining");
    clearTimeout(this.joinTimer);
    this.joinTimer = setTimeout(() => void this.join(link), JOIN_AGAIN_MS);
  }

  private keptPass(): string {
    try {
      return localStorage.getItem(`stoa.pass.${this.place.stream}`) ?? "";
    } catch {
      return "";
    }
  }

  /** Tabs that open together get different identities. Of these, one that is muted or banned must be the kept one. */
  private keepPass(): void {
    try {
      localStorage.setItem(`stoa.pass.${this.place.stream}`, this.pass?.token ?? "");
    } catch {
      // After a reload the viewer has a new identity.
    }
  }
}

/** Undefined if the server refuses for good. A failure that may pass still rejects. */
async function unlessRefused<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof Refusal && error.status >= 400 && error.status < 500 && error.status !== 429) return undefined;
    throw error;
  }
}

/** Whether the server refused with the error of this name. */
export function isNamed(error: unknown, name: string): boolean {
  return error instanceof RequestError && error.name === name;
}
