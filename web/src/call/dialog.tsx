// The frame of a call's dialogs.

import type { ComponentChild, JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Icon } from "../core/preact";
import { t } from "../words/common";

/** A modal dialog. `content` gets the function that closes it; `closed` is called when the focus is back. */
export function Dialog({
  title,
  content,
  closed,
}: {
  title: string;
  content(close: () => void): ComponentChild;
  closed(): void;
}): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const close = () => dialog.current?.close();

  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    // The backdrop counts as the dialog itself, and so does its padding.
    element?.addEventListener("pointerdown", ({ target, offsetX, offsetY }) => {
      const isInside = offsetX >= 0 && offsetY >= 0 && offsetX < element.offsetWidth && offsetY < element.offsetHeight;
      if (target === element && !isInside) close();
    });
    return close;
  }, []);

  return (
    <dialog ref={dialog} class="settings" aria-label={title} onClose={closed}>
      <header>
        <h2>{title}</h2>
        <button type="button" class="plain" aria-label={t("close")} title={t("close")} onClick={close}>
          <Icon name="close" />
        </button>
      </header>
      {content(close)}
    </dialog>
  );
}
