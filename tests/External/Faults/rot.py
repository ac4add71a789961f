"""Decides names while bits flip on random nodes. See rot.sh."""
import collections
import contextlib
import glob
import hashlib
import http.client
import json
import os
import random
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from programs import Program, holds_within

HOST, PORT = '127.0.0.1', 24700
IDS = 'abc'
CLIENTS = 24
SECONDS_PER_FLIP = 0.5

# In seconds. This bound only ends a run that is stuck.
PATIENCE = 300

SETTINGS = {'PAXOS__SCRUB__PAUSE': '2s', 'PAXOS__SCRUB__BYTES_PER_SECOND': '8MiB', 'PAXOS__LOG__SNAPSHOT_EVERY_SLOTS': '200'}


class Node:
    def __init__(self, name: str, work: str, program: list[str]) -> None:
        self.name, self.program, self.data = name, program, os.path.join(work, name)
        self.port = PORT + 10 + IDS.index(name)
        self.url = f'http://{HOST}:{self.port}'
        self.start('--bootstrap')

    def start(self, mode: str) -> None:
        members = ','.join(f'{name}={HOST}:{PORT + i}' for i, name in enumerate(IDS))
        command = ['node', '--id', self.name, '--data', self.data, '--members', members, '--http', f'{HOST}:{self.port}', mode]
        self.process = Program([*self.program, *command], f'{self.data}.log', SETTINGS)

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(HOST, self.port, timeout=30)

    def call(self, target: str, method: str = 'GET', body: str | None = None) -> bytes | None:
        """Returns None unless the call succeeds."""
        with contextlib.closing(self.connect()) as connection, contextlib.suppress(OSError, http.client.HTTPException):
            connection.request(method, target, body)
            answer = connection.getresponse()
            return answer.read() if answer.status < 300 else None
        return None

    def status(self) -> dict[str, Any]:
        return dict(json.loads(self.call('/v1/status') or '{}'))

    def metric(self, name: str) -> float:
        lines = (self.call('/metrics') or b'').decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name + '{'))

    def run(self, *command: str) -> 'subprocess.CompletedProcess[str]':
        return subprocess.run([*self.program, *command], capture_output=True, text=True, timeout=PATIENCE, check=False)


def until(condition: Callable[[], object], what: str) -> None:
    if not holds_within(PATIENCE, condition):
        raise SystemExit(f'FAILED: not within {PATIENCE} s: {what}')


def value_of(name: str) -> str:
    return hashlib.sha256(name.encode()).hexdigest()[:24]


class Rot:
    def __init__(self, nodes: list[Node], count: int, seed: int) -> None:
        self.nodes, self.random = nodes, random.Random(seed)
        self.names = [f'order/{self.random.getrandbits(64):016x}' for _ in range(count)]
        self.left = collections.deque(self.names)
        self.counts: collections.Counter[str] = collections.Counter()
        self.wrong: list[str] = []
        self.is_calm = threading.Event()

    def decide(self) -> None:
        connection = random.choice(self.nodes).connect()
        with contextlib.suppress(IndexError):
            while name := self.left.popleft():
                try:
                    connection.request('POST', f'/v1/decisions/{name}', value_of(name))
                    answer = connection.getresponse()
                    body = answer.read().decode()
                    if answer.status != 200:
                        raise OSError(body)
                    if body != value_of(name):
                        self.wrong.append(name)
                except (OSError, http.client.HTTPException):
                    self.left.append(name)
                    connection.close()
                    connection = random.choice(self.nodes).connect()
                    time.sleep(0.1)

    def flip(self) -> None:
        while not self.is_calm.wait(SECONDS_PER_FLIP):
            node = self.random.choice(self.nodes)
            # The snapshots need entries.
            for key in range(10):
                node.call(f'/v1/registers/key-{key}', 'PUT', 'x' * 100)
            path = self.random.choice([f'{node.data}/decisions.db'] * 9 + glob.glob(f'{node.data}/snapshots/*.snapshot')[:1])
            with contextlib.suppress(OSError, ValueError), open(path, 'r+b', buffering=0) as file:
                at = self.random.randrange(os.fstat(file.fileno()).st_size)
                os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, at)[0] ^ 1 << self.random.randrange(8)]), at)
                self.counts['flipped bits'] += 1

    def back_up(self) -> None:
        file = f'{self.nodes[0].data}.backup'
        endpoints = ','.join(node.url for node in self.random.sample(self.nodes, len(self.nodes)))
        until(lambda: self.nodes[0].run('backup', file, '--endpoints', endpoints).returncode == 0, 'a backup')
        os.remove(file)
        self.counts['backups'] += 1

    def replace(self, node: Node) -> None:
        other = next(each for each in self.nodes if each is not node)
        self.counts['repairs'] += int(node.metric('paxos_storage_repairs_total'))
        node.process.crash()
        shutil.rmtree(node.data)
        node.start('--join')
        until(
            lambda: node.status().get('state') == 'running'
            or other.run('members', 'replace', node.name, '--endpoints', other.url).returncode == 0,
            f'{node.name} is replaced')
        until(lambda: node.call('/health/ready') and other.status().get('settled'), f'{node.name} has its vote')
        self.counts['replacements'] += 1

    def stopped(self) -> list[Node]:
        """A bit in the header or the state of a store can stop its node."""
        return [node for node in self.nodes if node.status().get('state') == 'failed']

    def load(self) -> None:
        threads = [threading.Thread(target=self.decide, daemon=True) for _ in range(CLIENTS)]
        # In a store of a few pages, most bits are in the header or the state.
        for thread in threads:
            thread.start()
        until(lambda: len(self.left) < 0.95 * len(self.names), 'the first decisions')
        threading.Thread(target=self.flip, daemon=True).start()
        while any(thread.is_alive() for thread in threads):
            self.back_up()
            stopped = self.stopped()
            self.counts['nodes that have stopped'] += len(stopped)
            self.replace(stopped[0] if stopped else self.random.choice(self.nodes))
            threads[0].join(15)
        self.is_calm.set()

    def listed(self, node: Node) -> dict[str, str]:
        found: dict[str, str] = {}
        after = ''
        while page := json.loads(node.call(f'/v1/decisions?limit=1000&after={after}') or '{}').get('items'):
            found |= {item['name']: item['value'] for item in page}
            after = page[-1]['name']
        return found

    def verify(self, node: Node) -> list[tuple[bool, str]]:
        expected = {name: value_of(name) for name in self.names}
        until(lambda: node.metric('paxos_decisions_stored') == len(expected), f'{node.name} has stored all decisions')
        # Each decision counts at least 100 bytes in a pass, and two passes cover one that has begun after the last flip.
        scrubbed = node.metric('paxos_storage_scrubbed_bytes_total') + 600 * len(expected)
        until(lambda: node.metric('paxos_storage_scrubbed_bytes_total') > scrubbed, f'{node.name} has scrubbed its files')
        until(lambda: not node.metric('paxos_storage_damaged_files'), f'{node.name} has repaired its files')
        self.counts['repairs'] += int(node.metric('paxos_storage_repairs_total'))
        return [(self.listed(node) == expected, f'node {node.name} lists all {len(expected)} decisions with their values')]

    def examine(self, node: Node) -> tuple[bool, str]:
        report = json.loads(node.run('doctor', node.data, '--json').stdout)
        problems = [each['problem'] for each in report['problems'] if 'if this damage ever affects' not in each['wayOut']]
        is_whole = report['decisions'] == len(self.names) and not problems
        return is_whole, f'the store of {node.name} has {report["decisions"]} intact rows {problems or ""}'

    def run(self) -> list[tuple[bool, str]]:
        until(lambda: all(node.call('/health/ready') for node in self.nodes), 'the nodes are ready')
        self.load()
        for node in self.stopped():
            self.replace(node)
        verdicts = [(not self.wrong, 'each call has returned its own value')]
        verdicts += [verdict for node in self.nodes for verdict in self.verify(node)]
        for node in self.nodes:
            node.process.stop()
        verdicts += [self.examine(node) for node in self.nodes]
        print(self.counts['nodes that have stopped'], 'nodes have stopped because of damage')
        kinds = ('flipped bits', 'repairs', 'backups', 'replacements')
        return verdicts + [(self.counts[kind] > 0, f'{self.counts[kind]} {kind}') for kind in kinds]


def main(test: Callable[[list[Node], int, int], Any], count: str, seed: str, work: str, *program: str) -> int:
    nodes = [Node(name, work, list(program)) for name in IDS]
    try:
        verdicts = test(nodes, int(count), int(seed)).run()
    finally:
        for node in nodes:
            node.process.kill()
    for has_passed, text in verdicts:
        print('ok    ' if has_passed else 'FAILED', text)
    return int(not all(has_passed for has_passed, _ in verdicts))


if __name__ == '__main__':
    sys.exit(main(Rot, *sys.argv[1:]))
