// The gifts above the chat, and the button that leads to the back end's page for buying one.

import type { Gift } from "@stoa/im";
import type { JSX } from "preact";
import { locale } from "../../core/words";
import { t } from "../../words/watch-chat";
import type { Chat } from "./chat";
import { type GiftBoard, giftLink } from "./gift_board";
import { plainName } from "./lines";

/** They have a place of their own, outside the log, so that no message can look like one. */
export function Gifts({ board: { newest, ranking } }: { board: GiftBoard }): JSX.Element {
  const count = Number(ranking.count ?? 0);

  return (
    <div class="talk-gifts" hidden={count === 0 && newest.length === 0}>
      <details>
        <summary>
          <GiftIcon />
          {t("giftCount", { count })}
        </summary>
        <ol aria-label={t("giftRanking")}>
          {ranking.ranks?.map((rank) => (
            <li key={`${rank.guest} ${rank.sender}`}>
              <bdi>{giverName(rank)}</bdi>
              <span>{Number(rank.value ?? 0).toLocaleString(locale())}</span>
            </li>
          ))}
        </ol>
      </details>
      <div role="log" aria-label={t("gifts")}>
        {newest.map((gift) => (
          <p key={gift.id}>
            <strong>{t("gave", { name: giverName(gift), kind: gift.kind ?? "", count: gift.count ?? 1 })}</strong>{" "}
            <bdi>{gift.text}</bdi>
          </p>
        ))}
      </div>
    </div>
  );
}

/** Stoa holds no money, so without the back end's page there is no button. */
export function GiftButton({ chat, giftUrl }: { chat: Chat; giftUrl: string }): JSX.Element | null {
  const link = chat.presence === "joined" ? giftLink(giftUrl, chat.buyer) : undefined;
  if (link === undefined) return null;

  return (
    <a
      class="quiet"
      href={link.href}
      title={t("giveGiftAt", { site: link.host })}
      target="_blank"
      rel="noopener noreferrer"
    >
      <GiftIcon />
      {t("giveGift")}
    </a>
  );
}

/** A guest who gave no name, or who is muted, has none. */
function giverName({ name, sender = "", guest }: Pick<Gift, "name" | "sender" | "guest">): string {
  return plainName(name ?? (guest ? t("somebody") : sender));
}

function GiftIcon(): JSX.Element {
  return (
    <svg viewBox="0 0 24 24" class="icon" aria-hidden="true">
      <path d="M4 8h16v4H4zM5.5 12v8h13v-8M12 8v12M12 8C9 8 7 7 7.5 5S12 4 12 8zM12 8c3 0 5-1 4.5-3S12 4 12 8z" />
    </svg>
  );
}
