// A large account, made by the back end's imports.

import { backendToken, newCmid, ok, privately, text } from "../harness/chat.mjs";

const IMPORT_ROWS_MAX = 500;
const IMPORTS_IN_FLIGHT = 50;

/** The same contacts serve all accounts of a node. */
const contact = (index) => `contact-${index}`;

const chunks = (items, size) =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, index) => items.slice(index * size, (index + 1) * size));

/** Gives a user `count` private conversations, each with one message from the peer. */
export async function importConversations(node, user, count) {
  const token = backendToken();
  const contacts = Array.from({ length: count }, (_, index) => contact(index + 1));

  for (const some of chunks(contacts, IMPORT_ROWS_MAX)) {
    const accounts = some.map((id) => ({ user: id, profile: { name: id.replace("contact-", "Contact ") } }));
    await ok(node, "POST", "/accounts/import", { token, body: { accounts } });
  }

  for (const some of chunks(contacts, IMPORTS_IN_FLIGHT)) {
    await Promise.all(
      some.map(async (sender) => {
        const messages = [{ sender, cmid: newCmid(), content: text(`hello from ${sender}`) }];
        const { rows } = await ok(node, "POST", `/conversations/${privately(user, sender)}/messages/import`, {
          token,
          body: { messages },
        });
        if (rows[0].outcome !== "created") throw new Error(`a message was not imported: ${JSON.stringify(rows[0])}`);
      }),
    );
  }
}
