// Passwords that the console makes for others.

/** Without l, o, 0 and 1, which are confused. There are 32, so that each is equally likely for a random byte. */
const CHARACTERS = "abcdefghijkmnpqrstuvwxyz23456789";
const GROUPS = 5;
const GROUP_LENGTH = 4;

/** A password of 100 random bits that can be read aloud and typed on a phone, such as `k7mq-x2ab-…`. */
export function randomPassword(): string {
  const group = (): string => {
    const bytes = crypto.getRandomValues(new Uint8Array(GROUP_LENGTH));
    return Array.from(bytes, (byte) => CHARACTERS[byte % CHARACTERS.length]).join("");
  };
  return Array.from({ length: GROUPS }, group).join("-");
}
