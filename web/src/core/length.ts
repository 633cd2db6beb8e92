// Limits of text fields, counted as the server counts. `maxlength` would cut a pasted text without a word.

import { t } from "../words/length";

type TextField = Pick<HTMLInputElement, "value" | "type" | "setCustomValidity">;
type OnInput = (event: { currentTarget: EventTarget | null }) => void;

/** Whether the text has at most `bytesMax` of UTF-8. If not, the field's form says so in place of being sent. */
export function checkBytes(field: TextField, bytesMax: number): boolean {
  const fits = new TextEncoder().encode(sentText(field)).length <= bytesMax;
  field.setCustomValidity(fits ? "" : t("bytes", { count: bytesMax }));
  return fits;
}

/** `checkBytes` as a listener for `input`. */
export function limitBytes(bytesMax: number): OnInput {
  return ({ currentTarget }) => void checkBytes(currentTarget as HTMLInputElement, bytesMax);
}

/** The same for the few texts whose code points the server counts. */
export function limitCharacters(charactersMax: number): OnInput {
  return ({ currentTarget }) => {
    const field = currentTarget as HTMLInputElement;
    const fits = [...sentText(field)].length <= charactersMax;
    field.setCustomValidity(fits ? "" : t("characters", { count: charactersMax }));
  };
}

function sentText({ type, value }: TextField): string {
  return type === "password" ? value : value.trim();
}
