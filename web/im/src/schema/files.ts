// @generated from files.proto by `npm run generate`. Do not edit.

import type { Content } from "./model.js";
import type { Long } from "../wire.js";

/** A file, or an upload that is not complete. `GET /v1/files/{id}`. */
export interface FileInfo {
  /** 32 hexadecimal digits. Until a message has the file, any account that knows them may fetch it. */
  id: string;
  /** The upload's `filename`. */
  name?: string;
  /** The stored size. Until the upload is complete, what it reserves of the quota. */
  bytes?: Long;
  /** The upload is complete. The next four fields are empty until then. */
  complete?: boolean;
  /** The media type, as the content shows it. */
  mime?: string;
  /** SHA-256 of the stored bytes, in hexadecimal. */
  sha256?: string;
  /** A fresh link. */
  url?: string;
  /** An image, voice, video or file message for it, with fresh links, size, duration and blurhash. */
  content?: Content;
  createdAt?: Long;
  /**
   * The remaining fields are for its owner and back ends only.
   * Who uploaded it; empty: a back end.
   */
  owner?: string;
  /** When it is deleted; 0 while a message holds it. */
  expiresAt?: Long;
  /** Messages that hold it. */
  references?: number;
  /** The nodes that have it; empty if it is in S3. */
  nodes?: number[];
  /** For every caller: no node has its bytes, and its links answer 410. */
  lost?: boolean;
}
/** Files, the newest first. `GET /v1/files?user=&after=&limit=`; a user gets their own. */
export interface FileList {
  files?: FileInfo[];
  /** Pass as `after` for the next page; empty on the last page. */
  next?: string;
}
