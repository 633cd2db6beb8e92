// The account's phone number: adding and changing it, confirmed by codes. Removal is not offered, because the number
// may be the account's only way to log in.

import type { Rest } from "@stoa/im";
import { h, setText, show } from "../../core/dom";
import { field } from "../../core/parts";
import { t } from "../../words/account";
import { t as common } from "../../words/common";
import { failureText } from "../failure";

/** A section of the profile. It is hidden where the server sends no codes. */
export class PhoneNumberView {
  readonly element: HTMLElement;
  private readonly form = h("form", { class: "find" });
  private readonly note = h("p", { class: "note", attrs: { role: "status" } });

  constructor(private readonly rest: Rest) {
    this.element = h("section", { class: "phone-number find", attrs: { "aria-label": t("phoneNumber") } }, h("h2", { text: t("phoneNumber") }), this.form, this.note);
    show(this.element, false);
  }

  /** The profile has come into sight. A code that is being awaited can still be entered. */
  refresh(): void {
    if (this.form.elements.namedItem("code") === null) void this.run(() => this.load());
  }

  private async load(): Promise<void> {
    const { available = false } = await this.rest.ask<{ available?: boolean }>("GET", "/sms/codes");
    if (!available) return show(this.element, false);
    // The users of an application are refused here, and so do not see the section.
    const { number } = await this.rest.ask<{ number?: string }>("GET", "/phone");
    show(this.element, true);
    this.askNumber(number);
  }

  private askNumber(present: string | undefined): void {
    const input = h("input", { attrs: { type: "tel", autocomplete: "tel", required: "", dir: "ltr" } });
    const [label, note] = present === undefined ? [t("yourNumber"), t("firstNumberHint")] : [t("newNumber"), t("newNumberHint", { number: present })];
    this.draw([field(label, input, note)], t("sendCode"), async () => {
      const [number, language] = [input.value.trim(), navigator.language];
      if (present !== undefined) await this.rest.ask("POST", "/sms/codes", { language, purpose: "confirm" });
      await this.rest.ask("POST", "/sms/codes", { number, language, purpose: "bind" });
      this.askCodes(number, present);
    });
  }

  private askCodes(number: string, present: string | undefined): void {
    const [code, oldCode] = [codeInput("code"), codeInput("oldCode")];
    const fields = [field(t("code"), code, t("smsTo", { number }))];
    if (present !== undefined) fields.push(field(t("secondCode"), oldCode, t("smsTo", { number: present })));
    this.draw(fields, t("confirm"), async () => {
      await this.rest.ask("PUT", "/phone", { number, code: code.value, oldCode: oldCode.value });
      await this.load();
    });
    this.form.append(h("button", { class: "quiet small", text: common("cancel"), attrs: { type: "button" }, on: { click: () => this.askNumber(present) } }));
    code.focus();
  }

  private draw(fields: HTMLElement[], action: string, submit: () => Promise<void>): void {
    const button = h("button", { class: "primary small", text: action, attrs: { type: "submit" } });
    this.form.replaceChildren(...fields, button);
    this.form.onsubmit = (event) => {
      event.preventDefault();
      button.disabled = true;
      void this.run(submit).then(() => (button.disabled = false));
    };
  }

  private async run(work: () => Promise<void>): Promise<void> {
    setText(this.note, "");
    await work().catch((error: unknown) => setText(this.note, failureText(error)));
  }
}

function codeInput(name: string): HTMLInputElement {
  return h("input", { attrs: { type: "text", name, autocomplete: "one-time-code", inputmode: "numeric", required: "", dir: "ltr" } });
}
