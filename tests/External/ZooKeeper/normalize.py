#!/usr/bin/python3
"""Removes from a client's output what differs in each run: zxids, times, session ids, addresses and the order of children.

usage: normalize.py ROOT <OUTPUT      ROOT is the node below which the session worked
"""
import re
import sys

REPLACEMENTS = (
    (r"0x[0-9a-f]+", "HEX"),
    (r"\b([cm]time|[cmp][zZ]xid) *[=:].*", r"\1 ..."),
    (r"[A-Z][a-z]{2} [A-Z][a-z]{2} +\d+ [\d:]+ [A-Z]+ \d{4}", "TIME"),
    (r"127\.0\.0\.1:\d+", "ADDRESS"),
    (r"time = -?\d+ msec", "TIME"),
    (r"(?m)^\[zk: [^]]*\] *", ""),
    # Children come in any order, in brackets or on lines of their own.
    (r"(?m)^\[(.*)\]$", lambda match: "[" + ", ".join(sorted(match[1].split(", "))) + "]"),
    (r"(?m)(^\t[^=:\n]+\n)+", lambda match: "".join(sorted(match[0].splitlines(True)))),
)
NOISE = r"Watcher SESSION_EVENT|Connecting to|WATCHER::|[\d: ,-]+:ZOO_"

text = sys.stdin.read().replace(sys.argv[1], "ROOT")
for old, new in REPLACEMENTS:
    text = re.sub(old, new, text)
lines = [line.rstrip() for line in text.split("\n") if line.strip() and not re.match(NOISE, line)]
# A thread of its own prints the events, so they can be anywhere.
events = sorted(line for line in lines if line.startswith("WatchedEvent"))
print("\n".join([line for line in lines if not line.startswith("WatchedEvent")] + events))
