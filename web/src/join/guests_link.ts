// Which links keep their token in the address until the call begins.

import { canShareScreen } from "../core/media/devices";
import { tokenClaims } from "../core/token";

/**
 * "Open in Safari" in a mail app's browser hands on only the address. A phone shares no screen that would show it, but
 * its user may pass the address on, so only a guests' link stays whole.
 */
export function staysInAddress(token: string): boolean {
  return !canShareScreen() && tokenClaims(token).inviteLink === "guest";
}
