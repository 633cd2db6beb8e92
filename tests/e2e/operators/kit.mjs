// What the tests of operators share: their requests, and an identity provider that we did not write.

import { strict as assert } from "node:assert";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

import Provider from "oidc-provider";

import { chatToken, ok, rest } from "../../harness/chat.mjs";

const CLIENT = { client_id: "stoa console", client_secret: "a secret: with 100% odd + signs" };

/** A token as `stoa token` makes it for the console. */
export const adminToken = () =>
  chatToken({
    sub: "installer",
    im: undefined,
    nodeAdmin: true,
    imAdmin: true,
    video: { roomCreate: true, roomList: true, roomAdmin: true, roomRecord: true },
  });

export const passwordOf = (name) => `password of ${name}`;

export async function addOperator(node, name, role) {
  const added = await rest(node, "POST", "/operators", {
    token: adminToken(),
    body: { name, role, password: passwordOf(name) },
  });
  assert.equal(added.status, 201, JSON.stringify(added.body));
}

/** The token of a new session. */
export async function signIn(node, name, password = passwordOf(name)) {
  return (await ok(node, "POST", "/console/session", { body: { name, password } })).token;
}

/** A call of the server API's room service. The escaped dot must get past neither roles nor audit log. */
export async function roomCall(node, token, method, fields) {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const answer = await fetch(`${node.http}/twirp/livekit%2ERoomService/${method}`, {
    method: "POST",
    headers,
    body: JSON.stringify(fields),
  });
  return { status: answer.status, body: await answer.json() };
}

/** The package `oidc-provider`, with a login form that asks only for a name. */
export class IdentityProvider {
  /** The claims of each person, by subject. */
  people = new Map();
  /** Makes the UserInfo endpoint fail. Only it tells addresses and groups. */
  isUserInfoDown = false;
  /** The subjects that it has given refresh tokens for. */
  offline = [];

  /** Listens, so that nodes can be told the issuer. It answers after `register`. */
  static async start() {
    const provider = new IdentityProvider();
    provider.server = createServer().listen(0, "127.0.0.1");
    await once(provider.server, "listening");
    provider.issuer = `http://127.0.0.1:${provider.server.address().port}`;
    return provider;
  }

  /** The nodes' configuration. */
  get section() {
    return `[operators.oidc]
      issuer = "${this.issuer}"
      client_id = "${CLIENT.client_id}"
      client_secret = "${CLIENT.client_secret}"
      label = "School"
      scopes = ["email", "groups"]
      groups = { moderator = ["support"], viewer = ["staff"] }
      users.admin = ["head@example.org"]`;
  }

  /** The same for accounts. */
  get accountSection() {
    return `[chat.oidc]
      issuer = "${this.issuer}"
      client_id = "${CLIENT.client_id}"
      client_secret = "${CLIENT.client_secret}"
      label = "School"
      scopes = ["email", "profile", "groups"]
      groups = ["staff"]`;
  }

  /** Makes the page at `path` of these nodes a client, which must use PKCE. */
  register(nodes, path = "/console") {
    const key = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" });
    const provider = new Provider(this.issuer, {
      clients: [
        {
          ...CLIENT,
          grant_types: ["authorization_code", "refresh_token"],
          redirect_uris: nodes.map((node) => node.http + path),
        },
      ],
      jwks: { keys: [key] },
      cookies: { keys: ["signs the provider's cookies"] },
      pkce: { required: () => true },
      claims: { email: ["email", "email_verified"], groups: ["groups"], profile: ["name", "preferred_username"] },
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, RefreshToken: 600, Session: 600 },
      // Its own login form loads a font from the internet.
      features: { devInteractions: { enabled: false } },
      findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...this.people.get(sub) }) }),
    });

    provider.on("refresh_token.saved", ({ accountId }) => this.offline.push(accountId));

    const answer = provider.callback();
    this.server.on("request", (request, response) => {
      if (this.isUserInfoDown && request.url === "/me") return response.writeHead(503).end();
      return request.url.startsWith("/interaction/")
        ? interact(provider, request, response)
        : answer(request, response);
    });
  }

  /** Does what a browser does between the console and its return there. Returns the query that it comes back with. */
  async visit(url, subject) {
    const cookies = new Map();
    let next = new URL(url);
    while (next.origin === this.issuer) {
      const form = next.pathname.startsWith("/interaction/") ? { method: "POST", body: `subject=${subject}` } : {};
      const answer = await fetch(next, {
        ...form,
        redirect: "manual",
        headers: { cookie: [...cookies.values()].join("; ") },
      });
      assert.ok(answer.headers.has("location"), await answer.text());

      for (const cookie of answer.headers.getSetCookie()) cookies.set(cookie.split("=")[0], cookie.split(";")[0]);
      next = new URL(answer.headers.get("location"), next);
    }
    return Object.fromEntries(next.searchParams);
  }

  async close() {
    this.server.closeAllConnections();
    this.server.close();
  }
}

async function interact(provider, request, response) {
  const { params, session } = await provider.interactionDetails(request, response);
  // Whoever is logged in comes here only to consent to offline access, and does so at once.
  if (request.method === "GET" && !session) {
    response.setHeader("content-type", "text/html");
    response.end('<form method="post"><input name="subject" autofocus></form>');
    return;
  }

  const accountId = session?.accountId ?? new URLSearchParams(await text(request)).get("subject");
  if (!accountId)
    return provider.interactionFinished(request, response, {
      error: "access_denied",
      error_description: "No name was given.",
    });

  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  await provider.interactionFinished(request, response, {
    login: { accountId },
    consent: { grantId: await grant.save() },
  });
}
