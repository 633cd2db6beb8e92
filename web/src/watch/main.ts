// Entry point of the watch page, at /watch/STREAM.

import { parsePlace } from "./place";
import { WatchView, type Invitation } from "./view";

const app = document.getElementById("app") ?? document.body;
const place = parsePlace(location.pathname, location.search);

function watch(note?: string): void {
  const view = new WatchView(place, (invitation) => void onAir(view, invitation), note);
  mount(view.element, "watch");
}

/** From here on the user is in the call, until they watch again. */
async function onAir(view: WatchView, invitation: Invitation): Promise<void> {
  const { goOnAir } = await import("./onair");
  view.close();
  watch(await goOnAir(invitation, mount));
}

function mount(element: HTMLElement, name: string): void {
  document.body.dataset["view"] = name;
  app.replaceChildren(element);
}

watch();
