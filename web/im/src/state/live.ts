// Live chats, as specified in docs/chat/live-chat.md. They are not stored.

import { customText } from "../custom_data.js";
import { isError } from "../request_error.js";
import { type Content, type LiveBatch, type LiveMessage, long, type Requester } from "../wire.js";
import { type Context, ignore } from "./context.js";
import { LiveGifts } from "./live_gifts.js";

/** As many as the server gives to a client that joins. */
const MESSAGES_MAX = 200;

/** What a live chat shows. */
export interface LiveChat {
  /** The newest, ascending. */
  messages: LiveMessage[];
  likes: number;
  audience: number;
  /** What a host or the back end has pinned. */
  pinned?: LiveMessage;
}

/** The live chats that the user has joined. The event `live` names the room that has changed. */
export class LiveChats {
  readonly rooms = new Map<string, LiveChat & { token: string; epoch: string }>();
  readonly gifts: LiveGifts;

  constructor(private readonly context: Context) {
    this.gifts = new LiveGifts({ request: this.requestJoined, events: context.events });
  }

  /** Joins a live chat, and again after each reconnect, with the latest `token`. That of a call needs one. */
  join(room: string, token = ""): Promise<void> {
    return this.enter(room, token, false);
  }

  private async enter(room: string, token: string, isRejoin: boolean): Promise<void> {
    const chat = this.rooms.get(room) ?? { messages: [], likes: 0, audience: 0, token, epoch: "" };
    chat.token = token;
    this.rooms.set(room, chat);
    try {
      const { state } = await this.context.request("liveJoin", { room, token });
      // It has all that is left of what came before, and the chat may have begun again with a lower epoch.
      const newest = Math.max(0, ...(state?.messages ?? []).map(({ offset }) => long(offset)));
      chat.messages = chat.messages.filter(({ offset }) => long(offset) > newest);
      if (long(state?.epoch) < Number(chat.epoch)) chat.epoch = "";
      this.saw({ ...state, room, unpinned: true });
      this.gifts.joined(room).catch(ignore);
    } catch (error) {
      // It was left before the server had let the user in.
      if (this.rooms.get(room) !== chat && isError(error, "LiveNotJoined")) return;
      // A later join may have brought a better token.
      const isCurrent = this.rooms.get(room) === chat && chat.token === token;
      // Nobody awaits a rejoin, so it goes on. The link has paused between its own repeats.
      if (isCurrent && isRejoin && isPassing(error)) return this.enter(room, token, true);
      if (isCurrent) this.ended(room);
      throw error;
    }
  }

  async leave(room: string): Promise<void> {
    this.ended(room);
    await this.context.request("liveLeave", { room });
  }

  async send(room: string, content: Content): Promise<void> {
    await this.requestJoined("liveSend", { room, content });
  }

  /** A request that has waited for a new socket goes ahead of the rejoin, so it is repeated behind one. */
  private readonly requestJoined: Requester = async (name, fields) => {
    try {
      return await this.context.request(name, fields);
    } catch (error) {
      const { room = "" } = fields as { room?: string };
      const chat = this.rooms.get(room);
      if (chat === undefined || !isError(error, "LiveNotJoined")) throw error;
      await this.enter(room, chat.token, true);
      return this.context.request(name, fields);
    }
  };

  /** A new socket is in no live chat, even if its session was resumed. */
  rejoin(): void {
    for (const [room, { token }] of this.rooms) this.enter(room, token, true).catch(ignore);
  }

  saw({ room = "", epoch = "", messages = [], likes, audience, gifts, pinned, unpinned }: LiveBatch): void {
    const chat = this.rooms.get(room);
    // An urgent batch overtakes others.
    if (chat === undefined || Number(epoch) < Number(chat.epoch)) return;

    // Offsets start again in a new epoch.
    const isSameEpoch = chat.epoch === String(epoch);
    const known = isSameEpoch ? chat.messages : [];
    const byOffset = new Map([...known, ...messages].map((message) => [long(message.offset), message]));
    const sorted = [...byOffset.values()].sort((a, b) => long(a.offset) - long(b.offset));
    chat.messages = sorted.reduce(addOrDelete, []).slice(-MESSAGES_MAX);
    chat.epoch = String(epoch);
    chat.likes = Math.max(isSameEpoch ? chat.likes : 0, long(likes));
    chat.audience = long(audience);
    if (pinned || unpinned) chat.pinned = pinned;
    if (gifts !== undefined) this.gifts.saw(room, gifts);
    this.context.events.emit("live", room);
  }

  ended(room: string): void {
    this.gifts.forget(room);
    if (this.rooms.delete(room)) this.context.events.emit("live", room);
  }
}

function isPassing(error: unknown): boolean {
  return ["LiveUnavailable", "NoLeader", "RateLimited"].some((name) => isError(error, name));
}

/** Appends a message. A moderator's deletion also takes away the earlier ones that it names. */
function addOrDelete(earlier: LiveMessage[], message: LiveMessage): LiveMessage[] {
  const deletion = deletionOf(message);
  const isDeleted = ({ sender, guest = false, system, at }: LiveMessage): boolean =>
    deletion !== undefined &&
    !system &&
    sender === deletion.who &&
    guest === deletion.guest &&
    [0, long(at)].includes(deletion.at);
  const kept = deletion ? earlier.filter((other) => !isDeleted(other)) : earlier;
  kept.push(message);
  return kept;
}

function deletionOf({ system, content }: LiveMessage): { who: string; guest: boolean; at: number } | undefined {
  if (!system || content?.custom?.kind !== "stoa.deleted") return undefined;
  try {
    return JSON.parse(customText(content.custom) ?? "");
  } catch {
    // A back end can send any data under this kind.
    return undefined;
  }
}
