// Entry point of /player.js, which defines <stoa-player>. See docs/library/player.md.

import { StoaPlayer } from "./element";

if (customElements.get("stoa-player") === undefined) customElements.define("stoa-player", StoaPlayer);
