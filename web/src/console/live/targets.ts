// The platforms that a stream is forwarded to.

import type { Api } from "../../core/api";
import { h } from "../../core/dom";
import { field } from "../../core/parts";
import { actions, mark, prose, row, rowForm, sureButton, table, time, type Say } from "../parts";

const LOOKS: Record<string, "good" | "bad"> = { live: "good", failed: "bad" };

interface Target {
  id: string;
  /** Without the stream key. */
  url: string;
  label?: string;
  state: string;
  fault?: string;
  since?: string;
}

interface NewTarget {
  url: string;
  label: string;
}

export class Targets {
  readonly element: HTMLElement;
  private readonly path: string;
  private readonly list = table("Forwarding", ["Name", "URL", "State", "Since", "Fault", ""]);

  constructor(
    private readonly api: Api,
    private readonly say: Say,
    streamPath: string,
  ) {
    this.path = `${streamPath}/targets`;
    this.element = h("div", { class: "stack" }, h("h2", { text: "Forwarding" }), this.list.element, this.addForm());
  }

  async load(): Promise<void> {
    const rows = (await this.read()).map((target) => this.row(target));
    this.list.fill(rows, "The stream is not forwarded.");
  }

  private async read(): Promise<Target[]> {
    const { targets = [] } = await this.api.get<{ targets?: Target[] }>(this.path);
    return targets;
  }

  private row({ id, url, label = "", state, fault, since }: Target): HTMLElement {
    const shownUrl = h("span", { class: "short", text: url, attrs: { title: url } });
    const remove = sureButton("Remove", "Really remove?", () => this.change([], id), this.say);
    const stateMark = mark(state, LOOKS[state] ?? "neutral");
    return row(id, [label, shownUrl, stateMark, time(since), prose(fault), actions(remove)]);
  }

  private addForm(): HTMLElement {
    const label = h("input", { attrs: { maxlength: "64" } });
    const url = h("input", {
      attrs: { type: "url", required: "", placeholder: "rtmps://…/KEY", autocomplete: "off", dir: "auto" },
    });

    const add = async () => {
      await this.change([{ url: url.value.trim(), label: label.value.trim() }]);
      url.value = "";
      label.value = "";
    };
    return rowForm("Forward", [field("URL with stream key", url), field("Name", label)], add, this.say);
  }

  /** A request names all targets, so they are read first: others may have changed them since they were drawn. */
  private async change(added: NewTarget[], removedId?: string): Promise<void> {
    const kept = (await this.read()).filter(({ id }) => id !== removedId).map(({ id }) => ({ id }));
    await this.api.ask("PUT", this.path, { targets: [...kept, ...added] });
    await this.load();
  }
}
