// One stream, live or not: its publisher, viewers, bans, targets and failover.

import type { Api } from "../../core/api";
import { h, setText, show } from "../../core/dom";
import { redraw } from "../../core/rows";
import { actions, mark, time, type Say } from "../parts";
import { Bans } from "./bans";
import { Failover } from "./failover";
import { streamPath, type LiveStream } from "./model";
import { find, sourceText, stateMark, stopButton, watchButton } from "./parts";
import { Targets } from "./targets";
import { Viewers } from "./viewers";

export class StreamView {
  readonly element: HTMLElement;
  private readonly path: string;
  private readonly about = h("p", { class: "about" });
  private readonly alarm = h("p", { class: "alarm" });
  private readonly viewers: Viewers;
  private readonly parts: { element: HTMLElement; load: () => Promise<void> }[];
  private head: HTMLElement;

  constructor(
    private readonly api: Api,
    private readonly say: Say,
    private readonly stream: string,
  ) {
    this.path = streamPath(stream);
    this.viewers = new Viewers(api, say, this.path);
    const bans = new Bans(api, say, stream);
    this.parts = [this.viewers, new Targets(api, say, this.path), new Failover(api, say, this.path), bans];
    for (const { element } of this.parts) element.classList.add("detail");

    this.head = redraw(undefined, this.drawHead());
    show(this.alarm, false);
    const back = h("a", { text: "All streams", attrs: { href: "#live" } });
    const parts = this.parts.map(({ element }) => element);
    this.element = h("div", { class: "stack stream" }, back, this.head, this.about, this.alarm, ...parts);
  }

  async load(): Promise<void> {
    await Promise.all([this.loadStream(), ...this.parts.map((part) => part.load())]);
  }

  private async loadStream(): Promise<void> {
    const live = await find<LiveStream>(this.api, this.path);
    const faults = [live?.pull?.fault, ...(live?.faults ?? [])].filter(Boolean);

    const state = live === undefined ? mark("not live", "neutral") : stateMark(live);
    const stop = live && stopButton(this.api, live, () => this.load(), this.say);
    this.head = redraw(this.head, this.drawHead(state, actions(live && watchButton(live), stop)));
    setText(this.about, live === undefined ? "What you set here applies when it is published." : aboutText(live));
    setText(this.alarm, faults.join(" · "));
    show(this.alarm, faults.length > 0);
    this.viewers.render(live ?? {});
  }

  private drawHead(state?: HTMLElement, buttons?: HTMLElement): HTMLElement {
    return h("header", { class: "detail-head" }, h("h2", { text: this.stream }), state, buttons);
  }
}

function aboutText(live: LiveStream): string {
  const { node, session } = live;
  const video = session?.video;
  const facts = [
    sourceText(live),
    session?.query,
    node !== undefined && `node ${node}`,
    video && `${video.codec} ${video.width ?? 0}×${video.height ?? 0}`,
    session?.audio?.codec,
    session && `since ${time(session.startedAt)}`,
    session?.reason && `ended: ${session.reason.replaceAll("_", " ")}`,
  ];
  return facts.filter(Boolean).join(" · ");
}
