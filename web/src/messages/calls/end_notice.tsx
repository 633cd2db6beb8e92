// Says why a call has returned to its conversation. It is a dialog, because the login may have ended with the call.

import { t } from "../../words/call-end";
import { openSheet } from "../kit";

const ENDS = ["over", "refused", "removed", "elsewhere"] as const;

export type CallEnd = (typeof ENDS)[number];

/** Takes the reason out of the address, so that a reload does not say it again. */
export function sayWhyCallEnded(): void {
  const end = ENDS.find((known) => known === new URLSearchParams(location.search).get("ended"));
  history.replaceState(history.state, "", location.pathname + location.hash);
  if (end !== undefined) openSheet(t("title"), () => <p role="alert">{t(end)}</p>);
}
