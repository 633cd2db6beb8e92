// The page's script. The client keeps the state, and the page draws it again whenever it changes.

import { Client, platform, words } from "@stoa/im";

const byId = (id) => document.getElementById(id);

let client;
/** The id of the conversation that is shown. */
let openId;

async function fetchToken(user) {
  const response = await fetch(`/token?${new URLSearchParams({ user })}`, { method: "POST" });
  const body = await response.json();
  if (!response.ok) throw new Error(body.error);
  return body;
}

async function connect(user) {
  const { url } = await fetchToken(user);

  // A device has one socket, so each tab counts as a device of its own.
  const device = crypto.randomUUID();
  const tokens = async () => ({ token: (await fetchToken(user)).token, device });

  client = new Client({ host: platform(), url, user, tokens });
  client.on("state", drawState);
  client.on("conversations", drawConversations);
  client.on("messages", drawMessages);
  client.start();
}

async function openConversation(id) {
  if (openId !== undefined) client.leave(openId);
  openId = id;

  await client.enter(id);
  drawMessages(id);
}

async function createGroup(name, members) {
  const id = await client.createGroup(name, members);
  const { failed = [] } = client.group(client.conversation(id).group);

  await openConversation(id);
  if (failed.length > 0) throw new Error(`Not added: ${failed.map(({ user }) => user).join(", ")}`);
}

function drawState() {
  byId("login").hidden = true;
  byId("chat").hidden = false;

  const { kind, reason, failure } = client.state;
  const cause = failure === undefined ? "" : ` (${failure.message})`;
  byId("status").textContent = `${client.user}: ${reason ?? kind}${cause}`;
}

function drawConversations() {
  const buttons = client.list().map((conversation) => {
    const unread = conversation.unread > 0 ? ` (${conversation.unread})` : "";
    const button = textElement("button", titleOf(conversation) + unread);
    button.addEventListener("click", () => attempt(() => openConversation(conversation.id)));
    return button;
  });

  byId("conversations").replaceChildren(...buttons);
}

function drawMessages(id) {
  const conversation = client.conversation(id);
  const { log, outgoing } = conversation;
  if (id !== openId || log === undefined) return;

  const stored = log.messages.map(describe);
  const unsent = outgoing.map((message) => `${client.user}: ${words(message)} (${message.failure ?? "sending"})`);
  byId("messages").replaceChildren(...[...stored, ...unsent].map((line) => textElement("li", line)));
  client.read(id);

  byId("title").textContent = titleOf(conversation);
  byId("older").hidden = log.low <= conversation.first;
  byId("thread").hidden = false;
}

function titleOf({ peer, group }) {
  return peer ?? client.group(group)?.name ?? "Group";
}

function describe(message) {
  // Stoa itself posts a tip when a group is created or its members change.
  const tip = message.content?.tip;
  if (tip !== undefined) return `[${[tip.kind, ...(tip.users ?? [])].join(" ")}]`;

  return `${message.sender}: ${words(message)}`;
}

/** What users wrote is set as text, never as HTML. */
function textElement(tag, text) {
  const element = document.createElement(tag);
  element.textContent = text;
  return element;
}

/** Runs what the user asked for, and shows why it failed. */
async function attempt(action) {
  byId("error").textContent = "";
  try {
    await action();
  } catch (error) {
    byId("error").textContent = error.message;
  }
}

function onSubmit(id, action) {
  const form = byId(id);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(form));
    form.reset();
    attempt(() => action(fields));
  });
}

/** Ids are case-sensitive, so this application keeps all of them in lower case. */
function userId(typed) {
  return typed.trim().toLowerCase();
}

onSubmit("login", ({ user }) => connect(userId(user)));
onSubmit("new-private", ({ peer }) => openConversation(client.privateWith(userId(peer)).id));
onSubmit("new-group", ({ name, members }) => createGroup(name, members.split(",").map(userId).filter(Boolean)));
onSubmit("compose", ({ text }) => client.send(openId, { text: { text } }));
byId("older").addEventListener("click", () => attempt(() => client.older(openId)));
