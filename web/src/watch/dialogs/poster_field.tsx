// The part of the host's form that chooses a poster.

import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Icon } from "../../core/preact";
import { t } from "../../words/watch-dialogs";

/** The long side of what is uploaded. At this size a JPEG stays below the server's 2 MiB. */
const SIDE_PIXELS_MAX = 1_920;
const BYTES_MAX = 2 << 20;
/** Tried in turn, since a picture of noise is large at the first. */
const JPEG_QUALITIES = [0.88, 0.6, 0.3];

/** What the host has chosen: a new picture, none, or the present one. */
export type PosterChoice = Blob | "none" | "present";

interface Props {
  /** Undefined: the stream has no poster. */
  presentUrl: string | undefined;
  choice: PosterChoice;
  choose: (choice: PosterChoice) => void;
}

export function PosterField({ presentUrl, choice, choose }: Props): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const [problem, setProblem] = useState("");
  const chosenUrl = useMemo(() => (choice instanceof Blob ? URL.createObjectURL(choice) : undefined), [choice]);
  useEffect(() => () => URL.revokeObjectURL(chosenUrl ?? ""), [chosenUrl]);
  const url = choice === "present" ? presentUrl : chosenUrl;

  const read = async (field: HTMLInputElement): Promise<void> => {
    const file = field.files?.[0];
    // The same file can then be chosen again.
    field.value = "";
    if (file === undefined) return;

    const picture = await toJpeg(file).catch(() => undefined);
    setProblem(picture === undefined ? t("noPicture", { name: file.name }) : "");
    if (picture !== undefined) choose(picture);
  };
  const remove = (): void => {
    choose("none");
    button.current?.focus();
  };

  return (
    <fieldset class="watch-poster">
      <legend class="label">{t("poster")}</legend>
      {url !== undefined && <img src={url} alt={t("poster")} />}
      <button ref={button} type="button" class="quiet" onClick={() => input.current?.click()}>
        {t("choosePoster")}
      </button>
      {url !== undefined && (
        <button type="button" class="plain" aria-label={t("removePoster")} title={t("removePoster")} onClick={remove}>
          <Icon name="trash" />
        </button>
      )}
      <input
        ref={input}
        type="file"
        accept="image/*"
        hidden
        onChange={({ currentTarget }) => void read(currentTarget)}
      />
      <p class="note">{t("posterNote", { pixels: SIDE_PIXELS_MAX })}</p>
      {problem !== "" && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
    </fieldset>
  );
}

/** Any picture that the browser reads, upright and small enough. What is transparent becomes white. */
async function toJpeg(file: File): Promise<Blob | undefined> {
  const bitmap = await createImageBitmap(file);
  const scale = Math.min(1, SIDE_PIXELS_MAX / Math.max(bitmap.width, bitmap.height));
  const canvas = document.createElement("canvas");
  canvas.width = Math.ceil(bitmap.width * scale);
  canvas.height = Math.ceil(bitmap.height * scale);

  const context = canvas.getContext("2d");
  if (context === null) return undefined;
  context.fillStyle = "#fff";
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = "high";
  context.drawImage(bitmap, 0, 0, canvas.width, canvas.height);
  bitmap.close();

  for (const quality of JPEG_QUALITIES) {
    const jpeg = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, "image/jpeg", quality));
    if (jpeg !== null && jpeg.size <= BYTES_MAX) return jpeg;
  }
  return undefined;
}
