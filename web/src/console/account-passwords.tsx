// Creating a chat account, and giving one a new password.

import type { JSX } from "preact";
import { type Api, Refusal } from "../core/api";
import { ownBase } from "../core/base";
import { limitBytes } from "../core/length";
import type { Schemas } from "../schemas";
import { t } from "../words/console-share";
import { Action, Field, Form } from "./kit/controls";
import { CopyField, Handout } from "./kit/copy-field";
import { randomPassword } from "./kit/password";
import type { ShowProblem } from "./kit/tab";
import { markRoomOwner, RoomOwnerChoice } from "./owned-rooms";

/** What may name a user. Phones add a space after a word, which the form trims. */
const USER_PATTERN = " *(?!\\.\\.? *$)[A-Za-z0-9\\-_.@+=\\|~]{1,64} *";
const DISPLAY_NAME_BYTES_MAX = 128;
const ACCOUNT_EXISTS = "3002";

/** A password that was just set. Only its hash is stored, so it is shown once. */
export interface IssuedPassword {
  user: string;
  password: string;
}

interface Props {
  api: Api;
  showProblem: ShowProblem;
  onIssued: (issued: IssuedPassword) => unknown;
}

/** Creates an account with a random password. */
export function NewAccountForm({ api, showProblem, onIssued }: Props): JSX.Element {
  const create = async (value: (name: string) => string, form: HTMLFormElement): Promise<void> => {
    const issued = { user: value("user"), password: randomPassword() };
    const signUp: Schemas["SignUp"] = { ...issued, profile: { name: value("displayName") } };
    try {
      await api.ask("POST", "/v1/accounts", signUp);
    } catch (error) {
      if (!(error instanceof Refusal) || error.code !== ACCOUNT_EXISTS) throw error;
      throw new Refusal(error.status, error.code, t("userTaken", { user: issued.user }), t("userTakenAdvice"));
    }

    form.reset();
    // The password is shown only once, so that comes before anything else can fail.
    await onIssued(issued);
    if (value("ownsRooms") !== "") await markRoomOwner(api, issued.user);
  };

  return (
    <Form action={t("createAccount")} work={create} showProblem={showProblem} needs="admin">
      <Field label={t("userName")}>
        <input
          name="user"
          required
          pattern={USER_PATTERN}
          title={t("userNameHint")}
          dir="ltr"
          autocapitalize="none"
          autocomplete="off"
          spellcheck={false}
        />
      </Field>
      <Field label={t("displayName")}>
        <input name="displayName" dir="auto" autocomplete="off" onInput={limitBytes(DISPLAY_NAME_BYTES_MAX)} />
      </Field>
      <RoomOwnerChoice />
    </Form>
  );
}

/** Replaces a user's password with a random one, which ends all their logins. */
export function ResetPasswordButton({ api, showProblem, onIssued, user }: Props & { user: string }): JSX.Element {
  const reset = async (): Promise<void> => {
    const password = randomPassword();
    await api.ask("PUT", `/v1/accounts/${encodeURIComponent(user)}/password`, { newPassword: password });
    await onIssued({ user, password });
  };

  return (
    <Action
      text={t("resetPassword")}
      question={t("reallyReset")}
      about={user}
      work={reset}
      showProblem={showProblem}
      needs="admin"
    />
  );
}

/** What the user needs to log in. */
export function PasswordHandout({ user, password }: IssuedPassword): JSX.Element {
  return (
    <Handout note={t("passwordNote")}>
      <CopyField label={t("passwordOf", { user })} value={password} />
      <CopyField label={t("loginPage")} value={`${ownBase()}/#messages`} />
    </Handout>
  );
}
