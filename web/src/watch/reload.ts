// Has the watch page reload itself after an upgrade, unless its viewer is in the call or on the way there.

import { watchForUpgrade } from "../core/reload/page";

watchForUpgrade(() => document.body.dataset.view === "watch");
