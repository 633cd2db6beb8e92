// The account's password, its devices, and its deletion.

import type { Client } from "@stoa/im";
import { PersonalData } from "@stoa/im/personal_data";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { limitBytes } from "../../core/length";
import { locale } from "../../core/words";
import type { Schemas } from "../../schemas";
import { t } from "../../words/account";
import { Button, Field, Foreign, Note, openSheet, Submit, useWork } from "../kit";
import { PASSWORD_BYTES_MAX } from "../limits";
import { useIsManaged } from "./managed";

const PLATFORMS: Record<string, string> = {
  PLATFORM_IOS: "iOS",
  PLATFORM_ANDROID: "Android",
  PLATFORM_WINDOWS: "Windows",
  PLATFORM_MAC: "macOS",
  PLATFORM_LINUX: "Linux",
};

/** A login, as the server lists it. */
interface Device {
  id: string;
  session: string;
  platform?: string;
  name?: string;
  refreshedAt?: string;
}

/** The ways to log in that the user can change. An account of the identity provider can add none. */
export function Credentials({ client, phone }: { client: Client; phone: HTMLElement }): JSX.Element | null {
  const [binding, setBinding] = useState<Schemas["OidcBinding"]>();
  useEffect(() => {
    // Without an answer the forms are offered, and the server decides.
    client.rest
      .ask<Schemas["OidcBinding"]>("GET", `${accountPath(client)}/oidc`)
      .then(setBinding, () => setBinding({}));
  }, [client]);

  if (binding === undefined) return null;
  const { provider, hasPassword } = binding;
  return (
    <>
      {provider === undefined && <Foreign element={phone} />}
      {provider === undefined || hasPassword ? (
        <Password client={client} />
      ) : (
        <section class="account-section find">
          <h2>{t("password")}</h2>
          <p class="note">{t("loginByProvider", { provider })}</p>
        </section>
      )}
    </>
  );
}

function Password({ client }: { client: Client }): JSX.Element {
  const { note, submit } = useWork();
  const change = submit(async ({ oldPassword, newPassword }, form) => {
    await client.rest.ask("PUT", `${accountPath(client)}/password`, { oldPassword, newPassword });
    form.reset();
    return t("passwordChanged");
  });

  return (
    <form class="account-section find" onSubmit={change}>
      <h2>{t("password")}</h2>
      {/* Password managers need to know whose password it is. */}
      <input type="text" autocomplete="username" value={client.user} readOnly hidden />
      <Field label={t("currentPassword")} note={t("currentPasswordHint")}>
        <input
          name="oldPassword"
          type="password"
          autocomplete="current-password"
          onInput={limitBytes(PASSWORD_BYTES_MAX)}
        />
      </Field>
      <Field label={t("newPassword")} note={t("newPasswordHint")}>
        <input
          name="newPassword"
          type="password"
          autocomplete="new-password"
          minLength={8}
          onInput={limitBytes(PASSWORD_BYTES_MAX)}
          required
        />
      </Field>
      <Submit text={t("changePassword")} />
      <Note text={note} />
    </form>
  );
}

export function Devices({ client }: { client: Client }): JSX.Element {
  const { note, run } = useWork();
  const [list, setList] = useState({ devices: [] as Device[], own: "" });

  const load = async (): Promise<void> => {
    const { devices = [] } = await client.ask<{ devices?: Device[] }>({ deviceList: {} });
    setList({ devices, own: await client.rest.device() });
  };
  useEffect(() => {
    run(load);
    // The client says so after each sync, and a login or its end causes one.
    return client.on("state", () => void load().catch(() => {}));
  }, []);

  const row = ({ id, session, platform = "", name, refreshedAt }: Device): JSX.Element => {
    const called = name || PLATFORMS[platform] || id;
    const time = new Date(Number(refreshedAt)).toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" });
    const logOut = (): void => run(() => client.ask({ deviceRemove: { session } }).then(load));
    return (
      <li key={session}>
        <span class="person">
          <span class="talk-name" dir="auto">
            {called}
          </span>
          <span class="talk-line">{id === list.own ? t("thisDevice") : t("lastActive", { time })}</span>
        </span>
        {id !== list.own && (
          <button type="button" class="quiet small" aria-label={t("logOutDevice", { name: called })} onClick={logOut}>
            {t("logOut")}
          </button>
        )}
      </li>
    );
  };

  return (
    <section class="account-section">
      <h2>{t("devices")}</h2>
      <ul class="people-rows" aria-label={t("devices")}>
        {list.devices.map(row)}
      </ul>
      <Note text={note} />
    </section>
  );
}

export function DeleteAccount({ client }: { client: Client }): JSX.Element {
  const isManaged = useIsManaged(client);
  const ask = (): void => openSheet(t("deleteAccount"), (close) => <Deletion client={client} close={close} />);
  return (
    <section class="account-section find">
      <h2>{t("account")}</h2>
      {isManaged && <p class="note">{t("managed")}</p>}
      {isManaged === false && <Button text={t("deleteAccount")} look="quiet danger" press={ask} />}
    </section>
  );
}

/** The server then closes the socket, which brings the login form back. */
function Deletion({ client, close }: { client: Client; close: () => void }): JSX.Element {
  const { note, submit } = useWork();
  const remove = submit(async ({ user = "", erase }) => {
    if (user.trim() !== client.user) return t("notYourUserName");
    if (erase === undefined) await client.rest.ask("DELETE", accountPath(client));
    else await new PersonalData(client.rest, client.url, client.user).eraseAccount();
    return close();
  });

  return (
    <form class="find" onSubmit={remove}>
      <p>{t("deletionWarning")}</p>
      <Field label={t("typeUserName", { user: client.user })}>
        <input
          name="user"
          type="text"
          autocapitalize="none"
          autoCorrect="off"
          autocomplete="off"
          spellcheck={false}
          required
        />
      </Field>
      <label class="check">
        <input type="checkbox" name="erase" />
        {t("alsoErase")}
      </label>
      <Submit text={t("deleteForGood")} look="primary danger" />
      <Note text={note} />
    </form>
  );
}

function accountPath(client: Client): string {
  return `/accounts/${encodeURIComponent(client.user)}`;
}
