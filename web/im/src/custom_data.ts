// The data of custom messages, which the wire has as text or as bytes in base64.
//
// A string that is base64 in its standard, padded form means bytes, unless `isText` is set. Any other string is text.
// Either way, a reader of JSON gets the very string that was sent.

import type { Custom } from "./schema/model.js";
import type { Body } from "./wire.js";

/** The data of a custom message as text. Undefined if its bytes are not UTF-8. */
export function customText(custom: Custom): string | undefined {
  if (isText(custom)) return custom.data ?? "";

  // Mini programs have no TextDecoder.
  const escaped = atob(custom.data ?? "").replace(/[%\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
  try {
    return decodeURIComponent(escaped);
  } catch {
    return undefined;
  }
}

/** The data of a custom message as bytes. */
export function customBytes(custom: Custom): Uint8Array {
  const { data = "" } = custom;
  return isText(custom) ? new TextEncoder().encode(data) : Uint8Array.from(atob(data), (byte) => byte.charCodeAt(0));
}

export function base64Of(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

/** A request in which custom data that is text is marked as such. */
export function withCustomText(body: Body): Body {
  return JSON.parse(JSON.stringify(body), (key, value) =>
    key === "content" && value?.custom && isText(value.custom)
      ? { ...value, custom: { ...value.custom, isText: true } }
      : value,
  );
}

function isText({ data = "", isText: isMarked }: Custom): boolean {
  try {
    return isMarked === true || btoa(atob(data)) !== data;
  } catch {
    return true;
  }
}
