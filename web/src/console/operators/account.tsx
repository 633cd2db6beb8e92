// The dialog of an operator's own account: the role, and a new password.

import { type JSX, render, type TargetedSubmitEvent } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../core/api";
import { h } from "../../core/dom";
import { ProblemBox } from "../../core/preact";
import { addStyle } from "../../core/style";
import { t as common } from "../../words/common";
import { t } from "../../words/operators";
import { Field } from "../kit/controls";
import type { Operator } from "./model";
import css from "./operators.css" with { type: "text" };
import { signInProblem } from "./problems";

/** Opens the dialog, which removes itself when it is closed. */
export function showAccount(api: Api, operator: Operator): void {
  addStyle(css);
  const dialog = h("dialog", { class: "own-account", attrs: { "aria-label": t("yourAccount") } });
  dialog.addEventListener("close", () => {
    render(null, dialog);
    dialog.remove();
  });

  render(<Account api={api} operator={operator} close={() => dialog.close()} />, dialog);
  document.body.append(dialog);
  dialog.showModal();
}

function Account({ api, operator, close }: { api: Api; operator: Operator; close: () => void }): JSX.Element {
  return (
    <div class="sign-in">
      <h2>
        <bdi>{operator.name}</bdi>
      </h2>
      <p>
        <strong>{t(operator.role)}</strong>
        <br />
        {t(`${operator.role}May`)}
      </p>
      {operator.signIn === "password" && <PasswordForm api={api} name={operator.name} />}
      <button type="button" class="quiet" onClick={close}>
        {common("close")}
      </button>
    </div>
  );
}

function PasswordForm({ api, name }: { api: Api; name: string }): JSX.Element {
  const [problem, setProblem] = useState<unknown>();
  const [isChanged, setChanged] = useState(false);

  const submit = (event: TargetedSubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const form = event.currentTarget;
    const data = new FormData(form);
    setProblem(undefined);
    setChanged(false);

    const body = { oldPassword: data.get("old"), password: data.get("new") };
    api.ask("PUT", "/v1/console/password", body).then(() => {
      form.reset();
      setChanged(true);
    }, setProblem);
  };

  return (
    <form onSubmit={submit}>
      {/* Password managers look for the name. */}
      <input hidden readOnly autocomplete="username" defaultValue={name} />
      <Field label={t("currentPassword")}>
        <input name="old" type="password" required autocomplete="current-password" />
      </Field>
      <Field label={t("newPassword")}>
        <input name="new" type="password" required minLength={8} autocomplete="new-password" />
      </Field>
      <ProblemBox problem={signInProblem(problem)} />
      <p role="status">{isChanged && t("passwordChanged")}</p>
      <button type="submit" class="primary">
        {t("changePassword")}
      </button>
    </form>
  );
}
