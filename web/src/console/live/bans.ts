// Bans of streams and of their viewers.

import type { Api } from "../../core/api";
import { h, show } from "../../core/dom";
import { field } from "../../core/parts";
import { actions, button, options, prose, row, rowForm, table, time, type Say } from "../parts";
import { streamPath } from "./model";
import { streamLink } from "./parts";

const HOUR_MS = 3_600_000;
const PAGE_ROWS = 25;
const HOURS: [string, string][] = [["1", "an hour"], ["24", "a day"], ["168", "7 days"], ["2160", "90 days"]];
/** Each with the query parameter that names such a viewer. */
export const VIEWER_KINDS: [string, string][] = [["viewer", "viewer with label"], ["address", "viewers at address"]];

/** A stream, or with `viewer` or `address` some of its viewers. */
interface Banned {
  stream: string;
  viewer?: string;
  address?: string;
}

interface Ban extends Banned {
  reason: string;
  createdAt: number;
  until: number;
}

/** The bans of all streams, or those of one with a form for more. */
export class Bans {
  readonly element: HTMLElement;
  private readonly list = table("Bans", ["Stream", "Banned", "Since", "Until", "Reason", ""]);
  private readonly previous: HTMLElement;
  private readonly following: HTMLElement;
  /** The cursors of the pages before, and of this one. */
  private cursors: string[] = [];
  private next: string | undefined;
  private reads = 0;

  constructor(
    private readonly api: Api,
    private readonly say: Say,
    private readonly stream?: string,
  ) {
    this.previous = button("Previous", () => this.turn(this.cursors.slice(0, -1)), say);
    this.following = button("Next", () => this.turn([...this.cursors, this.next ?? ""]), say);
    show(this.previous, false);
    show(this.following, false);

    const pager = h("div", { class: "pager" }, this.previous, this.following);
    const form = stream === undefined ? undefined : this.banForm(stream);
    this.element = h("div", { class: "stack" }, h("h2", { text: "Bans" }), this.list.element, pager, form);
  }

  async load(): Promise<void> {
    const query = new URLSearchParams({ limit: `${PAGE_ROWS}` });
    const cursor = this.cursors.at(-1);
    if (cursor !== undefined) query.set("cursor", cursor);
    if (this.stream !== undefined) query.set("stream", this.stream);

    this.reads += 1;
    const read = this.reads;
    const { bans, next } = await this.api.get<{ bans: Ban[]; next?: string }>(`/v1/stream-bans?${query}`);
    if (read !== this.reads) return;

    this.next = next;
    show(this.previous, cursor !== undefined);
    show(this.following, next !== undefined);
    this.list.fill(bans.map((ban) => this.row(ban)), "Nobody is banned.");
  }

  private turn(cursors: string[]): Promise<void> {
    this.cursors = cursors;
    return this.load();
  }

  private row(ban: Ban): HTMLElement {
    const path = banPath(ban);
    const who = h("span", { class: "short", text: bannedText(ban), attrs: { dir: "auto" } });
    const lift = button("Lift", () => this.api.ask("DELETE", path).then(() => this.load()), this.say);
    const times = [time(ban.createdAt), time(ban.until)];
    return row(path, [streamLink(ban.stream), who, ...times, prose(ban.reason), actions(lift)]);
  }

  private banForm(stream: string): HTMLElement {
    const kind = h("select", {}, ...options([...VIEWER_KINDS, ["", "the stream's publishers"]]));
    const name = h("input", { attrs: { required: "", autocapitalize: "none" } });
    const hours = h("select", {}, ...options(HOURS));
    const reason = h("input", { attrs: { dir: "auto" } });
    kind.addEventListener("change", () => {
      name.disabled = kind.value === "";
    });

    const ban = async () => {
      const banned = kind.value === "" ? { stream } : { stream, [kind.value]: name.value.trim() };
      const until = Date.now() + Number(hours.value) * HOUR_MS;
      await this.api.ask("PUT", banPath(banned), { until, reason: reason.value.trim() });
      name.value = "";
      reason.value = "";
      await this.load();
    };
    const fields = [field("Whom", kind), field("Label or address", name), field("For", hours), field("Reason", reason)];
    return rowForm("Ban", fields, ban, this.say);
  }
}

function banPath({ stream, viewer, address }: Banned): string {
  if (viewer !== undefined) return `${streamPath(stream)}/viewers/ban?${new URLSearchParams({ viewer })}`;
  if (address !== undefined) return `${streamPath(stream)}/viewers/ban?${new URLSearchParams({ address })}`;
  return `${streamPath(stream)}/ban`;
}

function bannedText({ viewer, address }: Banned): string {
  if (viewer !== undefined) return `viewer ${viewer}`;
  return address === undefined ? "publishers" : `viewers at ${address}`;
}
