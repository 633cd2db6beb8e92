// Message forwarding.

import { type Client, type Content, type Message, privateConversation } from "@stoa/im";
import { h, setText, show } from "../../core/dom";
import { isWithin, scope } from "../communities";
import { fullTitle, lineText } from "../format";
import { avatar, iconButton } from "../parts";
import { withNames } from "./mention";
import { t } from "../../words/messages-later";

const CHOICES_MAX = 50;

/** The panel where the conversation is chosen. `sent` is called with it. */
export class ForwardView {
  readonly element: HTMLElement;
  private readonly what = h("span", { class: "talk-line" });
  private readonly list = h("ul", { class: "people-rows", attrs: { "aria-label": t("forwardTo") } });

  constructor(
    private readonly client: Client,
    private readonly sent: (id: string) => void,
  ) {
    const close = iconButton("close", t("doNotForward"), () => show(this.element, false));
    this.element = h("div", { class: "forward" }, h("div", { class: "aside" }, this.what, close), this.list);
    show(this.element, false);
  }

  /** Asks where the message is to go. */
  open(message: Message, caption?: Message): void {
    setText(this.what, t("forwardWhat", { text: lineText(message, (user) => this.client.name(user)).slice(0, 60) }));
    const { client } = this;
    const friends = [...client.roster.friends.keys()].map((user) => client.conversation(privateConversation(client.user, user)));
    const ids = new Set([...client.list(), ...friends].filter((one) => isWithin(one, scope.community)).map(({ id }) => id));
    this.list.replaceChildren(...[...ids].slice(0, CHOICES_MAX).map((id) => this.row(id, message, caption)));
    show(this.element, true);
    this.list.querySelector("button")?.focus();
  }

  private row(id: string, message: Message, caption?: Message): HTMLElement {
    const { client } = this;
    const conversation = client.conversation(id);
    const { peer } = conversation;
    const name = fullTitle(client, conversation);
    const click = () => {
      show(this.element, false);
      const content = copyOf(client, message);
      if (content === undefined) return;
      void client.queueContent(id, withCaption(content, caption && copyOf(client, caption)?.text?.text));
      this.sent(id);
    };
    return h("li", {}, h("button", { class: "talk", attrs: { type: "button", "aria-label": name }, on: { click } }, avatar(name, undefined, peer ?? name), h("span", { class: "talk-name", text: name, attrs: { dir: "auto" } })));
  }
}

/** A copy mentions nobody, so its readers would see the ids. */
function copyOf(client: Client, { content, options }: Message): Content | undefined {
  if (!content?.text?.text) return content;
  return { text: { ...content.text, text: withNames(content.text.text, options, (user) => client.profiles.name(user) || user) } };
}

/** A file and the caption that followed it as a message of its own are forwarded as one message. */
function withCaption(content: Content, text: string | undefined): Content {
  if (text === undefined) return content;
  const { image, video, voice, file = voice && { file: voice.file } } = content;
  return { text: { text, attachments: [{ image, video, file }] } };
}
