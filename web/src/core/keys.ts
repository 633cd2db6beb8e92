// Keyboard event interpretation. Pure.

/** The letter a key stands for: what it types, or its place on keyboards of other scripts. */
export function letterOf({ key, code }: Pick<KeyboardEvent, "key" | "code">): string {
  const typed = key.toLowerCase();
  return /^[a-z]$/.test(typed) ? typed : (/^Key([A-Z])$/.exec(code)?.[1]?.toLowerCase() ?? typed);
}

/**
 * Whether a key press in a field for messages sends. On a touch screen Enter begins a new line, as there is no Shift to
 * hold.
 */
export function sends(event: Pick<KeyboardEvent, "key" | "shiftKey" | "ctrlKey" | "metaKey" | "isComposing">, isTouch: boolean): boolean {
  if (event.key !== "Enter" || event.isComposing || event.shiftKey) return false;
  return !isTouch || event.ctrlKey || event.metaKey;
}

/** Whether the page is used by touch. */
export function isTouch(): boolean {
  return matchMedia("(pointer: coarse)").matches;
}
