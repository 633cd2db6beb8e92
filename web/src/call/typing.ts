// Whether keys are meant as text. A host's action can take a field away from somebody who then types on.

const TEXT_FIELDS = ["textarea", "text", "search"];

/** From entering a text field until the user themselves leaves it. It outlasts a rejoin, which rebuilds the page. */
let isInText = false;

export function meansText(): boolean {
  return isInText;
}

/** Listens for as long as the document lives. A second call adds nothing. */
export function watchTyping(): void {
  for (const type of ["focusin", "input", "pointerdown", "keydown"]) document.addEventListener(type, follow, true);
}

function follow(event: Event): void {
  const fieldType = (event.target as Partial<HTMLInputElement>).type ?? "";
  const isField = TEXT_FIELDS.includes(fieldType);
  if (event.type === "keydown") {
    const { key } = event as KeyboardEvent;
    // Enter completes a field of one line, while the chat's goes on to the next message.
    if (key === "Tab" || key === "Escape" || (key === "Enter" && fieldType === "text")) isInText = false;
  } else if (isField || event.type === "pointerdown") {
    isInText = isField;
  }
}
