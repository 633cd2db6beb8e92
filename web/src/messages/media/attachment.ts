// The file of a message, and links to it that are renewed when they stop working. Pure.

import type { Content, Files, WireMedia } from "@stoa/im";
import { fileLink, PREFIX } from "../../core/base";
import { isOwn } from "./own_file";
import { t } from "../../words/messages";

const KINDS = ["image", "video", "voice", "file"] as const;
const NAMES = { image: "photo", video: "video", voice: "voiceMessage", file: "file" } as const;

type Kind = (typeof KINDS)[number];

/** The file itself, or a thumbnail of up to 320 or 1 280 pixels. */
export type Variant = "original" | "small" | "large";

/** An image, video, voice message or document. */
export class Attachment {
  /** The file of `content`, if it has one. */
  static of(content: Content, files: Pick<Files, "info">, origin: string): Attachment | undefined {
    const kind = KINDS.find((kind) => content[kind] !== undefined);
    return kind && new Attachment(kind, content[kind] ?? {}, files, origin);
  }

  private constructor(
    readonly kind: Kind,
    public media: WireMedia,
    private readonly files: Pick<Files, "info">,
    private readonly origin: string,
  ) {}

  get name(): string {
    return (this.kind !== "voice" && this.media.file?.name) || t(NAMES[this.kind]);
  }

  get mime(): string {
    return this.media.file?.mime ?? "";
  }

  get bytes(): number {
    return Number(this.media.file?.bytes ?? 0);
  }

  /** A link that the page may load, if there is one. */
  link(variant: Variant): string | undefined {
    const url = { original: this.media.file?.url, small: this.media.thumbnail, large: this.media.largeThumbnail }[variant];
    return url !== undefined && isOwn(url, this.origin) ? fileLink(PREFIX, url) : undefined;
  }

  /** Fetches new links; false if there are none. */
  async renew(): Promise<boolean> {
    const id = this.media.file?.id;
    const info = id ? await this.files.info(id).catch(() => undefined) : undefined;
    // A file that was sent as a document may be described as another kind.
    const fresh: WireMedia | undefined = KINDS.map((kind) => info?.content?.[kind]).find((media) => media !== undefined);
    if (fresh === undefined) return false;
    const { file, thumbnail, largeThumbnail } = fresh;
    this.media = { ...this.media, file: { ...this.media.file, url: file?.url }, thumbnail, largeThumbnail };
    return true;
  }
}
