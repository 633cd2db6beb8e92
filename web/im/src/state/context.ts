// What the parts of the model share.

import type { Events } from "../events.js";
import type { Host } from "../host.js";
import type { Archive } from "../store/archive.js";
import type { OutboxOrder } from "../store/outbox_rows.js";
import type { Storage } from "../store/storage.js";
import type { Requester } from "../wire.js";

export interface Context {
  user: string;
  host: Host;
  /** The server's time, by which messages expire and mutes end. */
  serverNow(): number;
  events: Events;
  storage: Storage;
  archive: Archive;
  order: OutboxOrder;
  request: Requester;
  /** For what the user does not wait for. */
  requestInBackground: Requester;
}

/** For a failure that needs no attention: the next sync or push asks again. */
export function ignore(): void {}
