// What people type or paste to join a meeting. Pure.

/** Ten letters without i, l and o. */
const CODE = /^([a-hjkmnp-z]{3})([a-hjkmnp-z]{4})([a-hjkmnp-z]{3})$/;

/** A code as it is written, from one in any case and with any marks between its letters. */
export function tidyCode(typed: string): string | undefined {
  const letters = typed
    .normalize("NFKC")
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, "");
  return CODE.exec(letters)?.slice(1).join("-");
}

/** Where a code, a short link or an invite link of the node at `base` leads. It never leads to another host. */
export function addressOf(typed: string, base: string): string | undefined {
  const text = typed.trim();
  const code = tidyCode(/(?:^|\/)m\/([^/?#]+)/i.exec(text)?.[1]?.replaceAll("%20", "") ?? text);
  if (code !== undefined) return `${base}/m/${code}`;
  return text.startsWith(`${base}/?room=`) ? text : undefined;
}
