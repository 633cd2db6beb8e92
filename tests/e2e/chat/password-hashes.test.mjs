// Accounts that move in with the password hashes of another system.

import { strict as assert } from "node:assert";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";

import { backendToken, ok, rest } from "../../harness/chat.mjs";
import { stoa } from "../../harness/cluster.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";

const PASSWORD = "pässword";
/** Of `PASSWORD`, at low costs, by Python's bcrypt, argon2-cffi, Django, Werkzeug, passlib and hashlib. */
const HASHES = {
  "bcrypt-2a": "$2a$04$48/wBJCGqR7BbJfYjFJ/W.eM6IlkNz56p6omfqaqvRayS0OPzZOVO",
  "bcrypt-2b": "$2b$04$KnU85b6GLzSv8je5eZKwIeMZcrP1sd8yni7PPhqKaciMg3UhChIli",
  "bcrypt-2y": "$2y$04$DtND7ApkiTuhEYKkCCBa8ei2wTAYvBurNeFziLsugXqS/8QydmPWe",
  "argon2id": "$argon2id$v=19$m=64,t=1,p=4$z9DmBL54cHxGc6R9gP2z9g$16oVVzQ3iR7rEMPA9eAHyg",
  "argon2i": "$argon2i$v=19$m=64,t=1,p=1$v3FrA1TuE+fFG5tTlZ1DCA$vSbj+Sy36ke7e0FjeQLpwQ",
  "argon2d-unversioned": "$argon2d$m=64,t=1,p=1$c2FsdHNhbHQ$2JAchlIy4gcJvTrCPOZumg",
  "django-argon2": "argon2$argon2id$v=19$m=64,t=2,p=8$d1hCZUx1YWVXYlhsbVIyNkNGSUt3Yg$3YDgD7jpjpnifqbyk5TlQGXITJLFc19rJwV+Hmf7fxY",
  "django-bcrypt": "bcrypt$$2b$04$4g38TQfIa6kFaUoh/7yI5egfsmFCVnWRFxqW6a63rUeyCwOZxyepO",
  "django-bcrypt-sha256": "bcrypt_sha256$$2b$04$1FzvPnrLftT6HtlM2XFRnebFppuyZX5EASa3xVBFCrdvIRs4kg0s2",
  "django-sha256": "pbkdf2_sha256$1000$owmC0EyNVoZTjVn2q2SnzS$sPhPaTKfYZjQq7X0df4kVsQf7rw/Rbg8RIyOxeIYqik=",
  "django-sha1": "pbkdf2_sha1$1000$MXghrgKPHqzpT2ncAC5SxT$qDN5mxEEK6dyLuRZNzN4IgTp7+0=",
  "werkzeug": "pbkdf2:sha256:1000$Nt4GshBD$26b2f605e1fb83dabc54cefc6ec7507629e76c8877840ae60fb55149b5dfde7b",
  "passlib-sha1": "$pbkdf2$1000$............$sIMABJ9dW/D.oUQLUVmlXR1/RpQ",
  "passlib-sha256": "$pbkdf2-sha256$1000$.j.n9F7L.X.vde6915rzng$d5abdIjFGgQ59zKXc.R8XdtW8mWXvlBKFVhMa1eDjas",
  "phc-sha512": "$pbkdf2-sha512$i=1000,l=32$c2FsdHNhbHQ$NUaxNiFiJBY94IDtL6cIb6Ny+yrX1nlX+ZMh+2LNA1I",
};
const BCRYPT_OF_ABC = "$2b$04$exCmKKwW6xds20FxMyYEv.l.hX36K31.Wu54zlDwYcFVjcfcftwYa";
const BCRYPT_OF_NOTHING = "$2b$04$O987HDxzY2iR2cL0.qzRDuqPCyHy2RnUrnknfvltECbp4vyKL2C7a";
const PBKDF2_OF_NOTHING = "pbkdf2_sha256$1000$salt$lPtWrz6iLl0+0bBUCFsTbKMBt12LQGyALEiUefJzh8Y=";
const BCRYPT_OF_72_X = "$2b$04$sWnpxEvVjzEkt2U5FImV4e.ce2bKpuhxp2xyQiw68r0taHxpxTIKm";

const shared = stage({ node: { config: "chat.sign_up = true\nchat.limits.failed_logins_per_minute = 1000" } });

async function importAccounts(node, accounts) {
  return (await ok(node, "POST", "/accounts/import", { token: backendToken(), body: { accounts } })).accounts;
}

const logIn = (user, password, device = "phone") => rest(shared.node, "POST", "/sessions", { body: { user, password, device } });

/** The users of `HASHES` whose rows have the imported hash. */
async function stillImported() {
  const backup = join(shared.node.data, "rows.backup");
  await rm(backup, { force: true });
  await stoa("backup", "--url", shared.node.http, backup);
  const rows = await readFile(backup);
  return Object.keys(HASHES).filter((user) => rows.includes(HASHES[user]));
}

scenario("an imported hash admits only its password, and the first login replaces it", shared, async () => {
  const users = Object.keys(HASHES);
  const imported = await importAccounts(shared.node, users.map((user) => ({ user, passwordHash: HASHES[user] })));
  assert.deepEqual(imported, users.map((user) => ({ user, outcome: "created" })));

  for (const user of users) assert.equal((await logIn(user, "password")).body.code, 3040, user);
  assert.deepEqual(await stillImported(), users);

  const { body: earlier } = await rest(shared.node, "POST", "/sessions", { token: backendToken(), body: { user: "werkzeug", device: "desk" } });
  for (const user of users) assert.equal((await logIn(user, PASSWORD)).status, 200, user);
  assert.deepEqual(await stillImported(), []);
  assert.equal((await logIn("werkzeug", PASSWORD)).status, 200);
  assert.equal((await logIn("werkzeug", "password")).body.code, 3040);
  await ok(shared.node, "GET", "/accounts/werkzeug", { token: earlier.accessToken });
});

scenario("a short or overlong password goes on working, and an empty one never does", shared, async () => {
  const hashes = { short: BCRYPT_OF_ABC, empty: BCRYPT_OF_NOTHING, blank: PBKDF2_OF_NOTHING, long: BCRYPT_OF_72_X };
  await importAccounts(shared.node, Object.entries(hashes).map(([user, passwordHash]) => ({ user, passwordHash })));

  const attempts = [["short", "abc"], ["short", "abc"], ["long", `${"x".repeat(72)} typo`], ["long", `${"x".repeat(72)} end`]];
  for (const [user, password] of attempts) assert.equal((await logIn(user, password)).status, 200, password);

  for (const user of ["empty", "blank"]) {
    for (const password of ["", "\0", `${"\0".repeat(72)}x`]) {
      assert.equal((await logIn(user, password)).body.code, 3040, `${user} with ${JSON.stringify(password)}`);
    }
  }
});

scenario("a hash that is unknown, damaged or too costly is refused with its field and cause", shared, async () => {
  const cases = [
    ["5f4dcc3b5aa765d61d8327deb882cf99", /no hash of bcrypt/],
    ["scrypt:32768:8:1$salt$00", /no hash of bcrypt/],
    [HASHES["bcrypt-2b"].replace("2b", "2x"), /no hash of bcrypt/],
    [HASHES["bcrypt-2b"].slice(0, 50), /bcrypt hash is malformed/],
    [HASHES["bcrypt-2b"].replace("$04", "$16"), /cost is 16, more than 15/],
    [HASHES.argon2id.replace("m=64", "m=1048576"), /memory in KiB is 1048576/],
    [HASHES.argon2id.replace("t=1", "t=4000000000"), /times its passes/],
    [HASHES.argon2id.replace(/\$[^$]*$/, ""), /argon2 hash is malformed/],
    [HASHES["django-sha256"].replace("1000", "5000001"), /iterations is 5000001/],
    [HASHES["django-sha256"].replace("1000", "0"), /PBKDF2 hash is malformed/],
    [HASHES.werkzeug.slice(0, -2), /PBKDF2 hash is malformed/],
    [HASHES.werkzeug.replace("sha256", "md5"), /supported with SHA-1/],
    [HASHES["django-sha256"].replace("1000$", `1000$${"s".repeat(512)}`), /more than 512 bytes/],
  ];
  const rows = await importAccounts(shared.node, cases.map(([passwordHash], index) => ({ user: `bad${index}`, passwordHash })));
  for (const [index, { outcome, message }] of rows.entries()) {
    assert.equal(outcome, "refused", cases[index][0]);
    assert.match(message, /passwordHash/);
    assert.match(message, cases[index][1]);
  }

  const account = { user: "both", passwordHash: HASHES.werkzeug };
  assert.match((await importAccounts(shared.node, [{ ...account, password: PASSWORD }]))[0].message, /not both/);
  assert.match((await rest(shared.node, "POST", "/accounts", { body: account })).body.detail, /passwordHash.*only a back end/);
});
