// What the panes of the SMS tab share.

import type { JSX } from "preact";
import type { Api } from "../core/api";
import { locale } from "../core/words";
import type { Schemas } from "../schemas";
import { t } from "../words/console-tabs";
import { word } from "./kit/states";
import type { ShowProblem } from "./kit/tab";

/** `GET /v1/sms/status`. */
export type Status = Schemas["SmsStatus"];
export type Carrier = Schemas["SmsCarrier"];

/** What a part of the tab is given. */
export interface PaneProps {
  api: Api;
  showProblem: ShowProblem;
  status: Status;
}

/** A cause of failure in words, with the carrier's own error. */
export function causeOf(cause = "", error = ""): string {
  const own: Record<string, string> = {
    unreachable: t("carrierNotReached"),
    rejected: t("carrierRefused"),
    no_carrier: t("noCarrierForIt"),
    budget: t("budgetSpent"),
    unapproved: t("notApproved"),
    busy: t("lineBusy"),
    no_answer: t("noAnswer"),
  };
  return [own[cause] ?? word(cause), error].filter((words) => words !== "").join(": ");
}

/** The word for a channel. The API names none for an SMS. */
export function channelOf(channel = "sms"): string {
  return t(channel === "voice" ? "voiceCall" : "sms");
}

/** The choices of a `select` among the channels. */
export function channelChoices(): [value: string, text: string][] {
  return ["sms", "voice"].map((channel) => [channel, channelOf(channel)]);
}

/** Millionths of the unit of the configured prices. */
export function money(micros: number): string {
  return (micros / 1e6).toLocaleString(locale(), { maximumFractionDigits: 4 });
}

export function percent(part: number, whole: number): string {
  return whole === 0 ? "–" : t("percent", { value: Math.floor((1_000 * part) / whole) / 10 });
}

export function PhoneInput({ name, required }: { name: string; required?: boolean }): JSX.Element {
  return <input type="tel" name={name} autocomplete="off" placeholder="+49 151 …" required={required} />;
}
