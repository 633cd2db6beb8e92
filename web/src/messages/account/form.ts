// The fields of the login form, for what the server offers: a password, sign-up, a code by SMS, an identity provider.

import type { LogIn } from "@stoa/im";
import { h, setText } from "../../core/dom";
import { limitBytes } from "../../core/length";
import { field, problemBox, showProblem } from "../../core/parts";
import type { Problem } from "../../core/problem";
import { withWords } from "../../core/words";
import { t } from "../../words/login";
import { t as messages } from "../../words/messages";
import { NAME_BYTES_MAX, PASSWORD_BYTES_MAX } from "../limits";
import type { Enter } from "./enter";
import { loginProblem, problemOf, userInput } from "./fields";
import { type Codes, keptLogIn, offeredCodes } from "./login";
import { offeredProvider, providerProblem, startAtProvider } from "./provider";

// The page loads this one part for both ends of a login at the provider.
export { finishAtProvider } from "./provider";

type Done = (login: LogIn) => void;

/** Adds the fields once the server has said what it offers, so that none moves or vanishes under the fingers. */
export async function fillForm(form: HTMLFormElement, enter: Enter, done: Done, notice?: Problem): Promise<void> {
  const [codes, provider] = await Promise.all([offeredCodes(), offeredProvider()]);
  // Without an answer sign-up is offered, and the server decides.
  const hasSignUp = codes?.signUp ?? true;

  const user = userInput();
  user.value = keptLogIn()?.user ?? "";
  const password = h("input", {
    attrs: {
      type: "password",
      name: "password",
      autocomplete: "current-password",
      minlength: "8",
      required: "",
    },
    on: { input: limitBytes(PASSWORD_BYTES_MAX) },
  });
  const displayName = displayNameInput();
  const problem = problemBox();
  const logInButton = submitButton(t("logIn"), "login", provider === undefined ? "primary" : "quiet");
  const signUpButton = submitButton(t("signUp"), "signup", "quiet");

  const fields = h(
    "fieldset",
    {},
    h("legend", { class: "hidden", text: t("yourAccount") }),
    provider === undefined ? undefined : providerButton(provider, problem),
    field(messages("userName"), user),
    field(messages("password"), password, hasSignUp ? t("passwordHint") : undefined),
    hasSignUp ? field(t("displayName"), displayName, t("displayNameHint")) : undefined,
    problem,
    h("div", { class: "enter-actions" }, logInButton, hasSignUp ? signUpButton : undefined),
    codes?.available ? phoneButton(codes, form, problem, done) : undefined,
  );
  form.append(fields);
  showProblem(problem, notice);

  const submit = async (pressed: HTMLButtonElement): Promise<void> => {
    const label = pressed.textContent ?? "";
    fields.disabled = true;
    setText(pressed, messages("oneMoment"));
    showProblem(problem, undefined);
    try {
      const typed = user.value.trim();
      const login = enter(typed, password.value, pressed === signUpButton, displayName.value.trim());
      done(await login.catch((error: Error) => enterInLowerCase(enter, typed, password.value, error)));
    } catch (error) {
      showProblem(problem, loginProblem(error, user.value));
    } finally {
      fields.disabled = false;
      setText(pressed, label);
    }
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void submit(event.submitter === signUpButton ? signUpButton : logInButton);
  });
}

function displayNameInput(): HTMLInputElement {
  const input = h("input", { attrs: { type: "text", name: "displayName", autocomplete: "name", dir: "auto" } });
  input.addEventListener("input", () => {
    const isTooLong = new TextEncoder().encode(input.value.trim()).length > NAME_BYTES_MAX;
    input.setCustomValidity(isTooLong ? t("nameTooLong") : "");
  });
  return input;
}

function providerButton(provider: string, problem: HTMLElement): HTMLButtonElement {
  const click = (): void => {
    showProblem(problem, undefined);
    startAtProvider().catch((error: unknown) => showProblem(problem, providerProblem(error)));
  };
  return h("button", {
    class: "primary",
    text: t("byProvider", { provider }),
    attrs: { type: "button" },
    on: { click },
  });
}

function phoneButton(codes: Codes, form: HTMLFormElement, problem: HTMLElement, done: Done): HTMLButtonElement {
  const start = async (): Promise<void> => {
    const { PhoneLogin } = await withWords(import("./phone"));
    const parent = form.parentElement;
    if (parent !== null) new PhoneLogin(codes, parent, done, () => parent.replaceChildren(form)).askNumber();
  };
  const click = (): void => void start().catch((error: unknown) => showProblem(problem, problemOf(error)));
  return h("button", { class: "quiet", text: t("byPhone"), attrs: { type: "button" }, on: { click } });
}

function submitButton(text: string, value: string, look: "primary" | "quiet"): HTMLButtonElement {
  return h("button", { class: look, text, attrs: { type: "submit", value } });
}

/** People write their names with capitals, and the user names of an imported school have none. */
function enterInLowerCase(enter: Enter, typed: string, password: string, refusal: Error): Promise<LogIn> {
  if (refusal.name !== "PasswordWrong" || typed === typed.toLowerCase()) throw refusal;
  return enter(typed.toLowerCase(), password, false);
}
