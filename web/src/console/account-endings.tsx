// Disabling and erasing an account, each after a look at what that takes with it.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../core/api";
import { ProblemBox } from "../core/preact";
import type { Schemas } from "../schemas";
import { t } from "../words/console-owned";
import { FormDialog } from "./kit/form-dialog";
import { readPage, readPages, withQuery } from "./kit/pages";
import { listed } from "./kit/parts";
import { usePolled } from "./kit/tab";
import { hasRole } from "./operators/rights";
import { shownProblem } from "./problem";

/** An account's recordings are counted up to so many. */
const RECORDINGS_COUNTED_MAX = 200;
/** Its groups are looked for among so many of its conversations. */
const CONVERSATIONS_READ_MAX = 1_000;

interface Props {
  api: Api;
  user: string;
  ending: "disable" | "erase";
  /** The text of the button. */
  action: string;
  work: () => unknown;
}

/** A button that ends an account once the operator has seen the consequences. */
export function AccountEnding({ api, user, ending, action, work }: Props): JSX.Element {
  return (
    <FormDialog
      action={action}
      about={user}
      look="danger"
      work={work}
      needs={ending === "erase" ? "admin" : "moderator"}
    >
      <p>{t(`${ending}Warning`, { user })}</p>
      <Property api={api} user={user} />
      {ending === "erase" && <OwnedGroups api={api} user={user} />}
    </FormDialog>
  );
}

function Property({ api, user }: Pick<Props, "api" | "user">): JSX.Element {
  const [problem, setProblem] = useState<unknown>();
  const [lines] = usePolled(() => describeProperty(api, user), [user], setProblem, Infinity);

  return (
    <div class="stack" role="status">
      <ProblemBox problem={shownProblem(problem)} />
      {lines?.map((line) => (
        <strong key={line}>{line}</strong>
      ))}
      {Boolean(lines?.length) && <p>{t("transferFirst")}</p>}
    </div>
  );
}

/** Without another administrator, any member inherits a group, such as a pupil that of the class. */
function OwnedGroups({ api, user }: Pick<Props, "api" | "user">): JSX.Element {
  const [problem, setProblem] = useState<unknown>();
  const read = (after: string) =>
    readPage<Schemas["Conversation"]>(api, withQuery("/v1/conversations", { as: user, after }), "conversations");
  const [page] = usePolled(() => readPages(CONVERSATIONS_READ_MAX, read), [user], setProblem, Infinity);
  const owned = page?.rows.filter(({ role, community }) => role === "ROLE_OWNER" && !community) ?? [];

  return (
    <div role="status">
      <ProblemBox problem={shownProblem(problem)} />
      {owned.length > 0 && (
        <strong>{t("itsGroups", { titles: listed(owned.map(({ title, id = "" }) => title || id)) })}</strong>
      )}
    </div>
  );
}

/** A line for each kind of thing that the account owns. A moderator may list only its rooms. */
async function describeProperty(api: Api, user: string): Promise<string[]> {
  const read = (kind: string) => async (after: string) =>
    kind === "rooms" || hasRole("admin")
      ? readPage<{ title: string }>(api, withQuery(`/v1/owned-${kind}`, { as: user, after }), kind)
      : { rows: [], next: "" };
  const [rooms, streams, recordings] = await Promise.all([
    read("rooms")(""),
    read("streams")(""),
    readPages(RECORDINGS_COUNTED_MAX, read("recordings")),
  ]);

  const titlesOf = ({ rows }: typeof rooms) => ({ titles: listed(rows.map(({ title }) => title)) });
  const number = `${recordings.rows.length}${recordings.next && "+"}`;
  return [
    rooms.rows.length > 0 && t("itsRooms", titlesOf(rooms)),
    streams.rows.length > 0 && t("itsStreams", titlesOf(streams)),
    recordings.rows.length > 0 && t("itsRecordings", { number }),
  ].filter((line) => line !== false);
}
