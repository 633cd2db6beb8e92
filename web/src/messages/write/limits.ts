// Limits of what is written.

/** The longest message that can be sent, in characters. As `maxlength` it would cut a pasted text silently. */
export const CHARS_MAX = 4_000;
