// The bar above a conversation's messages that leads into threads with unread replies, and out of an open thread.

import type { Client } from "@stoa/im";
import { h, setText, show } from "../core/dom";
import { t } from "../words/messages";
import { textButton } from "./parts";

export class RepliesBar {
  readonly element: HTMLElement;
  private readonly heading = h("strong", { text: t("thread") });
  private readonly back: HTMLButtonElement;
  private readonly next: HTMLButtonElement;

  /** `open` is called with a thread's root, or without one for the conversation itself. */
  constructor(
    private readonly client: Client,
    private readonly id: string,
    open: (root: number | undefined) => void,
  ) {
    this.back = textButton(t("closeThread"), "quiet", () => open(undefined));
    this.next = textButton("", "quiet", () => void this.firstUnread().then(open, () => {}));
    this.element = h("div", { class: "replies-bar" }, this.heading, this.next, this.back);
  }

  render(root: number | undefined): void {
    const count = this.client.conversation(this.id).threadUnread;
    setText(this.next, t("unreadReplies", { count }));

    show(this.heading, root !== undefined);
    show(this.back, root !== undefined);
    show(this.next, root === undefined);
    show(this.element, root !== undefined || count > 0);
  }

  private async firstUnread(): Promise<number | undefined> {
    const { threads } = this.client;
    const find = (): number | undefined =>
      threads.list(this.id).find(({ following, unread }) => following && unread > 0)?.root;

    for (let hasMore = true; hasMore && find() === undefined; ) hasMore = await threads.more(this.id);
    return find();
  }
}
