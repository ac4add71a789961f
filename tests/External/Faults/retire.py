"""Decides contested names and retires the old ones, while nodes are killed and replaced. See retire.sh."""
import collections
import contextlib
import http.client
import itertools
import json
import random
import shutil
import sys
import threading
import time

from rot import Node, main, until

CLIENTS = 12
KEPT = 1000
RETIRED, UNDECIDED = 'retired', 'undecided'


def name_of(number: int) -> str:
    return f'order/{number:08}'


def ask(connection: http.client.HTTPConnection, number: int, value: str | None, query: str = '') -> str | None:
    """Returns None if the call fails."""
    try:
        connection.request('POST' if value else 'GET', f'/v1/decisions/{name_of(number)}{query}', value)
        answer = connection.getresponse()
        return {200: answer.read().decode(), 404: UNDECIDED, 410: RETIRED}.get(answer.status)
    except (OSError, http.client.HTTPException):
        connection.close()
        return None


class Retire:
    def __init__(self, nodes: list[Node], count: int, seed: int) -> None:
        self.nodes, self.count, self.random = nodes, count, random.Random(seed)
        self.values: dict[int, str] = {}
        self.turns = itertools.count()
        self.newest = self.sent = self.retired = 0
        self.counts: collections.Counter[str] = collections.Counter()
        self.wrong: list[str] = []

    def check(self, connection: http.client.HTTPConnection, number: int, value: str | None, query: str = '') -> bool:
        was_decided, was_retired = number in self.values, number < self.retired
        answer = ask(connection, number, value, query)
        if answer == RETIRED:
            is_right = number < self.sent
            self.counts['calls for retired names'] += 1
        elif answer == UNDECIDED:
            is_right = not was_decided and not was_retired
        else:
            is_right = answer is None or (self.values.setdefault(number, answer) == answer and not (was_retired and answer == value))
            self.counts['lost contests'] += answer is not None and value is not None and answer != value
        if not is_right:
            self.wrong.append(f'{name_of(number)}: {answer}')
        return answer is not None

    def decide(self) -> None:
        """Two clients get each number. Some calls go back to an old name, or wait for a coming one."""
        connection = random.choice(self.nodes).connect()
        while (number := (turn := next(self.turns)) // 2) < self.count:
            self.newest = max(self.newest, number)
            while not self.check(connection, number, f'{turn}/{random.getrandbits(32)}'):
                time.sleep(0.1)
                connection = random.choice(self.nodes).connect()
            if turn % 5 == 0:
                self.check(connection, random.randrange(number + 1), random.choice([None, f'late/{turn}']))
            if turn % 500 == 0:
                self.counts['waits'] += self.check(connection, number + 20, None, '?wait=1s')

    def retire(self) -> None:
        while self.newest < self.count - 1:
            time.sleep(0.3)
            self.sent = below = max(self.sent, self.newest - KEPT)
            if random.choice(self.nodes).call(f'/v1/decisions?prefix=order/&below={name_of(below)}', 'DELETE'):
                self.retired = below
                self.counts['retirements'] += 1

    def disturb(self, node: Node, replaces: bool) -> None:
        other = next(each for each in self.nodes if each is not node)
        node.process.crash()
        time.sleep(self.random.uniform(0, 2))
        if replaces:
            shutil.rmtree(node.data)
        node.start('--join')
        until(
            lambda: not replaces or node.status().get('state') == 'running'
            or other.run('members', 'replace', node.name, '--endpoints', other.url).returncode == 0,
            f'{node.name} is replaced')
        until(lambda: node.call('/health/ready') and other.status().get('settled'), f'{node.name} has its vote')
        self.counts['replacements' if replaces else 'kills'] += 1

    def verify(self, node: Node) -> tuple[bool, str]:
        until(lambda: node.metric('paxos_decisions_stored') == self.count - self.sent, f'{node.name} keeps exactly the newest decisions')
        with contextlib.closing(node.connect()) as connection:
            answers = [ask(connection, number, None) for number in range(self.count)]
        expected = [RETIRED if number < self.sent else self.values[number] for number in range(self.count)]
        return answers == expected, f'on node {node.name}, {self.sent} names are retired, and {self.count - self.sent} have their values'

    def examine(self, node: Node) -> tuple[bool, str]:
        node.process.stop()
        report = json.loads(node.run('doctor', node.data, '--json').stdout)
        is_whole = not report['problems'] and report['retired'] == [{'prefix': 'order/', 'below': name_of(self.sent)}]
        return is_whole, f'the store of {node.name} is intact, and has the range {report["problems"] or ""}'

    def run(self) -> list[tuple[bool, str]]:
        until(lambda: all(node.call('/health/ready') for node in self.nodes), 'the nodes are ready')
        threads = [threading.Thread(target=work, daemon=True) for work in [self.retire] + [self.decide] * CLIENTS]
        for thread in threads:
            thread.start()
        for turn in itertools.takewhile(lambda turn: turn < 2 or any(thread.is_alive() for thread in threads), itertools.count()):
            time.sleep(2)
            self.disturb(self.random.choice(self.nodes), replaces=turn % 2 == 1)
        last = f'/v1/decisions?prefix=order/&below={name_of(self.sent)}'
        until(lambda: self.nodes[0].call(last, 'DELETE'), 'the last range is retired')
        verdicts = [(not self.wrong, f'each call has got the one value of its name, or "retired" {self.wrong[:5] or ""}')]
        verdicts += [self.verify(node) for node in self.nodes] + [self.examine(node) for node in self.nodes]
        kinds = ('lost contests', 'retirements', 'calls for retired names', 'waits', 'kills', 'replacements')
        return verdicts + [(self.counts[kind] > 0, f'{self.counts[kind]} {kind}') for kind in kinds]


if __name__ == '__main__':
    sys.exit(main(Retire, *sys.argv[1:]))
