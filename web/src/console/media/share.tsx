// Handing an asset on: a link to its player page, and the code that embeds it.

import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { copy } from "../../core/copy";
import { h } from "../../core/dom";
import { t } from "../../words/console-share";
import { t as tabs } from "../../words/console-tabs";
import { Action, Form } from "../kit/controls";
import { CopyField, Handout } from "../kit/copy-field";
import { LifetimeField } from "../kit/fields";
import { time } from "../kit/format";
import { withQuery } from "../kit/pages";
import { Detail } from "../kit/parts";
import type { AssetProps } from "./asset_forms";
import type { Asset, PlaybackUrls } from "./model";

/** A signed player page. */
interface PlayerPage {
  address: string;
  /** Who can open it, and until when. */
  note: string;
}

/** For admins only. By the chosen lifetime, the audit log tells a link from a playback in the console. */
export function ShareAsset({ api, showProblem, asset }: AssetProps): JSX.Element {
  const form = useRef<HTMLFormElement>(null);
  const [page, setPage] = useState<PlayerPage>();
  const [embed, setEmbed] = useState<{ code: string; outcome: "copied" | "notCopied"; note: string }>();

  // Never by the route for reviews, whose signature would also open evidence, and the asset once it is blocked.
  const sign = async (): Promise<PlayerPage> => {
    const seconds = String(new FormData(form.current ?? undefined).get("seconds") ?? "");
    const urls = await api.get<PlaybackUrls>(withQuery(`/v1/assets/${asset.id}/play`, { seconds }));
    return { address: new URL(urls.embed, location.href).href, note: noteOf(urls, asset) };
  };
  const createLink = async (): Promise<void> => setPage(await sign());
  const copyEmbedCode = async (): Promise<void> => {
    const signed = await sign();
    const code = embedCode(signed.address);
    const outcome = (await copy(code)) ? "copied" : "notCopied";
    setEmbed({ code, outcome, note: signed.note });
  };

  return (
    <Detail title={t("share")}>
      <Form
        action={t("createLink")}
        work={createLink}
        showProblem={showProblem}
        formRef={form}
        after={<Action text={tabs("copyEmbedCode")} work={copyEmbedCode} showProblem={showProblem} />}
      >
        <LifetimeField days={[1, 7, 30, 365]} />
      </Form>
      {page && (
        <Handout key={page.address} note={page.note}>
          <CopyField label={t("playerPage")} value={page.address} isPage />
        </Handout>
      )}
      <div class="embed-code" role="status">
        {embed && (
          <p class="about">
            <strong>{t(embed.outcome)}</strong> <span>{embed.note}</span>
          </p>
        )}
        {embed && (
          <code class="command" dir="ltr">
            {embed.code}
          </code>
        )}
      </div>
    </Detail>
  );
}

/** The asset's own expiry is named apart: if that is put off, the link plays on until its signature ends. */
function noteOf(urls: PlaybackUrls, asset: Asset): string {
  if (urls.token === "") return t("assetLinkOpenNote");

  const linkEnd = Date.parse(urls.expiresAt);
  const assetEnd = Date.parse(asset.expiresAt ?? urls.expiresAt);
  const note = t("assetLinkNote", { time: time(linkEnd) });
  return assetEnd < linkEnd ? `${note} ${t("assetExpiresSooner", { time: time(assetEnd) })}` : note;
}

function embedCode(src: string): string {
  const allow = "autoplay; encrypted-media; fullscreen; picture-in-picture";
  return h("iframe", { attrs: { src, width: "640", height: "360", title: "Video", allow } }).outerHTML;
}
