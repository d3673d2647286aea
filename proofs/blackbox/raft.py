"""Raft in Python, as a template for `bisim-blackbox -- python3 raft.py`.

`Server` is Figure 2 of "In Search of an Understandable Consensus Algorithm" (Ongaro and
Ousterhout, 2014), with the paper's section numbers. Replace it by your own. `main` speaks the
protocol of docs/blackbox-protocol.md. Print your own text to standard error.
"""

from __future__ import annotations

import json
import random
import sys
from typing import Any

Json = dict[str, Any]

HEARTBEAT = 3  # The ticks between two heartbeats.
ELECTION = range(10, 20)  # The ticks without a leader after which a server starts an election.
MAX_ENTRIES = 2  # The most entries in a message. A small batch shows more bugs.


class Server:
    """One server. It has no socket, disk or clock, and its only randomness comes from the seed."""

    def __init__(self, me: int, servers: int, seed: int, disk: Json | None) -> None:
        self.me = me
        self.peers = [peer for peer in range(servers) if peer != me]
        self.majority = servers // 2 + 1
        self.random = random.Random(seed)
        self.outbox: list[tuple[int, Json]] = []

        # This state survives a restart. An entry is a term and a command; the first has index 1.
        self.term: int = disk["term"] if disk else 0
        self.voted_for: int | None = disk["voted_for"] if disk else None
        self.log: list[list[int]] = disk["log"] if disk else []

        self.role = "follower"
        self.commit = 0
        self.timer = self.random.choice(ELECTION)
        self.votes: set[int] = set()
        self.next_index: dict[int, int] = {}
        self.match_index: dict[int, int] = {}

    def disk(self) -> Json:
        """Returns the state to save."""
        return {"term": self.term, "voted_for": self.voted_for, "log": list(self.log)}

    def tick(self) -> None:
        """Sends heartbeats or starts an election, if the timer expires (5.2)."""
        self.timer -= 1
        if self.timer > 0:
            return
        if self.role == "leader":
            self.heartbeat()
            return
        self.term += 1
        self.role, self.voted_for, self.votes = "candidate", self.me, set()
        self.timer = self.random.choice(ELECTION)
        for peer in self.peers:
            self.send(peer, "request_vote", last=self.last_entry())
        self.count_vote(self.me)

    def propose(self, command: int) -> None:
        """Appends a client's command to the leader's log (5.3)."""
        self.log.append([self.term, command])
        self.advance_commit()  # A single server is its own majority.
        self.heartbeat()

    def receive(self, sender: int, message: Json) -> None:
        """Handles a message. A later term ends a candidacy or a leadership (5.1)."""
        if message["term"] > self.term:
            if self.role == "leader":
                self.timer = self.random.choice(ELECTION)
            self.term, self.role, self.voted_for = message["term"], "follower", None
        is_current = message["term"] == self.term

        if message["type"] == "request_vote":
            self.send(sender, "vote", granted=is_current and self.vote(sender, message["last"]))
        elif message["type"] == "append_entries":
            self.send(sender, "appended", match=self.append(message) if is_current else None)
        elif message["type"] == "vote" and is_current and self.role == "candidate":
            if message["granted"]:
                self.count_vote(sender)
        elif message["type"] == "appended" and is_current and self.role == "leader":
            self.track(sender, message["match"])

    def vote(self, candidate: int, last: list[int]) -> bool:
        """Votes once in a term, and only for a log that is not behind its own (5.2, 5.4.1)."""
        if self.voted_for not in (None, candidate) or last < self.last_entry():
            return False
        self.voted_for = candidate
        self.timer = self.random.choice(ELECTION)
        return True

    def count_vote(self, voter: int) -> None:
        """Counts a vote, in a set because it may arrive twice. A majority makes a leader (5.2)."""
        self.votes.add(voter)
        if len(self.votes) >= self.majority:
            self.role = "leader"
            self.next_index = dict.fromkeys(self.peers, len(self.log) + 1)
            self.match_index = dict.fromkeys(self.peers, 0)
            self.heartbeat()

    def heartbeat(self) -> None:
        """Writes to each follower, which prevents elections and repeats lost entries."""
        self.timer = HEARTBEAT
        for peer in self.peers:
            self.send_entries(peer)

    def send_entries(self, peer: int) -> None:
        """Sends the entries that a follower seems to lack (5.3)."""
        prev = self.next_index[peer] - 1
        self.send(
            peer,
            "append_entries",
            prev=[self.term_at(prev), prev],
            entries=self.log[prev : prev + MAX_ENTRIES],
            commit=self.commit,
        )

    def append(self, request: Json) -> int | None:
        """Stores a leader's entries. Returns how far the logs are equal, or None to reject."""
        self.role = "follower"
        self.timer = self.random.choice(ELECTION)
        prev_term, prev = request["prev"]
        if self.term_at(prev) != prev_term:
            return None
        for index, entry in enumerate(request["entries"], start=prev + 1):
            # Truncate only at a conflict. A delayed request must not remove acknowledged entries.
            if self.term_at(index) != entry[0]:
                self.log[index - 1 :] = [entry]
        match: int = prev + len(request["entries"])
        self.commit = max(self.commit, min(request["commit"], match))
        return match

    def track(self, peer: int, match: int | None) -> None:
        """Records a follower's response, which may be old or a duplicate (5.3)."""
        old_next = self.next_index[peer]
        if match is None:
            self.next_index[peer] = max(self.match_index[peer] + 1, old_next - 1)
        else:
            self.match_index[peer] = max(self.match_index[peer], match)
            self.next_index[peer] = self.match_index[peer] + 1
            self.advance_commit()
        # Send more only after a change. Otherwise one duplicate would double all later requests.
        if self.next_index[peer] != old_next and self.next_index[peer] <= len(self.log):
            self.send_entries(peer)

    def advance_commit(self) -> None:
        """Commits up to the last entry that a majority has, if it is of this term (5.4.2)."""
        index = sorted([len(self.log), *self.match_index.values()])[-self.majority]
        if self.term_at(index) == self.term:
            self.commit = max(self.commit, index)

    def term_at(self, index: int) -> int:
        """Returns the term of the entry at an index, or 0 if there is none."""
        return self.log[index - 1][0] if 1 <= index <= len(self.log) else 0

    def last_entry(self) -> list[int]:
        """Returns the term and index of the last entry. A greater pair is a more recent log."""
        return [self.term_at(len(self.log)), len(self.log)]

    def send(self, peer: int, kind: str, **fields: object) -> None:
        """Queues a message, with the current term."""
        self.outbox.append((peer, {"type": kind, "term": self.term, **fields}))


def main() -> None:
    """Answers each line of the standard input with one line."""
    shown: Json = {}
    for line in sys.stdin:
        request = json.loads(line)
        if request["type"] == "start":
            server = Server(request["id"], request["servers"], request["seed"], request["disk"])
            shown = {}
        elif request["type"] == "tick":
            server.tick()
        elif request["type"] == "receive":
            server.receive(request["from"], request["message"])
        elif request["type"] == "propose":
            server.propose(request["command"])

        state = {
            "disk": server.disk(),
            "leads": server.role == "leader",
            "term": server.term,
            "log": list(server.log),
            "commit": server.commit,
        }
        # The whole state would do too, but the changes alone are quicker to write.
        reply = {key: value for key, value in state.items() if shown.get(key) != value}
        if server.outbox:
            reply["send"], server.outbox = server.outbox, []
        shown = state
        sys.stdout.write(json.dumps(reply) + "\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main()
