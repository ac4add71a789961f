"""Prints the average time that a write spends in each stage, as a Markdown table. Called by budget.sh.

usage: budget.py WORK LEADER CLIENTS NODE...

WORK is a directory with the metrics of each node from before and after the run (before.NODE, after.NODE), and with the result of
`paxos bench --json` (result.CLIENTS). LEADER is the id of the leader.
"""
import json
import os
import re
import sys

JOURNAL_ROLES = ("log-acceptor", "log-server")  # of Multi-Paxos and of Raft


def read(path):
    found = {}
    with open(path) as lines:
        for line in lines:
            series = re.match(r"(paxos_(?:log_stage|journal_persist)_duration_seconds_(?:sum|count))\{(.*)\} (\S+)", line)
            if not series:
                continue
            name, labels, value = series.groups()
            kind = re.search(r'paxos_(?:stage|role)="([^"]*)"', labels).group(1)
            kind = "journal" if kind in JOURNAL_ROLES else kind
            key = (kind, name.rsplit("_", 1)[1])
            found[key] = found.get(key, 0) + float(value)
    return found


def main(work, leader, clients, *nodes):
    # Averages in microseconds.
    means = {}
    for node in nodes:
        before, after = (read(os.path.join(work, f"{which}.{node}")) for which in ("before", "after"))
        grown = {key: value - before.get(key, 0) for key, value in after.items()}
        means[node] = {kind: grown[kind, "sum"] / grown[kind, "count"] * 1e6
                       for kind, what in grown if what == "count" and grown[kind, what] > 0}
        for kind in ("journal", "call", "queue", "quorum", "apply") if node == leader else ("journal",):
            if kind not in means[node]:
                metric = "paxos_journal_persist_duration_seconds" if kind == "journal" else "paxos_log_stage_duration_seconds"
                sys.exit(f"budget.py: node {node} recorded no value for '{kind}' in {metric}. The leader was {leader}.")
    with open(os.path.join(work, f"result.{clients}")) as result:
        result = json.load(result)
    lead = means[leader]
    total = int(clients) / result["opsPerSecond"] * 1e6 # each client starts its next write immediately
    # The leader needs one follower for a quorum, so only the faster one counts.
    journal = min(means[node]["journal"] for node in nodes if node != leader)
    stages = [
        ("the app and the wire, there and back", total - lead["call"]),
        ("in the leader: from the call to the proposer, and from the machine to the reply", lead["call"] - lead["queue"] - lead["apply"]),
        ("waiting for a slot", lead["queue"]),
        ("encoding, the wire and the hand-overs between the leader and a follower", lead["quorum"] - journal),
        ("a follower's journal, with its sync", journal),
        ("from the quorum until it is applied", lead["apply"] - lead["quorum"]),
    ]
    print(f"| {result['opsPerSecond']:,.0f} writes/s, {clients} client{'' if clients == '1' else 's'} | µs |")
    print("|---|--:|")
    for name, value in stages:
        print(f"| {name} | {value:,.0f} |" if value >= 0 else f"| {name} | – |")
    print(f"| **all** | **{total:,.0f}** |")
    print()
    if any(value < 0 for _, value in stages):
        print("–: not measurable in this run. The stage is the difference of two averages, and that difference is negative.")
    print(f"Beside it, not in the sum: the leader's own journal, {lead['journal']:,.0f} µs.")


main(*sys.argv[1:])
