// A stream's backup encoder and slate.

import type { Api } from "../../core/api";
import { h, setText, show } from "../../core/dom";
import { field } from "../../core/parts";
import type { Asset } from "../media/model";
import { options, rowForm, sureButton, type Say } from "../parts";
import { find } from "./parts";

/** How the id of a file in the library begins; all others are taken for those of assets. */
const FILE_PREFIX = "FI_";
const DEFAULTS: Settings = { backup: true, after: 1, maxDuration: 600, onStop: "end", switchBackAfter: 10 };

/** Times are in seconds. */
interface Settings {
  backup: boolean;
  slate?: { asset?: string; file?: string };
  after: number;
  maxDuration: number;
  onStop: string;
  switchBackAfter: number;
}

interface Status {
  onAir?: string;
  encoders: string[];
  faults: string[];
}

export class Failover {
  readonly element: HTMLElement;
  private readonly path: string;
  private readonly status = h("p", { class: "about", attrs: { role: "status" } });
  private readonly alarm = h("p", { class: "alarm" });
  private readonly remove: HTMLElement;
  private readonly assets = h("datalist", { attrs: { id: "slate-assets" } });
  private readonly backup = h("select", {}, ...options([["true", "may stand by"], ["false", "none"]]));
  private readonly slate = h("input", { attrs: { list: "slate-assets", placeholder: "none", autocomplete: "off" } });
  private readonly after = seconds(1, 30);
  private readonly maxDuration = seconds(1, 86_400);
  private readonly onStop = h("select", {}, ...options([["end", "end"], ["slate", "show slate"]]));
  private readonly switchBackAfter = seconds(0, 3_600);
  /** The settings that the form was filled with. It is filled anew only when they change, so typing is not lost. */
  private filled = "";

  constructor(
    private readonly api: Api,
    say: Say,
    streamPath: string,
  ) {
    this.path = `${streamPath}/failover`;
    this.remove = sureButton("Turn off", "Really turn it off?", () => this.change("DELETE"), say);
    show(this.remove, false);
    show(this.alarm, false);
    this.fill(DEFAULTS);
    this.slate.addEventListener("focus", () => void this.suggestAssets().catch(say));

    const fields = [
      field("Backup encoder", this.backup),
      field("Slate (id in the library)", this.slate),
      field("Slate after (s)", this.after),
      field("Slate for at most (s)", this.maxDuration),
      field("After a clean stop", this.onStop),
      field("Switch back after (s)", this.switchBackAfter),
    ];
    const form = rowForm("Save", fields, () => this.change("PUT", this.entered()), say);
    const head = h("div", { class: "detail-head" }, h("h2", { text: "Backup and slate" }), this.remove);
    this.element = h("div", { class: "stack" }, head, this.status, this.alarm, form, this.assets);
  }

  async load(): Promise<void> {
    const failover = await find<Settings & { status: Status }>(this.api, this.path);
    const { status, ...settings } = failover ?? { ...DEFAULTS, status: undefined };
    const faults = status?.faults ?? [];

    setText(this.status, statusText(status, settings.backup));
    setText(this.alarm, faults.join(" · "));
    show(this.alarm, faults.length > 0);
    show(this.remove, failover !== undefined);
    this.fill(settings);
  }

  private fill(settings: Settings): void {
    if (this.filled === JSON.stringify(settings)) return;
    this.filled = JSON.stringify(settings);

    this.backup.value = `${settings.backup}`;
    this.slate.value = settings.slate?.asset ?? settings.slate?.file ?? "";
    this.after.valueAsNumber = settings.after;
    this.maxDuration.valueAsNumber = settings.maxDuration;
    this.onStop.value = settings.onStop;
    this.switchBackAfter.valueAsNumber = settings.switchBackAfter;
  }

  private entered(): Settings {
    const id = this.slate.value.trim();
    const slate = id.startsWith(FILE_PREFIX) ? { file: id } : { asset: id };
    return {
      backup: this.backup.value === "true",
      ...(id === "" ? {} : { slate }),
      after: this.after.valueAsNumber,
      maxDuration: this.maxDuration.valueAsNumber,
      onStop: this.onStop.value,
      switchBackAfter: this.switchBackAfter.valueAsNumber,
    };
  }

  private async change(method: string, settings?: Settings): Promise<void> {
    await this.api.ask(method, this.path, settings);
    await this.load();
  }

  /** Offers the newest videos and images. Any other can be named by its id. */
  private async suggestAssets(): Promise<void> {
    const { assets } = await this.api.get<{ assets: Asset[] }>("/v1/assets?limit=100");
    const suitable = assets.filter(({ state, info }) => state === "ready" && info?.video.length !== 0);
    this.assets.replaceChildren(...options(suitable.map(({ id, name }) => [id, name])));
  }
}

function seconds(min: number, max: number): HTMLInputElement {
  return h("input", { attrs: { type: "number", min: `${min}`, max: `${max}`, step: "any", required: "" } });
}

function statusText(status: Status | undefined, allowsBackup: boolean): string {
  if (status === undefined) return "Off: nothing stands in when the encoder fails.";
  const onAir = `On air: ${status.onAir ?? "nothing"}`;
  const encoders = `Encoders: ${status.encoders.join(" and ") || "none"}`;
  const hint = allowsBackup && !status.encoders.includes("backup") && "A backup encoder adds backup=1 to its query.";
  return [onAir, encoders, hint].filter(Boolean).join(" · ");
}
