// The live streams of the cluster and their bans, or one stream.

import type { Api } from "../core/api";
import { h, show } from "../core/dom";
import { field } from "../core/parts";
import { Bans } from "./live/bans";
import type { LiveStream } from "./live/model";
import { sourceText, stateMark, stopButton, streamLink, watchButton } from "./live/parts";
import { StreamView } from "./live/stream_view";
import { addressed } from "./media/parts";
import { actions, row, rowForm, table, time, type Say } from "./parts";
import { Poller } from "./poller";

/** What may name a stream. */
const NAME_PATTERN = "[A-Za-z0-9_\\-][A-Za-z0-9_.\\-]{0,127}";

export class StreamsView {
  readonly element: HTMLElement;
  private readonly poller: Poller;
  private readonly list = table("Live", ["Stream", "Source", "State", "Viewers", "Node", "Since", ""]);
  private readonly bans: Bans;
  private readonly all: HTMLElement;
  private stream: StreamView | undefined;

  constructor(
    private readonly api: Api,
    private readonly say: Say,
  ) {
    this.poller = new Poller(() => this.stream?.load() ?? this.load(), say);
    this.bans = new Bans(api, say);
    this.all = h("div", { class: "stack" }, this.list.element, this.openForm(), this.bans.element);
    this.element = h("section", { attrs: { "aria-label": "Live" } }, this.all);
  }

  show(on: boolean): void {
    const name = on ? addressed() : undefined;
    this.stream?.element.remove();
    this.stream = name === undefined ? undefined : new StreamView(this.api, this.say, name);
    if (this.stream !== undefined) this.element.append(this.stream.element);

    show(this.all, name === undefined);
    this.poller.run(on);
  }

  /** Targets, a failover and bans can be set before a stream is live. */
  private openForm(): HTMLElement {
    const name = h("input", { attrs: { required: "", pattern: NAME_PATTERN, autocapitalize: "none" } });
    const open = async () => {
      location.hash = `#live/${name.value}`;
    };
    return rowForm("Open", [field("Any stream, by name", name)], open, this.say);
  }

  private async load(): Promise<void> {
    await Promise.all([this.loadStreams(), this.bans.load()]);
  }

  private async loadStreams(): Promise<void> {
    const { lives = [] } = await this.api.get<{ lives?: LiveStream[] }>("/v1/streams");
    lives.sort((a, b) => (a.stream < b.stream ? -1 : 1));
    this.list.fill(lives.map((live) => this.row(live)), "Nothing is live.");
  }

  private row(live: LiveStream): HTMLElement {
    const { stream, viewers = 0, node = "", session } = live;
    const source = h("span", { class: "short", text: sourceText(live), attrs: { dir: "auto" } });
    const buttons = actions(watchButton(live), stopButton(this.api, live, () => this.load(), this.say));
    const figures = [`${viewers}`, `${node}`, time(session?.startedAt)];
    return row(stream, [streamLink(stream), source, stateMark(live), ...figures, buttons]);
  }
}
