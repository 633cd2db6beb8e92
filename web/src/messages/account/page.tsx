// The tab Me: profile, privacy, notifications, and the account's security.

import type { Client, Profile, Status } from "@stoa/im";
import { type JSX, render } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { limitBytes } from "../../core/length";
import { languagePicker } from "../../core/parts";
import { language } from "../../core/words";
import { t } from "../../words/account";
import { t as common } from "../../words/common";
import { Avatar, Button, Field, Foreign, Note, Submit, useClient, useWork } from "../kit";
import { NAME_BYTES_MAX, STATUS_BYTES_MAX } from "../limits";
import type { Notifier } from "../notify/notifier";
import { NotificationsView } from "../notify/view";
import { choosePresence, keptPresence, STATUSES } from "../presence";
import { ExportData } from "./data_export";
import { useIsManaged } from "./managed";
import { PhoneNumberView } from "./number";
import { Credentials, DeleteAccount, Devices } from "./security";

/** The custom field of a profile that says whether strangers find it by name. */
const FINDABLE = "stoa.findable";
const ALLOWED = ["ALLOWED_ANYONE", "ALLOWED_FRIENDS", "ALLOWED_NOBODY"] as const;
/** Named one by one, so that Safari converts HEIC. */
const IMAGES = "image/jpeg,image/png,image/gif,image/webp";

/** The tab in an element of the page. */
export class AccountPage {
  private readonly phoneNumber: PhoneNumberView;
  private readonly notifications: NotificationsView;
  private visits = 0;

  constructor(
    private readonly parent: HTMLElement,
    private readonly client: Client,
    notifier: Notifier,
  ) {
    this.phoneNumber = new PhoneNumberView(client.rest);
    this.notifications = new NotificationsView(notifier);
  }

  /** The tab has come into sight. */
  refresh(): void {
    const { client, phoneNumber, notifications } = this;
    this.visits += 1;
    phoneNumber.refresh();
    notifications.refresh();
    notifications.render();

    render(
      <>
        <Picture client={client} />
        <OwnProfile client={client} />
        <Privacy key={`privacy ${this.visits}`} client={client} />
        <Foreign element={notifications.element} />
        <Language />
        <Credentials client={client} phone={phoneNumber.element} />
        <Devices client={client} />
        <ExportData client={client} />
        <DeleteAccount client={client} />
      </>,
      this.parent,
    );
  }

  /** The state or the settings of notifications have changed. */
  renderNotifications(): void {
    this.notifications.render();
  }

  close(): void {
    render(null, this.parent);
  }
}

function Picture({ client }: { client: Client }): JSX.Element {
  useClient(client, "people");
  const { note, run } = useWork();
  const picker = useRef<HTMLInputElement>(null);

  const set = async (avatar: string): Promise<void> => {
    await client.ask({ profileSet: { avatar } });
    client.profiles.want(client.user);
  };
  const upload = async (file: File): Promise<unknown> => {
    const { id, content } = await client.files.upload(file, { name: file.name });
    if (content?.image === undefined) return t("notAPicture");
    // A small image, or a server without FFmpeg, has no thumbnail.
    return set(content.image.thumbnail ? `stoa:${id}/small` : `stoa:${id}`);
  };
  const onChange = (event: Event): void => {
    const input = event.currentTarget as HTMLInputElement;
    const [file] = input.files ?? [];
    if (file !== undefined) run(() => upload(file));
    input.value = "";
  };

  return (
    <div class="deeds own-picture">
      <Avatar client={client} user={client.user} />
      <input ref={picker} type="file" accept={IMAGES} hidden onChange={onChange} />
      <Button text={t("changePicture")} press={() => picker.current?.click()} />
      {Boolean(client.profiles.of(client.user)?.avatar) && (
        <Button text={t("removePicture")} press={() => run(() => set(""))} />
      )}
      <Note text={note} />
    </div>
  );
}

function OwnProfile({ client }: { client: Client }): JSX.Element {
  useClient(client, "people");
  const { note, submit } = useWork();
  const [presence, setPresence] = useState(() => keptPresence(client.user));
  const present = client.profiles.name(client.user);
  const isManaged = useIsManaged(client);

  const save = submit(async ({ name = "", text = "" }) => {
    if (!isManaged && name.trim() !== present) {
      await client.request("profileSet", { name: name.trim() });
      client.profiles.saw({ ...client.profiles.of(client.user), user: client.user, name: name.trim() });
    }
    await choosePresence(client, { status: presence.status, text: text.trim() });
    return t("saved");
  });

  return (
    <form class="find" onSubmit={save}>
      <Field label={t("yourName")} note={t("userNameIs", { user: client.user })}>
        <input
          name="name"
          type="text"
          dir="auto"
          onInput={limitBytes(NAME_BYTES_MAX)}
          autocomplete="nickname"
          placeholder={client.user}
          defaultValue={present}
          readOnly={isManaged === true}
        />
      </Field>
      <Field label={t("status")}>
        <select
          value={presence.status}
          onChange={(event) => setPresence({ ...presence, status: event.currentTarget.value as Status })}
        >
          {STATUSES.map((status) => (
            <option key={status} value={status}>
              {t(status)}
            </option>
          ))}
        </select>
      </Field>
      <Field label={t("statusMessage")}>
        <input
          name="text"
          type="text"
          dir="auto"
          onInput={limitBytes(STATUS_BYTES_MAX)}
          autocomplete="off"
          defaultValue={presence.text}
        />
      </Field>
      <Submit text={t("save")} look="primary" />
      <Note text={note} />
    </form>
  );
}

interface PrivacyChoices {
  /** `yes`, `no`, or empty for the server's default. */
  findable: string;
  rules: { friends?: string; messages?: string; invitations?: string };
}

/** Each choice is saved when it is made. */
function Privacy({ client }: { client: Client }): JSX.Element {
  const { note, run } = useWork();
  const [choices, setChoices] = useState<PrivacyChoices>();

  const load = async (): Promise<void> => {
    const { profiles = [] } = await client.ask<{ profiles?: Profile[] }>({ profileGet: { users: [client.user] } });
    const { rules = {} } = await client.ask<Partial<PrivacyChoices>>({ accountGet: {} });
    setChoices({ findable: profiles[0]?.custom?.[FINDABLE]?.value ?? "", rules });
  };
  useEffect(() => run(load), []);

  const change = (changed: PrivacyChoices, body: Record<string, unknown>): void => {
    setChoices(changed);
    run(() =>
      client
        .ask(body)
        .finally(load)
        .then(() => t("saved")),
    );
  };
  const fields = (present: PrivacyChoices): JSX.Element => {
    const setFindable = (value: string): void =>
      change(
        { ...present, findable: value },
        { profileSet: { custom: { [FINDABLE]: { value, visibility: "VISIBILITY_PRIVATE" } } } },
      );
    const setRules = (rules: PrivacyChoices["rules"]): void =>
      change({ ...present, rules }, { contactRulesSet: { rules } });
    return (
      <>
        <Field label={t("whoFinds")} note={t("whoFindsHint")}>
          <select name="findable" value={present.findable} onChange={(event) => setFindable(event.currentTarget.value)}>
            <option value="">{t("serverDefault")}</option>
            <option value="yes">{t("ALLOWED_ANYONE")}</option>
            <option value="no">{t("onlyContacts")}</option>
          </select>
        </Field>
        {(["messages", "invitations"] as const).map((rule) => (
          <Field key={rule} label={t(rule === "messages" ? "whoWrites" : "whoAdds")}>
            <select
              name={rule}
              value={present.rules[rule] ?? ALLOWED[0]}
              onChange={(event) => setRules({ ...present.rules, [rule]: event.currentTarget.value })}
            >
              {ALLOWED.map((allowed) => (
                <option key={allowed} value={allowed}>
                  {t(allowed)}
                </option>
              ))}
            </select>
          </Field>
        ))}
      </>
    );
  };

  return (
    <section class="account-section find" aria-label={t("privacy")}>
      <h2>{t("privacy")}</h2>
      {choices !== undefined && fields(choices)}
      <Note text={note} />
    </section>
  );
}

function Language(): JSX.Element {
  const picker = useMemo(languagePicker, []);
  return (
    <section class="account-section find">
      <h2>{common("language")}</h2>
      <Foreign element={picker} />
      {language() !== "en" && <p class="note">{common("modelTranslation")}</p>}
    </section>
  );
}
