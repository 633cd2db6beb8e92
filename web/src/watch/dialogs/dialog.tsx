// The frame of the watch page's dialogs.

import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Icon } from "../../core/preact";
import { addStyle } from "../../core/style";
import { t } from "../../words/common";
import css from "./dialog.css" with { type: "text" };

interface Props {
  title: string;
  class?: string;
  /** Called when it has closed, and the browser has put the focus back. */
  close: () => void;
  children: ComponentChildren;
}

export function Dialog({ title, class: extra = "", close, children }: Props): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);

  useLayoutEffect(() => {
    addStyle(css);
    dialog.current?.setAttribute("closedby", "any");
    dialog.current?.showModal();
  }, []);

  return (
    <dialog class={`watch-dialog ${extra}`} aria-label={title} ref={dialog} onClose={close}>
      <div class="watch-dialog-head">
        <h2>{title}</h2>
        <button
          type="button"
          class="plain"
          aria-label={t("close")}
          title={t("close")}
          onClick={() => dialog.current?.close()}
        >
          <Icon name="close" />
        </button>
      </div>
      {children}
    </dialog>
  );
}

/** A labelled field. */
export function Field({ label, children }: { label: string; children: ComponentChildren }): JSX.Element {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is its child
    <label class="field">
      <span class="label">{label}</span>
      {children}
    </label>
  );
}

interface SwitchProps {
  label: string;
  note: string;
  isOn: boolean;
  set: (isOn: boolean) => void;
}

/** A check box with a line that explains it. */
export function Switch({ label, note, isOn, set }: SwitchProps): JSX.Element {
  return (
    <label class="watch-switch">
      <input type="checkbox" checked={isOn} onChange={({ currentTarget }) => set(currentTarget.checked)} />
      <span>{label}</span>
      <span class="note">{note}</span>
    </label>
  );
}
