// Giving an account's rooms and streams to another account.

import type { JSX } from "preact";
import { type Api, Refusal } from "../core/api";
import { NewOwnerField } from "../home/new_owner";
import { transferRefusal } from "../home/transfer_refusal";
import type { Schemas } from "../schemas";
import { t } from "../words/transfer";
import { FormDialog } from "./kit/form-dialog";
import { withQuery } from "./kit/pages";
import { searching } from "./kit/search";
import { readTitles } from "./kit/titles";

const KINDS = ["room", "stream"] as const;

/** A room or a stream that an account owns. */
export interface Owned {
  kind: (typeof KINDS)[number];
  name: string;
  title: string;
}

interface Props {
  api: Api;
  owned: Owned[];
  about: string;
  changed(): unknown;
}

/** The rooms and streams of an account. Only an admin may list the streams. */
export async function readOwned(api: Api, user: string): Promise<Owned[]> {
  const [{ rooms }, { streams }] = await Promise.all([
    api.get<Schemas["OwnedRoomList"]>(withQuery("/v1/owned-rooms", { as: user })),
    api.get<Schemas["OwnedStreamList"]>(withQuery("/v1/owned-streams", { as: user })),
  ]);
  return [
    ...rooms.map(({ room, title }): Owned => ({ kind: "room", name: room, title })),
    ...streams.map(({ stream, title }): Owned => ({ kind: "stream", name: stream, title })),
  ];
}

/** A button that transfers those of `owned` that the operator leaves ticked. */
export function TransferButton({ api, owned, about, changed }: Props): JSX.Element {
  const find = async (words: string) => {
    const { rows } = await searching<Schemas["Account"]>(api, "accounts", "person", ({ user }) => user, words)("");
    const users = rows.map(({ user }) => user);
    const names = await readTitles(api, "person", users);
    return users.map((user) => ({ user, name: names.get(user) }));
  };
  const transfer = async (value: (name: string) => string): Promise<void> => {
    try {
      for (const { kind, name } of owned.filter(({ name }) => value(name) !== "")) {
        await api.ask("PUT", `/v1/owned-${kind}s/${name}/owner`, { to: value("to") });
      }
    } catch (error) {
      const text = transferRefusal(error);
      throw text !== undefined && error instanceof Refusal ? new Refusal(error.status, error.code, text, "") : error;
    } finally {
      // After a refusal, the list shows what is left.
      await changed();
    }
  };

  return (
    <FormDialog action={t("transfer")} about={about} work={transfer} needs="admin">
      <NewOwnerField find={find} />
      {KINDS.filter((kind) => owned.some((one) => one.kind === kind)).map((kind) => (
        <div key={kind} class="stack">
          <p>{t(kind)}</p>
          {owned
            .filter((one) => one.kind === kind)
            .map(({ name, title }) => (
              <label key={name} class="check">
                <input type="checkbox" name={name} defaultChecked />
                <bdi>{title}</bdi>
              </label>
            ))}
        </div>
      ))}
    </FormDialog>
  );
}
