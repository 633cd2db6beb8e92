// The settings of playback: quality, captions, sharpening and protocol.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ownBase } from "../../core/base";
import { language } from "../../core/words";
import { t as common } from "../../words/common";
import { t } from "../../words/watch-dialogs";
import { fileUrl, type Quality, WAYS, type Way } from "../place";
import type { Playback } from "../playback";
import { readQualities } from "../playlists";
import { Dialog, Field, Switch } from "./dialog";

const WAY_NAMES: Record<Way, string> = { whep: "WebRTC", flv: "FLV", hls: "HLS" };

export function Settings({ playback, close }: { playback: Playback; close: () => void }): JSX.Element {
  const { player, past } = playback;
  const { state } = player;
  const [hasSharpened, setHasSharpened] = useState(false);
  const cannotSharpen = hasSharpened && !playback.isSharpened;

  const sharpen = (isOn: boolean): void => {
    setHasSharpened(isOn);
    playback.setSharpened(isOn);
  };
  const chooseWay = (value: string): void => player.choose(WAYS.find((way) => way === value));
  const automatic =
    state.kind === "playing" && player.chosen === undefined
      ? t("autoBy", { protocol: WAY_NAMES[state.way] })
      : t("auto");

  return (
    <Dialog title={t("settings")} class="watch-settings" close={close}>
      <Qualities playback={playback} />
      <Switch
        label={t("captions")}
        note={t("captionsNote")}
        isOn={playback.hasCaptions}
        set={(isOn) => playback.setCaptions(isOn)}
      />
      <Switch
        label={t("sharpen")}
        note={cannotSharpen ? t("cannotSharpen") : t("sharpenNote")}
        isOn={playback.isSharpened}
        set={sharpen}
      />
      <Field label={t("playBy")}>
        <select
          name="way"
          disabled={past.isOpen || player.quality !== "source"}
          value={player.chosen ?? ""}
          onChange={({ currentTarget }) => chooseWay(currentTarget.value)}
        >
          <option value="">{automatic}</option>
          {WAYS.map((way) => (
            <option key={way} value={way}>
              {WAY_NAMES[way]}
            </option>
          ))}
        </select>
      </Field>
      <p class="note watch-keys">{t("keys")}</p>
      {language() !== "en" && <p class="note">{common("modelTranslation")}</p>}
    </Dialog>
  );
}

function Qualities({ playback: { player, past, place } }: { playback: Playback }): JSX.Element {
  const [offer, setOffer] = useState<ReturnType<typeof readQualities>>();

  // Only now, because the server counts whoever reads a playlist as a viewer by HLS.
  useEffect(() => {
    const read = fetch(fileUrl(ownBase(), place, "all.m3u8")).then((answer) => answer.text());
    read.catch(() => "").then((playlist) => setOffer(readQualities(playlist)));
  }, [place]);

  const { source, renditions = [] } = offer ?? {};
  const offered: Quality[] = renditions.length === 0 ? ["source"] : ["source", ...renditions, "auto"];
  const qualities = [...new Set([...offered, player.quality])];
  const nameOf = (quality: Quality): string => {
    if (quality === "source") return source === undefined ? t("original") : t("originalAt", { height: String(source) });
    return quality === "auto" ? t("adaptive") : `${quality}p`;
  };
  const choose = (value: string): void =>
    player.chooseQuality(qualities.find((quality) => String(quality) === value) ?? "source");

  return (
    <Field label={t("quality")}>
      <select
        name="quality"
        disabled={past.isOpen}
        aria-busy={offer === undefined}
        value={String(player.quality)}
        onChange={({ currentTarget }) => choose(currentTarget.value)}
      >
        {qualities.map((quality) => (
          <option key={quality} value={String(quality)}>
            {nameOf(quality)}
          </option>
        ))}
      </select>
    </Field>
  );
}
