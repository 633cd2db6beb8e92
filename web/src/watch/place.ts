// Stream name and playback URLs, from the page's URL. Pure.

/** How a stream comes: by WebRTC, as one endless FLV file, or in HLS pieces. The quickest first. */
export const WAYS = ["whep", "flv", "hls"] as const;
export type Way = (typeof WAYS)[number];

/** The stream as it is sent, what suits the connection, or the rendition with this many pixels on its short side. */
export type Quality = "source" | "auto" | number;

/** A stream, with what lets one watch it. */
export interface Place {
  stream: string;
  /** The signature in the page's own address, with the `ticket` for a back end; empty: there is none. */
  signature: string;
  /** The way that the address asks for. */
  way: Way | undefined;
  /** The short link that has given the signature, if one has. */
  shortLink?: string;
}

/** What signs an address. One of the field's guides writes the second, and addresses are made by it. */
const SIGNED_BY = ["txSecret", "txSerect", "txTime", "txSince", "txSinceSecret", "ticket"];

/** Reads the page's address, such as `/watch/show?txSecret=..&txTime=..&way=hls`. */
export function parsePlace(path: string, search: string): Place {
  const query = new URLSearchParams(search);
  const signature = new URLSearchParams(SIGNED_BY.flatMap((name) => query.getAll(name).map((value) => [name, value])));
  const way = WAYS.find((way) => way === query.get("way"));
  return { stream: decode(path.split("/").at(-1) ?? ""), signature: signature.toString(), way };
}

/** Where the stream is played in a way. */
export function streamUrl(origin: string, place: Place, way: Way): string {
  const name = encodeURIComponent(place.stream);
  const path = { whep: `/whep/live/${name}`, flv: `/live/${name}.flv`, hls: `/live/${name}.m3u8` }[way];
  return signed(origin + path, place.signature);
}

/** A file in the stream's HLS folder, such as `all.m3u8`. */
export function fileUrl(origin: string, place: Place, file: string): string {
  return signed(`${origin}/live/${encodeURIComponent(place.stream)}/${file}`, place.signature);
}

/** The playlist of what was recorded of the stream since a Unix time in seconds. */
export function recordedUrl(origin: string, place: Place, since: number): string {
  return signed(`${origin}/live/${encodeURIComponent(place.stream)}/recorded/index.m3u8?start=${since}`, place.signature);
}

/** `url` with the signature, unless it has one. */
export function signed(url: string, signature: string): string {
  if (signature === "" || /[?&]txSe(cret|rect)=/.test(url)) return url;
  return withParameter(url, signature);
}

/** `url` with more at the end of its query. */
export function withParameter(url: string, parameter: string): string {
  return `${url}${url.includes("?") ? "&" : "?"}${parameter}`;
}

/** The page to watch a stream, from the address of its FLV file. */
export function watchLink(origin: string, stream: string, flv: string): string {
  const { search } = new URL(flv, origin);
  return `${origin}/watch/${encodeURIComponent(stream)}${search}`;
}

/** The page's link for others. */
export function sharedLink(origin: string, place: Place): string {
  return place.shortLink ?? sharedUrl(`${origin}/watch`, place);
}

/** The HTML that puts the stream into another page. */
export function embedCode(origin: string, place: Place, title: string): string {
  const quoted = (text: string): string => `"${text.replaceAll("&", "&amp;").replaceAll('"', "&quot;")}"`;
  const source = quoted(sharedUrl(`${origin}/embed/live`, place));
  return `<iframe src=${source} title=${quoted(title)} width="640" height="360" allow="autoplay; fullscreen; picture-in-picture"></iframe>`;
}

/** It has the signature, but no `ticket`: that is one viewer's own. */
function sharedUrl(folder: string, place: Place): string {
  const query = new URLSearchParams(place.signature);
  query.delete("ticket");
  return signed(`${folder}/${encodeURIComponent(place.stream)}`, query.toString());
}

/** The protocols to try in order: only the user's choice, or else the last that worked and then the fastest. */
export function waysToTry(possible: readonly Way[], chosen: Way | undefined, worked: Way | undefined): Way[] {
  if (chosen !== undefined) return [chosen];
  return worked === undefined ? [...possible] : [worked, ...possible.filter((way) => way !== worked)];
}

/** One way of playing, and its URL. */
export interface Attempt {
  way: Way;
  url: string;
}

/**
 * The attempts at playing, in order. Video with B-frames, or in HEVC, costs the server a transcoder over WebRTC, so
 * unless the user chose that protocol, the server is asked to transcode only when nothing else plays.
 */
export function attempts(origin: string, place: Place, chosen: Way | undefined, worked: Way | undefined): Attempt[] {
  const attempt = (way: Way) => ({ way, url: streamUrl(origin, place, way) });
  if (chosen !== undefined) return [attempt(chosen)];

  const transcoded = attempt("whep");
  const untranscoded = { ...transcoded, url: withParameter(transcoded.url, "transcode=false") };
  const ways = waysToTry(WAYS, undefined, worked);
  return [...ways.map((way) => (way === "whep" ? untranscoded : attempt(way))), transcoded];
}

/** The attempt at a quality other than the source's. Renditions exist only in HLS. */
export function attemptAt(origin: string, place: Place, quality: Exclude<Quality, "source">): Attempt {
  return { way: "hls", url: fileUrl(origin, place, quality === "auto" ? "all.m3u8" : `${quality}/index.m3u8`) };
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
