#!/usr/bin/env python3
"""Starts the load inside the apps, and prints the result as `paxos bench` does.

usage: load.py OP CALLERS TOTAL URL...

The callers are spread over the apps. A single caller runs in each app in turn, so two thirds of its calls begin on a follower.
"""
import json
import sys
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor


def run(url: str) -> bytes:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(url, data=b"") as response:
            return bytes(response.read())
    except urllib.error.HTTPError as error:
        sys.exit(f"The load {url} has failed. {error.read().decode(errors='replace')}")


def main(op: str, callers: int, total: int, apps: list[str]) -> None:
    shares = [max(1, (callers + i) // len(apps)) for i in range(len(apps))]
    urls = [f"{app}/load/{op}/{share}/{total // len(apps)}" for app, share in zip(apps, shares, strict=True)]
    began = time.monotonic()
    with ThreadPoolExecutor(min(callers, len(apps))) as pool:
        answers = list(pool.map(run, urls))
    seconds = time.monotonic() - began
    ms = sorted(latency for answer in answers for latency in json.loads(answer))
    print(f"{op} clients={callers}: {len(ms) / seconds:.0f} op/s  "
          f"p50 {ms[len(ms) // 2]:.3f}  p99 {ms[len(ms) * 99 // 100]:.3f}  max {ms[-1]:.3f}   (ms)")


main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4:])
