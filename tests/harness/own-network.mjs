// Runs the test file that imports this first in a network namespace of its own, which leads nowhere. Needs root.
//
// Chromium aborts its requests with ERR_NETWORK_CHANGED when the machine gains or loses an address. So a file that lays
// a network must do that out of sight of the browsers of the files that run beside it.

import { spawnSync } from "node:child_process";

/** Without a default route Firefox gathers no candidates. */
const SETUP = `ip link set lo up; ip link add nowhere type veth peer name back; ip link set back up
  ip address add 10.63.0.1/24 dev nowhere; ip link set nowhere up; ip route add default dev nowhere; exec "$@"`;

/** Runs a program in the network that the test was started in, as for apt. */
export const ONLINE = ["nsenter", `--net=/proc/${process.ppid}/ns/net`];

if (!process.env.HAS_OWN_NETWORK) {
  const again = ["sh", "-ec", SETUP, "sh", process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, HAS_OWN_NETWORK: "1" };
  const { status, error } = spawnSync("setpriv", ["--pdeathsig", "TERM", "unshare", "--net", ...again], { env, stdio: "inherit" });
  if (error) throw error;
  process.exit(status ?? 1);
}
