// What a field says when its text is too long.

export const en = {
  bytes: "This is too long. At most {count} bytes fit, and some letters take several.",
  characters: "This is too long. At most {count} characters fit.",
} as const;
