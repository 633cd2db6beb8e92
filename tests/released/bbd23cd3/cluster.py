"""Three nodes that were killed while people wrote. `cluster.py PATH/TO/stoa` makes their data, with 0.4.0's program."""

import contextlib
import http.client
import itertools
import json
import lzma
import os
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

from common import ENV, HERE, Node, command, same, unpack, until

# The stored members name these ports, so they cannot change.
PORTS = (8896, 8920, 8944)
WRITERS = ("ada", "bob", "cem")
GROUP = "g:crowd"
CONFIG = f"""bind = "127.0.0.1"
drain_s = 0
keys.main = "the secret of the main key, for tests only"
rtc = {{ bind = "127.0.0.1", shards = 1 }}
chat.limits = {{ rest_per_second = 100000, backend_per_second = 100000 }}
files.limits.reserve_bytes = 1000000
library.storage.reserve_bytes = 1000000
live.reserve_bytes = 1000000
cluster.peers = {json.dumps([f"127.0.0.1:{port + 10}" for port in PORTS])}
cluster.secret = "the secret of the cluster, for tests only"
"""


class Member(Node):
    """One of the three nodes."""

    def __init__(self, stoa: str, work: Path, port: int) -> None:
        (work / str(port)).mkdir(exist_ok=True)
        super().__init__(stoa, work / str(port))
        self.port, self.url = port, f"http://127.0.0.1:{port}"
        self.config.write_text(CONFIG)

    @contextlib.contextmanager
    def started(self) -> Iterator[None]:
        """Runs the node, and does not wait for it: none becomes ready without a quorum."""
        with open(self.work / "log", "ab") as log:
            words = [self.stoa, *map(str, self.arguments), "--port-base", str(self.port)]
            self.process = subprocess.Popen(words, env=ENV, stdout=log, stderr=log)
        try:
            yield
        finally:
            self.stop(signal.SIGKILL)

    def why_unready(self) -> str:
        try:
            return "" if self.is_ready() else self.send("GET", "/readyz").json().get("detail", "")
        except OSError:
            return ""

    def texts(self) -> dict[str, str]:
        """The group's messages, by their sequence numbers."""
        found: dict[str, str] = {}
        start = "1"
        while start:
            page = self.ask("GET", f"/v1/conversations/{GROUP}/messages?from={start}&limit=100")
            messages = (one for one in page.get("messages", []) if "text" in one.get("content", {}))
            found |= {one["seq"]: one["content"]["text"]["text"] for one in messages}
            start = page.get("next")
        return found


@contextlib.contextmanager
def running(nodes: list[Member]) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for node in nodes:
            stack.enter_context(node.started())
        for node in nodes:
            until(f"the node on port {node.port} to be ready", node.is_ready)
        yield


def members(stoa: str, work: Path) -> list[Member]:
    return [Member(stoa, work, port) for port in PORTS]


def kept() -> dict:
    return json.loads((HERE / "cluster.json").read_text())


def check_agreement(nodes: list[Member]) -> None:
    """Each node has every acknowledged message once, and the same unacknowledged ones as the others."""
    first, *others = (node.texts() for node in nodes)
    same("the messages that were lost", {}, {seq: was for seq, was in kept()["texts"].items() if first.get(seq) != was})
    same("the number of different messages", len(first), len(set(first.values())))
    same("the messages of the other nodes", [first] * len(others), others)
    for node in nodes:
        status = node.ask("GET", "/v1/nodes")
        same("the cluster's id", kept()["cluster"], status["clusterId"])
        (own,) = (one for one in status["nodes"] if one["node"] == status["node"])
        same("the level at which the cluster waits", own["levels"]["lowest"], status["level"]["current"])


def together(stoa: str, work: Path, notes: list[str]) -> None:
    """All three start at once. The backup from before the raise has every message too."""
    unpack("cluster.tar.xz", work)
    with running(nodes := members(stoa, work)):
        check_agreement(nodes)
        same("the outcome of a message", "200", nodes[2].say("cem", GROUP, "After the upgrade.").outcome())

    backup = next(work.glob("*/data/cluster/before-level-6.backup"))
    (work / "restored").mkdir()
    restored = Member(stoa, work / "restored", PORTS[0])
    restored.config.write_text(CONFIG.partition("cluster.peers")[0])
    restored.command("restore", "--data", restored.data, backup)
    with restored:
        found = restored.texts()
    same("what the backup lacks", {}, {seq: was for seq, was in kept()["texts"].items() if found.get(seq) != was})


def late(stoa: str, work: Path, notes: list[str]) -> None:
    """One follower serves nothing alone, and two go on without their leader. That comes late, and held its level."""
    unpack("cluster.tar.xz", work)
    followers = members(stoa, work)
    leader = followers.pop(kept()["leader"])
    first, second = followers
    with first.started():
        until("the first node to say what it waits for", lambda: "most voters run this program" in first.why_unready())
        same("the status of /healthz", 200, first.send("GET", "/healthz").status)
        same("the outcome of a message without a quorum", "503:NoLeader", first.say("ada", GROUP, "Too early.").outcome())

        with running([second]):
            until("the first node to be ready", first.is_ready)
            check_agreement(followers)
            sent = second.say("bob", GROUP, "Written without the third node.").json()

            leader.command("cluster", "level", "hold", "--data", leader.data)
            for words in (["check"], ["serve", "--port-base", leader.port]):
                status, said = command(stoa, *words, "--config", leader.config, "--data", leader.data, env={})
                same(f"whether stoa {words[0]} refuses the hold", (78, True), (status, "level release --data" in said))
            leader.command("cluster", "level", "release", "--data", leader.data)
            with running([leader]):
                same("that message", "Written without the third node.", leader.texts().get(sent["seq"]))
                check_agreement([leader, *followers])


def make(stoa: str, work: Path) -> None:
    """One user writes through each node until all three are killed."""
    nodes = members(stoa, work)
    texts: dict[str, dict[str, str]] = {user: {} for user in WRITERS}

    def write(node: Member, user: str) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):
            for number in itertools.count():
                if (answer := node.say(user, GROUP, words := f"Line {number} of {user}.")).status == 200:
                    texts[user][answer.json()["seq"]] = words

    with running(nodes):
        until("three voters", lambda: [one["role"] for one in nodes[0].ask("GET", "/v1/nodes")["nodes"]] == ["voter"] * 3)
        nodes[0].ask("POST", "/v1/accounts/import", {"accounts": [{"user": user} for user in WRITERS]})
        nodes[0].ask("POST", "/v1/groups/import", {"groups": [{"id": "crowd", "owner": "ada", "members": WRITERS[1:]}]})
        statuses = [node.ask("GET", "/v1/nodes") for node in nodes]
        (leader,) = (at for at, status in enumerate(statuses) if status["leader"] == status["node"])
        writers = [threading.Thread(target=write, args=pair) for pair in zip(nodes, WRITERS, strict=True)]
        for writer in writers:
            writer.start()
        until("some lines of each writer", lambda: min(map(len, texts.values())) >= 40)
        for node in nodes:
            node.process.kill()
    for writer in writers:
        writer.join()

    acknowledged = {seq: words for lines in texts.values() for seq, words in lines.items()}
    facts = {"cluster": statuses[0]["clusterId"], "leader": leader, "texts": acknowledged}
    (HERE / "cluster.json").write_text(json.dumps(facts, indent=1) + "\n")
    flags = ["--sparse", "--hole-detection=raw", "--sort=name", "--owner=0", "--group=0", "--numeric-owner"]
    folders = [str(node.data.relative_to(work)) for node in nodes]
    packed = subprocess.run(["tar", *flags, "-C", work, "-cf", "-", *folders], check=True, capture_output=True)
    (HERE / "cluster.tar.xz").write_bytes(lzma.compress(packed.stdout, preset=9))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        make(os.path.abspath(sys.argv[1]), Path(folder))
