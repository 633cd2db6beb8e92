// The field for the account that gets a room or a stream. The console has it too.

import type { JSX } from "preact";
import { useEffect, useId, useState } from "preact/hooks";
import type { Schemas } from "../schemas";
import { t } from "../words/transfer";

/** The pause in typing after which people are looked up. */
const SEARCH_AFTER_MS = 250;

type FoundPerson = Schemas["FoundPerson"];

/** Its name is `to`. It suggests user names, because colleagues know each other only by name. */
export function NewOwnerField({ find }: { find(words: string): Promise<FoundPerson[]> }): JSX.Element {
  const list = useId();
  const [words, setWords] = useState("");
  const [found, setFound] = useState<FoundPerson[]>([]);
  useEffect(() => {
    if (words === "") return undefined;
    let isCurrent = true;
    const show = (people: FoundPerson[]) => isCurrent && setFound(people);
    // Without suggestions, a user name can still be typed.
    const timer = setTimeout(() => find(words).then(show, () => {}), SEARCH_AFTER_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [words]);

  return (
    <label class="field">
      <span class="label">{t("newOwner")}</span>
      <input
        name="to"
        list={list}
        required
        dir="auto"
        placeholder={t("newOwnerHint")}
        autocapitalize="none"
        autocomplete="off"
        spellcheck={false}
        onInput={({ currentTarget }) => setWords(currentTarget.value.trim())}
      />
      <datalist id={list}>
        {found.map(({ user, name }) => (
          <option key={user} value={user} label={name} />
        ))}
      </datalist>
    </label>
  );
}
