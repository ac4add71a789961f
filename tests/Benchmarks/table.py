#!/usr/bin/env python3
"""Prints the result tables of `compare`: the medians of all rounds, in Markdown.

usage: table.py ROUNDS RESULTS

RESULTS is a file with one line per measurement: SYSTEM OP CLIENTS OPS_PER_SECOND P50_MS P99_MS.
"""
import collections
import statistics
import sys

SYSTEMS = {
    "app": "app",
    "app-sql": "app, Akka.Persistence.Sql",
    "app-tuned": "app, tuned",
    "ours": "ours",
    "ours-raft": "ours, Raft",
    "ours-sqlite": "ours, paxos.sqlite-journal",
    "ours-dotnetty": "ours, DotNetty",
    "ours-pool": "ours, thread pool",
    "ours-groups": "ours, 64 groups",
    "ours-sql": "ours, Akka.Persistence.Sql",
    "ours-zookeeper": "ours, ZooKeeper's client",
    "etcd": "etcd",
    "zookeeper": "ZooKeeper",
    "dotnext": "DotNext",
    "floor": "floor",
}
RATIOS = [
    ("app", "ours"), ("app", "etcd"), ("app", "app-tuned"), ("app", "dotnext"),
    ("ours-raft", "ours"), ("ours-groups", "ours"), ("ours", "ours-sqlite"), ("ours", "floor"),
    ("ours", "ours-dotnetty"), ("ours", "ours-pool"),
    ("ours", "etcd"), ("ours-raft", "etcd"), ("ours-sql", "etcd"),
    ("ours", "zookeeper"), ("ours-sql", "zookeeper"), ("ours-zookeeper", "zookeeper"),
]
RATIOS += [(system, f"{system}-other") for system in SYSTEMS]
SYSTEMS |= {f"{system}-other": f"{name}, other build" for system, name in SYSTEMS.items()}
NONE = "–"


def read(path):
    """Returns the results as {(op, clients): {system: [[op/s, p50, p99] of each round]}}, in the order of the file."""
    rows = collections.OrderedDict()
    with open(path) as results:
        for line in results:
            system, op, clients, *figures = line.split()
            of_row = rows.setdefault((op, int(clients)), collections.defaultdict(list))
            of_row[system].append([float(figure) for figure in figures])
    return rows


def median(rounds, column):
    return statistics.median(figures[column] for figures in rounds) if rounds else None


def ratio(ours, theirs):
    return NONE if ours is None or not theirs else f"{ours / theirs:.2f}"


def milliseconds(value):
    return NONE if value is None else f"{value:.2f}" if value < 10 else f"{value:.1f}" if value < 100 else f"{value:.0f}"


def throughput(of_row, systems, ratios):
    ops = {system: median(of_row[system], 0) for system in systems}
    yield from (NONE if value is None else f"{value:,.0f}" for value in ops.values())
    yield from (ratio(ops[a], ops[b]) for a, b in ratios)


def latency(of_row, systems):
    for column in (1, 2):
        yield from (milliseconds(median(of_row[system], column)) for system in systems)


def table(rows, heads, cells):
    print(f"| op | clients | {' | '.join(heads)} |")
    print("|---|" + "--:|" * (len(heads) + 1))
    for (op, clients), of_row in rows.items():
        print(f"| {op} | {clients:,} | {' | '.join(cells(of_row))} |")


def main(rounds, path):
    rows = read(path)
    systems = [system for system in SYSTEMS if any(of_row[system] for of_row in rows.values())]
    ratios = [(a, b) for a, b in RATIOS if a in systems and b in systems]
    first, *others = (SYSTEMS[system] for system in systems)
    table(rows, [f"op/s: {first}", *others, *(f"{SYSTEMS[a]} / {SYSTEMS[b]}" for a, b in ratios)],
          lambda of_row: throughput(of_row, systems, ratios))
    print()
    table(rows, [head for percentile in ("p50", "p99") for head in (f"{percentile} ms: {first}", *others)],
          lambda of_row: latency(of_row, systems))
    print()
    print(f"Medians of {rounds} round{'' if rounds == 1 else 's'}; the ratios are those of the medians. `read` is linearizable. `local-read` is not: "
          "ZooKeeper's servers answer it from their own state.")
    if (decide := rows.get(("decide", 1))) and (write := rows.get(("write", 1))):
        relative = (f"{SYSTEMS[system]} {ratio(median(decide[system], 1), median(write[system], 1))}"
                    for system in systems if decide[system])
        print(f"p50 of one client's `decide` relative to its `write`: {'; '.join(relative)}.")
    short = {f"{SYSTEMS[system]}: {op} by {clients:,} clients {len(of_row[system])}"
             for (op, clients), of_row in rows.items() for system in SYSTEMS
             if op != "first-write" and 0 < len(of_row[system]) < rounds}
    if short:
        print("From fewer rounds, since others failed: " + "; ".join(sorted(short)) + ".")


main(int(sys.argv[1]), sys.argv[2])
