// A text whose web links can be clicked.

import type { JSX } from "preact";
import { splitLinks } from "../chat/links";

/** The links tell no other site the page's address, which has the stream's signature. */
export function LinkedText({ text }: { text: string }): JSX.Element {
  const pieces = splitLinks(text).map(({ text, href }) =>
    href === undefined ? (
      text
    ) : (
      <a key={href} href={href} dir="ltr" target="_blank" rel="noopener noreferrer nofollow">
        {text}
      </a>
    ),
  );
  return <>{pieces}</>;
}
