// The bar above a conversation's messages that leads into threads with unread replies.

import type { Client } from "@stoa/im";
import { h, setText, show } from "../core/dom";
import { t } from "../words/messages";
import { textButton } from "./parts";

export class RepliesBar {
  readonly element: HTMLElement;
  private readonly next: HTMLButtonElement;

  /** `open` is called with a thread's root. */
  constructor(
    private readonly client: Client,
    private readonly id: string,
    open: (root: number) => void,
  ) {
    const openFirst = (root: number | undefined): void => void (root !== undefined && open(root));
    this.next = textButton("", "quiet", () => void this.firstUnread().then(openFirst, () => {}));
    this.element = h("div", { class: "replies-bar" }, this.next);
  }

  render(): void {
    const count = this.client.conversation(this.id).threadUnread;
    setText(this.next, t("unreadReplies", { count }));
    show(this.element, count > 0);
  }

  private async firstUnread(): Promise<number | undefined> {
    const { threads } = this.client;
    const find = (): number | undefined =>
      threads.list(this.id).find(({ following, unread }) => following && unread > 0)?.root;

    for (let hasMore = true; hasMore && find() === undefined;) hasMore = await threads.more(this.id);
    return find();
  }
}
