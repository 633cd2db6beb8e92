// A stream's viewers on all nodes: now, over time, and disconnecting them.

import type { Api } from "../../core/api";
import { h, setText } from "../../core/dom";
import { field } from "../../core/parts";
import { options, rowForm, sureButton, type Say } from "../parts";
import { Plot } from "../plot";
import { VIEWER_KINDS } from "./bans";
import { peaks, summary } from "./history";
import type { LiveStream, Minute } from "./model";

const HOUR_MS = 3_600_000;
const HOURS: [string, string][] = [["1", "1 hour"], ["6", "6 hours"], ["24", "24 hours"]];
/** The history grows once a minute, and a day of it is large. */
const HISTORY_EVERY_MS = 10_000;

export class Viewers {
  readonly element: HTMLElement;
  private readonly present = h("p", { class: "about", attrs: { role: "status" } });
  private readonly plot = new Plot("Most viewers in each minute");
  private readonly hours = h("select", {}, ...options(HOURS));
  private historyAt = 0;

  constructor(
    private readonly api: Api,
    private readonly say: Say,
    private readonly streamPath: string,
  ) {
    this.hours.addEventListener("change", () => void this.loadHistory().catch(say));
    const disconnectAll = sureButton("Disconnect all", "Really disconnect all?", () => this.disconnect(""), say);
    const head = h("div", { class: "detail-head" }, h("h2", { text: "Viewers" }), disconnectAll);
    const period = h("div", { class: "row-form" }, field("Period", this.hours));
    const history = h("div", { class: "history" }, this.plot.element, period);
    this.element = h("div", { class: "stack" }, head, this.present, history, this.disconnectForm());
  }

  render({ viewers = 0, viewersByProtocol = {}, session }: Partial<LiveStream>): void {
    const protocols = Object.entries(viewersByProtocol).map(([name, count]) => `${count} by ${name.toUpperCase()}`);
    const peak = session && `at most ${Math.max(viewers, session.peakViewers ?? 0)} in this session`;
    setText(this.present, [`${viewers} watching`, ...protocols.sort(), peak].filter(Boolean).join(" · "));
  }

  async load(): Promise<void> {
    if (Date.now() - this.historyAt >= HISTORY_EVERY_MS) await this.loadHistory();
  }

  private async loadHistory(): Promise<void> {
    const hours = this.hours.value;
    const to = Date.now();
    const from = to - Number(hours) * HOUR_MS;
    const path = `${this.streamPath}/statistics?from=${from}&to=${to}`;
    const { minutes = [] } = await this.api.get<{ minutes?: Minute[] }>(path);
    if (hours !== this.hours.value) return;

    this.historyAt = to;
    const line = { node: 1, points: peaks(minutes, from, to) };
    this.plot.render([line], summary(minutes), to, { ms: to - from, name: `${hours} h` });
  }

  private disconnectForm(): HTMLElement {
    const kind = h("select", {}, ...options(VIEWER_KINDS));
    const name = h("input", { attrs: { required: "", autocapitalize: "none" } });

    const disconnect = async () => {
      await this.disconnect(`?${new URLSearchParams({ [kind.value]: name.value.trim() })}`);
      name.value = "";
    };
    return rowForm("Disconnect viewers", [field("Whom", kind), field("Label or address", name)], disconnect, this.say);
  }

  private async disconnect(query: string): Promise<void> {
    await this.api.ask("DELETE", `${this.streamPath}/viewers${query}`);
  }
}
