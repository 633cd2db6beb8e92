// Files of messages: resumable uploads and fresh links, as specified in docs/chat/files.md.

import type { Host } from "../host.js";
import type { TokenSource } from "../link.js";
import type { FileInfo } from "../wire.js";
import type { Transport } from "./transport.js";
import { Uploads, type UploadOptions } from "./uploads.js";

export type { UploadOptions };

/** One user's files on the server at `origin`. */
export class Files extends Uploads {
  constructor(host: Host, origin: string, tokens: TokenSource, transport?: Transport) {
    super(host, origin, "/v1/uploads", tokens, transport);
  }

  /** Describes a file, with fresh links that are relative to the server. */
  async info(id: string, signal?: AbortSignal): Promise<FileInfo> {
    const response = await this.call({ method: "GET", path: `/v1/files/${encodeURIComponent(id)}`, headers: {}, signal });
    return JSON.parse(response.text) as FileInfo;
  }

  /** Uploads `blob`, going on after broken connections. Send the result's `content`. Rejects with an `ApiError`. */
  upload(blob: Blob, options: UploadOptions): Promise<FileInfo> {
    return this.transfer(blob, options, (id) => this.info(id, options.signal));
  }
}
