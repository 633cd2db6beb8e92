// A field that finds people by name as one types. While it is empty it offers the user's contacts.

import type { Client } from "@stoa/im";
import { Directory } from "@stoa/im/directory";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { isComposing } from "../../core/keys";
import { locale } from "../../core/words";
import { t } from "../../words/contacts";
import { failureText } from "../failure";
import { findFellows } from "../fellows";
import { fullTitle } from "../format";
import { Button, Note, useClient } from "../kit";

/** The search begins when the user has not typed for so long. */
const PAUSE_MS = 250;
/** Contacts that are offered before anything is typed. */
const OFFERED_MAX = 50;

interface Props {
  client: Client;
  /** Draws the control of one person. `groups` names those shared with the user, which tell namesakes apart. */
  row: (user: string, groups: string) => JSX.Element;
  /** Enter in the field chooses the first person found. */
  choose: (user: string) => void;
  /** Who is listed whatever is typed. */
  chosen?: string[];
  /** Whether nobody is listed before something is typed. */
  isQuiet?: boolean;
}

interface Found {
  words: string;
  users: string[];
  /** The conversations of the groups in which each was found. */
  fellows?: Map<string, string[]>;
  next: string;
  failure: string;
}

export function PeopleSearch({ client, row, choose, chosen = [], isQuiet = false }: Props): JSX.Element {
  useClient(client, "people");
  const [words, setWords] = useState("");
  const [after, setAfter] = useState("");
  const found = useFound(client, words, after);

  const isCurrent = words !== "" && found.words === words;
  const offered = isQuiet ? [] : contactsOf(client);
  const users = [...new Set([...(words === "" ? offered : found.users), ...chosen])];
  const isEmpty = isCurrent && found.users.length === 0;
  const hint = words === "" && users.length === 0 && !isQuiet ? t("findHint") : "";
  const groupsOf = (user: string): string =>
    (found.fellows?.get(user) ?? []).map((id) => fullTitle(client, client.conversation(id))).join(", ");

  const onInput = (event: Event): void => {
    setWords((event.currentTarget as HTMLInputElement).value.trim());
    setAfter("");
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== "Enter" || isComposing(event)) return;
    event.preventDefault();
    const [first] = found.users;
    if (isCurrent && first !== undefined) choose(first);
  };

  return (
    <>
      <input
        type="search"
        aria-label={t("findPeople")}
        placeholder={t("findPeople")}
        dir="auto"
        autocomplete="off"
        onInput={onInput}
        onKeyDown={onKeyDown}
      />
      <ul
        class="found-people"
        aria-label={t("peopleFound")}
        aria-busy={words !== "" && !isCurrent}
        hidden={users.length === 0}
      >
        {users.map((user) => (
          <li key={user}>{row(user, groupsOf(user))}</li>
        ))}
      </ul>
      <Note text={(isCurrent && found.failure) || (isEmpty ? t("nobodyFound") : hint)} />
      {isCurrent && found.next !== "" && <Button text={t("searchOn")} press={() => setAfter(found.next)} />}
    </>
  );
}

/** What the server has found for the latest words. A new `after` adds the following page. */
function useFound(client: Client, words: string, after: string): Found {
  const [found, setFound] = useState<Found>({ words: "", users: [], next: "", failure: "" });

  useEffect(() => {
    let isWanted = true;
    const search = async (): Promise<Found> => {
      const [{ people, next }, fellows] = await Promise.all([
        new Directory(client.rest).find(words, after),
        after === "" ? findFellows(client, words) : found.fellows,
      ]);
      for (const profile of people) client.profiles.saw(profile);
      const users = [...people.map(({ user }) => user), ...(fellows?.keys() ?? [])];
      return {
        words,
        users: [...(after === "" ? [] : found.users), ...users].filter((user) => user !== client.user),
        fellows,
        next,
        failure: "",
      };
    };
    const failed = (error: unknown): Found => ({ words, users: [], next: "", failure: failureText(error) });
    const begin = (): void =>
      void search()
        .catch(failed)
        .then((result) => isWanted && setFound(result));

    const timer = words === "" ? undefined : setTimeout(begin, PAUSE_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [words, after]);
  return found;
}

/** Friends by name, then those with whom the user has written lately. */
function contactsOf(client: Client): string[] {
  const friends = [...client.roster.friends.keys()].sort((a, b) =>
    client.name(a).localeCompare(client.name(b), locale()),
  );
  const peers = client.list().flatMap(({ peer }) => peer ?? []);
  return [...new Set([...friends, ...peers])].slice(0, OFFERED_MAX);
}
