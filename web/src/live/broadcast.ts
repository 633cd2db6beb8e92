// Egress client: polls the room's egress and sends the host's changes.

import { Api, Refusal } from "../core/api";
import { MIXING_DISABLED, runs, type Audience, type Mix, type Wish } from "./model";

/** How often it is asked while the room is live. */
const EVERY_MS = 5_000;
/** The same while a host looks at it, or waits for it. */
const EVERY_MS_CLOSE = 1_000;

/** A token's permissions for a room's egress. */
export interface Rights {
  /** Go live, change it, end it. */
  direct: boolean;
  /** Let viewers in. */
  admit: boolean;
}

/** The rights a token says it gives. The server looks for itself. */
export function rightsOf(token: string): Rights {
  const { roomAdmin, roomRecord } = claims(token);
  return { direct: roomAdmin === true || roomRecord === true, admit: roomAdmin === true };
}

/** One room's egress. */
export class Broadcast {
  /** The status that every participant sees; undefined if the room is not live. */
  audience: Audience | undefined;
  /** What hosts know beyond that. */
  mix: Mix | undefined;
  /** Whether rooms can go live here; not known before the first answer. */
  isPossible = false;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private watched = false;
  private over = false;

  constructor(
    private readonly room: string,
    /** A token that is good now. */
    private readonly token: () => string,
    private readonly rights: Rights,
    private readonly changed: () => void,
  ) {}

  /** Asks now, and from time to time as long as there is something to see. */
  async look(): Promise<void> {
    clearTimeout(this.timer);
    const before = this.mix;
    try {
      const audience = await this.api().get<Audience>(this.path("audience"));
      this.audience = audience.live === true ? audience : undefined;
      this.isPossible = audience.mixingDisabled !== true;
      if (this.rights.direct && (this.watched || runs(before))) this.mix = await this.find();
    } catch {
      // The next poll retries, and user actions report their own errors.
      this.isPossible = true;
    }
    if (this.over) return;
    this.changed();
    this.again();
  }

  /** Looks more closely while a host does. */
  watch(on: boolean): void {
    this.watched = on;
    if (on) void this.look();
  }

  async start(wish: Wish): Promise<void> {
    try {
      this.mix = await this.api().ask<Mix>("POST", this.path("egress"), wish);
    } catch (error) {
      if (!(error instanceof Refusal) || error.code !== MIXING_DISABLED) throw error;
      // The API names the missing program; a host of a room cannot install it.
      throw new Refusal(error.status, undefined, "Live streaming is not set up on this server.", "");
    }
    this.changed();
    this.again();
  }

  async change(wish: Partial<Wish>): Promise<void> {
    this.mix = await this.api().ask<Mix>("PATCH", this.path("egress"), wish);
    this.changed();
  }

  async stop(): Promise<void> {
    this.mix = await this.api().ask<Mix>("DELETE", this.path("egress"));
    await this.look();
  }

  /** Lets a viewer in. */
  async admit(identity: string): Promise<void> {
    await this.api().ask("POST", this.path("invitations"), { identity });
  }

  async decline(identity: string): Promise<void> {
    await this.api().ask("DELETE", this.path(`invitations/${encodeURIComponent(identity)}`));
  }

  close(): void {
    this.over = true;
    clearTimeout(this.timer);
  }

  private again(): void {
    clearTimeout(this.timer);
    const close = this.watched || (runs(this.mix) && this.mix.state !== "live");
    if (close || this.audience !== undefined || runs(this.mix)) this.timer = setTimeout(() => void this.look(), close ? EVERY_MS_CLOSE : EVERY_MS);
  }

  /** The room's newest egress, if there is one. */
  private async find(): Promise<Mix | undefined> {
    try {
      return await this.api().get<Mix>(this.path("egress"));
    } catch (error) {
      if (error instanceof Refusal && error.status === 404) return undefined;
      throw error;
    }
  }

  private api(): Api {
    return new Api(this.token());
  }

  private path(what: string): string {
    return `/v1/rooms/${encodeURIComponent(this.room)}/${what}`;
  }
}

function claims(token: string): { roomAdmin?: unknown; roomRecord?: unknown } {
  try {
    const middle = (token.split(".")[1] ?? "").replace(/-/g, "+").replace(/_/g, "/");
    return (JSON.parse(atob(middle)) as { video?: object }).video ?? {};
  } catch {
    return {};
  }
}
