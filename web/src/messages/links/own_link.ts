// Recognises the links to this server's meetings, streams and recordings. Pure.

import { tokenClaims } from "../../core/token";
import { tidyCode } from "../../home/code";

export type LinkKind = "meeting" | "stream" | "recording";

/** A request that tells of a link: a POST of `code`, a knock with the `token` of an invite link, or else a GET. */
export interface Lookup {
  path: string;
  code?: string;
  token?: string;
}

/** A link without a `lookup` cannot be tried, or only by using up a viewer's ticket. */
export interface OwnLink {
  kind: LinkKind;
  lookup?: Lookup;
  /** The room of an invite link. */
  room?: string;
}

const SHORT_LINKS: Record<string, { kind: LinkKind; path: string }> = {
  m: { kind: "meeting", path: "/v1/short-links/open" },
  s: { kind: "stream", path: "/v1/stream-links/open" },
  r: { kind: "recording", path: "/v1/recording-links/open" },
};

/** `base` is the server's URL without a final slash. */
export function ownLink(url: URL, base: string): OwnLink | undefined {
  if (!url.href.startsWith(`${base}/`)) return undefined;
  const path = (url.origin + url.pathname).slice(base.length);
  const room = url.searchParams.get("room");
  if (path === "/" && room) {
    const token = new URLSearchParams(url.hash.slice(1)).get("token") ?? "";
    const lookup = { path: `/v1/rooms/${encodeURIComponent(room)}/knock`, token };
    return { kind: "meeting", room, ...(tokenClaims(token).inviteLink !== undefined && { lookup }) };
  }

  const [, folder = "", name = ""] = /^\/(m|s|r|watch)\/([^/]+)\/?$/.exec(path) ?? [];
  if (folder === "watch") {
    if (url.searchParams.has("ticket")) return { kind: "stream" };
    const signature = new URLSearchParams([...url.searchParams].filter(([key]) => key.startsWith("tx")));
    return { kind: "stream", lookup: { path: `/v1/streams/${name}/details?${signature}` } };
  }

  const short = SHORT_LINKS[folder];
  const code = tidyCode(name);
  return short && code ? { kind: short.kind, lookup: { path: short.path, code } } : undefined;
}
