"""Makes one call after another on each node until SIGTERM, and measures the longest wait. Called by probe.sh.

usage: probe.py KINDS URLS

KINDS has `decide` (a new decision), `write` (a register write) or both. Commas separate the items of both lists.
Prints "ready" when the measurement begins. At the end, it prints a line for each kind: KIND LONGEST_MS FAILED_CALLS OPERATIONS.
A failed call is retried, and the wait lasts from the first attempt to the answer.
"""
import http.client
import random
import signal
import sys
import threading
import time
from urllib.parse import urlsplit

PAUSE_S = 0.005  # more calls would take CPU time from the nodes
CALL_TIMEOUT_S = 30
GIVE_UP_S = 1200
WARM_UP_CALLS = 5


class Client(threading.Thread):
    def __init__(self, kind, url):
        super().__init__(daemon=True)
        self.kind = kind
        self.url = url
        self.connection = http.client.HTTPConnection(urlsplit(url).netloc, timeout=CALL_TIMEOUT_S)
        self.longest_s = self.failed = self.operations = 0
        self.is_stopping = self.has_finished = False

    def call(self, method, path):
        """Returns None, or the reason of the failure."""
        try:
            self.connection.request(method, path, b"xxxxxxxx")
            answer = self.connection.getresponse()
            text = answer.read().decode()
            return None if answer.status in (200, 201) else f"HTTP {answer.status} {text.strip()}"
        except (OSError, http.client.HTTPException) as error:
            self.connection.close()
            return repr(error)

    def operate(self):
        request = {"decide": ("POST", f"/v1/decisions/bench/{random.getrandbits(63):016x}"), "write": ("PUT", "/v1/registers/probe")}
        began = time.monotonic()
        while problem := self.call(*request[self.kind]):
            if self.failed == 0:
                print(f"probe.py: the first failed {self.kind} at {self.url}: {problem}", file=sys.stderr)
            self.failed += 1
            if time.monotonic() - began > GIVE_UP_S:
                raise TimeoutError(f"{self.url} did not {self.kind} within {GIVE_UP_S} s: {problem}")
            time.sleep(PAUSE_S)
        self.longest_s = max(self.longest_s, time.monotonic() - began)
        self.operations += 1

    def warm_up(self):
        for _ in range(WARM_UP_CALLS):
            self.operate()
        self.longest_s = self.failed = 0

    def run(self):
        # The last operation starts after the signal, so that even the shortest measurement feels its fault.
        while not self.is_stopping:
            self.operate()
            time.sleep(PAUSE_S)
        self.operate()
        self.has_finished = True


def main(kinds, urls):
    clients = [Client(kind, url) for kind in kinds for url in urls]
    for client in clients:
        client.warm_up()
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    for client in clients:
        client.start()
    print("ready", flush=True)
    signal.sigwait([signal.SIGTERM])
    for client in clients:
        client.is_stopping = True
    for client in clients:
        client.join()
        if not client.has_finished:
            sys.exit(f"probe.py: the client of {client.url} gave up.")
    for kind in kinds:
        longest_s, failed, operations = zip(*((c.longest_s, c.failed, c.operations) for c in clients if c.kind == kind))
        print(kind, f"{max(longest_s) * 1000:.1f}", sum(failed), sum(operations))


main(sys.argv[1].split(","), sys.argv[2].split(","))
