// Sign-up and login form.

import type { LogIn } from "@stoa/im";
import { h, setText } from "../../core/dom";
import { brand, field, footer, problemBox, showProblem } from "../../core/parts";
import type { Problem } from "../../core/problem";
import { withWords } from "../../core/words";
import { problemOf, userInput } from "./fields";
import { keptLogIn, offeredCodes, type Codes } from "./login";
import { t } from "../../words/messages";

/**
 * The form. `enter` makes an account first when it is to be a new one; `done` gets the login. `notice` says why the
 * last login is gone.
 */
export function enterView(enter: (user: string, password: string, fresh: boolean) => Promise<LogIn>, done: (login: LogIn) => void, notice?: Problem): HTMLElement {
  const user = userInput();
  const password = h("input", { attrs: { type: "password", name: "password", autocomplete: "current-password", minlength: "8", maxlength: "256", required: "" } });
  user.value = keptLogIn()?.user ?? "";
  const problem = problemBox();
  showProblem(problem, notice);
  const logInButton = h("button", { class: "primary", text: t("logIn"), attrs: { type: "submit", value: "login" } });
  const signUpButton = h("button", { class: "quiet", text: t("signUp"), attrs: { type: "submit", value: "signup" } });
  const fields = h(
    "fieldset",
    {},
    h("legend", { class: "hidden", text: t("yourAccount") }),
    field(t("userName"), user),
    field(t("password"), password, t("passwordHint")),
    problem,
    h("div", { class: "enter-actions" }, logInButton, signUpButton),
  );
  const form = h("form", { class: "enter-form" }, h("h1", { text: t("yourMessages") }), fields);

  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const fresh = event.submitter === signUpButton;
    void submit(fresh);
  });

  async function submit(fresh: boolean): Promise<void> {
    fields.disabled = true;
    setText(fresh ? signUpButton : logInButton, t("oneMoment"));
    showProblem(problem, undefined);
    try {
      done(await enter(user.value.trim(), password.value, fresh));
    } catch (error) {
      showProblem(problem, problemOf(error));
    } finally {
      fields.disabled = false;
      setText(logInButton, t("logIn"));
      setText(signUpButton, t("signUp"));
    }
  }

  function offer(codes: Codes): void {
    if (!codes.signUp) {
      signUpButton.remove();
      // The password's hint is about signing up.
      password.nextElementSibling?.remove();
    }
    if (!codes.available) return;

    const byPhone = () => {
      const begun = withWords(import("./phone")).then(({ PhoneLogin }) => new PhoneLogin(codes, main, done, () => main.replaceChildren(form)).askNumber());
      begun.catch((error: unknown) => showProblem(problem, problemOf(error)));
    };
    fields.append(h("button", { class: "quiet", text: t("byPhone"), attrs: { type: "button" }, on: { click: byPhone } }));
  }

  const main = h("main", { class: "enter-main" }, form);
  void offeredCodes().then((codes) => codes && offer(codes));
  const back = h("a", { class: "quiet", text: t("calls"), attrs: { href: "#" } });
  return h("div", { class: "enter" }, h("header", { class: "join-header" }, brand(), back), main, footer());
}
