"""Lets `paxos bench` decide numbered names, and retires the old ones meanwhile. Called by decisions.sh.

usage: retiring.py MODE NUMBERS URLS WORK CLIENTS PAXOS...

fill "KEPT"             makes the first decisions.
keep "DECISIONS KEPT"   goes on to that many, with three kinds of names at once. It keeps one kind, and the newest KEPT of the others.
sweep "KEPT"            compares the rate and the longest wait during one large sweep with the times before and after it.
"""
import contextlib
import http.client
import json
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlsplit

SWEPT = 'The sweep of retired decisions has ended'
KINDS = 3
PROBE_PAUSE_S = 0.005

# `paxos bench` makes up to so many more decisions for each client before it measures.
WARM_UP = 100


class Cluster:
    def __init__(self, urls: str, work: str, clients: str, program: list[str]) -> None:
        self.urls, self.work, self.clients, self.program = urls, Path(work), int(clients), program
        self.retired: set[str] = set()

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(urlsplit(self.urls.split(',')[0]).netloc, timeout=600)

    def call(self, method: str, target: str) -> bytes:
        with contextlib.closing(self.connect()) as connection:
            connection.request(method, target)
            answer = connection.getresponse()
            body = answer.read()
        if answer.status != 200:
            raise SystemExit(f'retiring.py: {method} {target}: {body.decode()}')
        return body

    def runs(self) -> list[str]:
        """Returns the prefix of each run of `paxos bench` that has decisions."""
        found: list[str] = []
        after = ''
        while after is not None:
            page = json.loads(self.call('GET', f'/v1/decisions?prefix=bench/&limit=1000&after={after}'))
            # The names of probe.py have only one slash.
            names = [item['name'] for item in page['items'] if item['name'].count('/') > 1]
            found += [name.rsplit('/', 1)[0] + '/' for name in names[:1]]
            after = f'{found[-1]}~' if names else page['next']
        return found

    def stored(self) -> list[bytes]:
        return [line.split()[1] for line in self.call('GET', '/metrics').splitlines() if line.startswith(b'paxos_decisions_stored')]

    @contextlib.contextmanager
    def load(self, count: int, share: int = 1) -> Iterator[str]:
        """Decides the numbers below the count, and a few more, under the prefix that it yields. It uses 1/share of the clients."""
        before, clients = set(self.runs()), self.clients // share
        total = max(clients, count - min((count + 1) // 2, clients * WARM_UP) + 1)
        options = ['--op', 'decide', '--size', '8', '--clients', str(clients), '--total', str(total), '--endpoints', self.urls]
        with subprocess.Popen([*self.program, 'bench', *options], stdout=subprocess.DEVNULL) as bench:
            while not (new := set(self.runs()) - before) and bench.poll() in (None, 0):
                time.sleep(0.1)
            yield new.pop()
        if bench.returncode:
            raise SystemExit('retiring.py: paxos bench has failed')

    def reach(self, prefix: str, number: int) -> float:
        self.call('GET', f'/v1/decisions/{prefix}{number}?wait=true')
        return time.monotonic()

    def is_decided(self, prefix: str, number: int) -> bool:
        with contextlib.closing(self.connect()) as connection:
            connection.request('GET', f'/v1/decisions/{prefix}{number}')
            return connection.getresponse().status == 200

    def retire(self, prefix: str, below: int) -> None:
        # The numbers have no padding, so each length is a range. The guard would protect the newest ones of each length.
        bounds = {prefix + '~' * length for length in range(1, len(str(below)))} | {f'{prefix}{below}'}
        for bound in bounds - self.retired:
            self.call('DELETE', f'/v1/decisions?prefix={prefix}&below={bound}&force=true')
        self.retired |= bounds

    def sweeps(self) -> list[int]:
        return [(self.work / f'{node}.log').read_text().count(SWEPT) for node in 'abc']


def fill(cluster: Cluster, kept: int) -> None:
    with cluster.load(kept):
        pass


def keep(cluster: Cluster, decisions: int, kept: int) -> None:
    each, step, began = (decisions - kept) // KINDS, kept // 20, time.monotonic()
    cluster.call('DELETE', f'/v1/decisions?prefix={cluster.runs()[0]}&force=true')
    with contextlib.ExitStack() as loads:
        *retired, _ = sorted(loads.enter_context(cluster.load(each, KINDS)) for _ in range(KINDS))
        window = kept // len(retired)
        for made in [*range(window + step, each, step), each]:
            for prefix in retired:
                cluster.reach(prefix, made - 1)
                # Like an app, the script retires up to the newest decision, and does not repeat each step that it has missed.
                if made == each or not cluster.is_decided(prefix, made + step - 1):
                    cluster.retire(prefix, max(1, made - window))
    print(f'{decisions - kept} more decisions at {(decisions - kept) / (time.monotonic() - began):.0f} per second, with retirements')
    # The last sweeps have ended when nothing changes any more.
    before = None
    while before != (before := (cluster.sweeps(), cluster.stored())):
        time.sleep(2)


def probe(cluster: Cluster, waits: list[tuple[float, float]], stop: threading.Event) -> None:
    with contextlib.closing(cluster.connect()) as connection:
        while not stop.wait(PROBE_PAUSE_S):
            began = time.monotonic()
            connection.request('POST', f'/v1/decisions/sweep/{len(waits)}', 'x')
            connection.getresponse().read()
            waits.append((began, time.monotonic() - began))


def sweep(cluster: Cluster, kept: int) -> None:
    old, step, stop = cluster.runs()[0], kept // 100, threading.Event()
    waits: list[tuple[float, float]] = []
    times: list[float] = []
    first = last = 0
    with cluster.load(5 * kept // 2) as prefix:
        threading.Thread(target=probe, args=(cluster, waits, stop), daemon=True).start()
        for made in range(kept // 2, 5 * kept // 2, step):
            times.append(cluster.reach(prefix, made))
            if not first and made >= 5 * kept // 4:
                first, before = len(times) - 1, cluster.sweeps()
                cluster.call('DELETE', f'/v1/decisions?prefix={old}&force=true')
            elif first and not last and all(now > then for now, then in zip(cluster.sweeps(), before, strict=True)):
                last = len(times) - 1
        stop.set()
    last = last or len(times) - 1
    length = min(last - first, first)
    spans = {'before': (first - length, first), 'during': (first, last), 'after': (last, min(last + length, len(times) - 1))}
    for name, (begin, end) in spans.items():
        seconds = times[end] - times[begin]
        longest = max((wait for at, wait in waits if times[begin] <= at < times[end]), default=0)
        print(f'{name} the sweep: {(end - begin) * step / max(seconds, 0.001):.0f} decisions/s for {seconds:.1f} s,', end=' ')
        print(f'longest wait {longest * 1000:.0f} ms')


def main(mode: str, numbers: str, urls: str, work: str, clients: str, *program: str) -> None:
    cluster, counts = Cluster(urls, work, clients, list(program)), [int(number) for number in numbers.split()]
    if mode == 'keep':
        keep(cluster, *counts)
    else:
        (fill if mode == 'fill' else sweep)(cluster, *counts)


if __name__ == '__main__':
    main(*sys.argv[1:])
