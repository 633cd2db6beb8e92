// The export and the erasure of the user's data, as specified in docs/chat/personal-data.md.

import { ApiError } from "./account.js";
import type { Rest } from "./rest.js";
import { type Long, long } from "./wire.js";

const RATE_LIMITED = 1012;

/** The user's newest export. Times are in milliseconds since 1970. */
export type DataExport =
  | { state: "preparing"; requestedAt: number }
  | { state: "failed"; requestedAt: number; error: string }
  /** `url` is that of the ZIP file. It needs no token, and works until `expiresAt`. */
  | { state: "ready"; requestedAt: number; url: string; bytes: number; expiresAt: number };

interface WireExport {
  state?: string;
  requestedAt?: Long;
  url?: string;
  bytes?: Long;
  expiresAt?: Long;
  error?: string;
}

/** All that the server at `origin` has of one user. Its methods reject with an `ApiError`. */
export class PersonalData {
  private readonly path: string;

  constructor(
    private readonly rest: Rest,
    private readonly origin: string,
    user: string,
  ) {
    this.path = `/accounts/${encodeURIComponent(user)}`;
  }

  /** Starts an export. A user gets one a day, so within that time this resolves with the last one. */
  async startExport(): Promise<DataExport> {
    try {
      return this.read(await this.rest.ask<WireExport>("POST", `${this.path}/export`));
    } catch (error) {
      const last = error instanceof ApiError && error.code === RATE_LIMITED ? await this.export() : undefined;
      if (last?.state !== "ready") throw error;
      return last;
    }
  }

  /** The newest export, until its time is over. Ask every few seconds while it is `preparing`. */
  export(): Promise<DataExport | undefined> {
    const none = (error: unknown): Promise<never> | undefined =>
      hasStatus(error, 404) ? undefined : Promise.reject(error);
    return this.rest.ask<WireExport>("GET", `${this.path}/export`).then((wire) => this.read(wire), none);
  }

  /**
   * Deletes the account, and erases its messages and files for everybody. That cannot be undone. The connection then
   * ends, and `client.erase()` clears the device.
   */
  async eraseAccount(): Promise<void> {
    await this.rest.ask("DELETE", `${this.path}?erase=true`);
  }

  private read({ state, requestedAt: at, url = "", bytes, expiresAt, error = "" }: WireExport): DataExport {
    const requestedAt = long(at);
    if (state === "failed") return { state, requestedAt, error };
    if (state !== "ready") return { state: "preparing", requestedAt };

    // Under a proxy's path, a link may or may not begin with that path.
    const link = this.origin + url.slice(Math.max(0, url.indexOf("/v1/files/")));
    return { state, requestedAt, url: link, bytes: long(bytes), expiresAt: long(expiresAt) };
  }
}

function hasStatus(error: unknown, status: number): boolean {
  return error instanceof ApiError && error.status === status;
}
