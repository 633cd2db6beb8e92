// The devices that were turned off in this tab. They stay off after a reload.

import type { Wanted } from "./capture";
import { keepForTab, keptForTab } from "./invitation";

/** Notes that the user, or a host, has turned a device on or off. */
export function keepSwitch(use: keyof Wanted, isOn: boolean): void {
  keepForTab(use, isOn ? "on" : "off");
}

/** `wanted` without the devices that were last turned off. */
export function withKeptSwitches(wanted: Wanted): Wanted {
  const isOn = (use: keyof Wanted) => wanted[use] && keptForTab(use) !== "off";
  return { camera: isOn("camera"), microphone: isOn("microphone") };
}
