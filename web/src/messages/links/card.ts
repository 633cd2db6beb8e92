// The card that stands in a message for a link to a meeting, stream or recording of this server.

import type { Client } from "@stoa/im";
import { ownBase, PREFIX } from "../../core/base";
import { h, setText, show } from "../../core/dom";
import { icon } from "../../core/icons";
import { addStyle } from "../../core/style";
import { tokenClaims } from "../../core/token";
import { isOwnedRoom } from "../../join/owned_room";
import { t as messages } from "../../words/messages";
import { t } from "../../words/messages-later";
import css from "./card.css" with { type: "text" };
import { type Lookup, ownLink } from "./own_link";
import { type Preview, Previews } from "./previews";

const ICONS = { meeting: "camera", stream: "live", recording: "play" } as const;
const ANSWER_MS = 10_000;
/** A knock that gives up at once tries an invite link, and no host sees it. */
const IDLE_KNOCK = { device: "0".repeat(32), cancel: true };

/** Each login has its own, because some titles are for accounts only. */
const previewsOf = new WeakMap<Client, Previews>();

/** Undefined for any other link. A card that says its link is dead still opens it: the reader's clock may be wrong. */
export function linkCard(client: Client, address: string): HTMLElement | undefined {
  const url = new URL(address);
  const link = ownLink(url, ownBase());
  if (link === undefined) return undefined;

  addStyle(css);
  const { kind, lookup, room } = link;
  // The card hides the address, and this option would open the reader's camera without the lobby.
  if (url.searchParams.has("join")) url.searchParams.delete("join");
  const heading = h("strong", { attrs: { dir: "auto" } });
  const note = h("span", { class: "note" });
  const action = h("span", { class: "primary small", text: kind === "meeting" ? messages("join") : t("watch") });
  const attrs = { href: url.href, target: "_blank", rel: "noopener noreferrer", dir: document.dir || "ltr" };
  const card = h("a", { class: "link-card surface", attrs }, icon(ICONS[kind]), heading, note, action);

  const own = room === undefined ? {} : invitePreview(url, room);
  const render = (preview: Preview): void => {
    const title = preview.title ?? own.title;
    const isDead = preview.isDead === true || own.isDead === true;
    setText(heading, isDead ? t("deadLink") : title || t(kind));
    setText(note, isDead ? t("deadLinkAdvice") : title ? t(kind) : url.host + url.pathname);
    show(action, !isDead);
    card.title = title ?? "";
    card.classList.toggle("dead", isDead);
  };
  if (lookup === undefined || own.isDead) {
    render({});
    return card;
  }

  const previews = previewsOf.get(client) ?? new Previews((one) => send(client, one), Date.now);
  previewsOf.set(client, previews);
  render(previews.known(lookup));
  new IntersectionObserver((changes) => {
    if (changes.at(-1)?.isIntersecting) void previews.load(lookup).then(render);
  }).observe(card);
  return card;
}

function invitePreview({ hash }: URL, room: string): Preview {
  const { roomTitle, exp } = tokenClaims(new URLSearchParams(hash.slice(1)).get("token") ?? "");
  const name = isOwnedRoom(room) ? undefined : room;
  return {
    title: typeof roomTitle === "string" ? roomTitle : name,
    isDead: typeof exp === "number" && exp * 1_000 < Date.now(),
  };
}

async function send(client: Client, { path, code, token }: Lookup): Promise<Response> {
  const body = JSON.stringify(token === undefined ? { code, preview: true } : IDLE_KNOCK);
  const headers = { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) };
  const post = (code ?? token) === undefined ? {} : { method: "POST", headers, body };
  const response = await fetch(PREFIX + path, { ...post, signal: AbortSignal.timeout(ANSWER_MS) });
  const isForAccounts = response.status === 403 && path === "/v1/recording-links/open";
  if (!isForAccounts) return response;

  return client.rest.ask("POST", "/recording-links/open/verified", { code, preview: true }).then(
    (opened) => new Response(JSON.stringify(opened)),
    () => response,
  );
}
