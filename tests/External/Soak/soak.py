"""Runs the clients of loads.py while nodes are killed, and judges the run. See run.sh."""
import itertools
import random
import shutil
import signal
import sys
import tempfile
import threading
import time
import traceback

from acknowledged import Acknowledged
from loads import KINDS, MIB, REGISTERS, ZNODES, Loads, zookeeper
from small_nodes import HEAP_BYTES, Broken, Unavailable, cluster

FAULTS = ['restarts of one node under load', 'restarts of all nodes under load']

# In seconds. These bounds only end a run that is stuck.
PATIENCE = 180
OVERTIME = 900


class Soak:
    def __init__(self, nodes, program, seconds, heaps):
        self.nodes, self.seconds, self.wanted_bytes = nodes, seconds, heaps * HEAP_BYTES
        self.done, self.ending = Acknowledged(), threading.Event()
        self.loads = Loads(self.done, program, self.ending)
        self.problems = []

    def check(self):
        for node in self.nodes:
            if errors := node.memory_errors():
                raise Broken(f'{node.name} has run out of memory: {errors[0][:500]}')
            if (code := node.exit_code()) is not None:
                raise Broken(f'{node.name} has exited with {code}:\n' + '\n'.join(node.lines()[-10:]))
        if self.problems:
            raise Broken(self.problems[0])

    def wait(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            time.sleep(0.5)
            self.check()

    def insist(self, call, *arguments):
        """Repeats a call until the node serves it."""
        end = time.monotonic() + PATIENCE
        while True:
            try:
                return call(*arguments)
            except Unavailable as error:
                if time.monotonic() > end:
                    raise Broken(f'A node does not serve for {PATIENCE} s. {error}') from error
                self.wait(0.5)

    def restart(self, nodes, down_seconds=0):
        self.check()
        for node in nodes:
            node.kill()
        self.wait(down_seconds)
        self.start(nodes)

    def start(self, nodes):
        for node in nodes:
            node.start()
        for node in self.nodes:
            self.insist(node.call, 'GET', '/health/ready')

    def fill(self):
        self.start(self.nodes)
        for key in REGISTERS:
            self.insist(self.loads.put, self.nodes[0], key)
        for path in ZNODES:
            self.insist(self.loads.create_znode, self.nodes[0], path)

    def client(self, call, pause):
        while not self.ending.wait(pause):
            try:
                call(random.choice(self.nodes))
            except Unavailable:
                self.ending.wait(0.2)
            except Exception as error:
                self.problems.append(str(error) if isinstance(error, Broken) else traceback.format_exc())
                return

    def is_enough(self):
        return self.done.bytes >= self.wanted_bytes and all(self.done.counts[kind] for kind in KINDS + FAULTS)

    def load(self):
        began = time.monotonic()
        clients = [threading.Thread(target=self.client, args=client, daemon=True) for client in self.loads.clients()]
        for client in clients:
            client.start()
        for number in itertools.count():
            # The logs grow before each restart, and so does what a node must replay.
            self.wait(min(25, 5 + self.seconds / 10))
            is_all = number % 4 == 1
            victims = self.nodes if is_all else [random.choice(self.nodes)]
            print(f'{time.monotonic() - began:4.0f} s, {self.done.bytes // MIB} MiB: kill -9', *(node.name for node in victims))
            self.restart(victims, 0 if is_all else random.uniform(0, 10))
            self.done.count(FAULTS[is_all])
            if time.monotonic() - began >= self.seconds + (0 if self.is_enough() else OVERTIME):
                break
        self.ending.set()
        for client in clients:
            client.join(PATIENCE)

    def verify(self):
        """Every node replays its log, and must then have all that was acknowledged."""
        self.restart(self.nodes)
        for node in self.nodes:
            for key in REGISTERS:
                self.insist(self.done.read_register, node, key)
            self.insist(self.done.check_receipts, node)
            self.insist(self.verify_znodes, node)
            self.insist(self.loads.overwrite, node)
        for name, node in zip(list(self.done.decisions), itertools.cycle(self.nodes)):
            self.insist(self.done.check_decision, node, name)
        self.check()

    def verify_znodes(self, node):
        with zookeeper(node) as connection:
            for path in ZNODES:
                self.loads.read_znode(connection, path)

    def run(self):
        """Returns each verdict and its text."""
        try:
            self.fill()
            self.load()
            self.verify()
        except Broken as error:
            # A client may see the effect before the log is checked.
            causes = [f'{node.name}: {line[:300]}' for node in self.nodes for line in node.memory_errors()[:2]]
            return [(False, '\n'.join([f'after {self.done.bytes // MIB} MiB: {error}', *causes]))]
        finally:
            self.ending.set()
        return [
            (True, 'no node has run out of memory or exited, and each has become ready after each restart'),
            (bool(self.done.receipts), f'no acknowledged write is lost, also none of {len(self.done.receipts)} that were written once'),
            (self.done.bytes >= self.wanted_bytes, f'{self.done.bytes // MIB} MiB are written, of at least {self.wanted_bytes // MIB} MiB'),
            *((self.done.counts[kind] > 0, f'{self.done.counts[kind]} {kind}') for kind in KINDS + FAULTS)]


def main(seconds, heaps, port, *program):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    directory = tempfile.mkdtemp(prefix='paxos-soak-')
    nodes = cluster(int(port), program, directory)
    try:
        verdicts = Soak(nodes, program, int(seconds), int(heaps)).run()
    finally:
        for node in nodes:
            node.kill()
            shutil.rmtree(f'{directory}/{node.name}', ignore_errors=True)
    for has_passed, text in verdicts:
        print('ok    ' if has_passed else 'FAILED', text)
    failed = sum(not has_passed for has_passed, _ in verdicts)
    if failed:
        print(f'The logs of the nodes are in {directory}.')
    else:
        shutil.rmtree(directory)
    print(f'{len(verdicts) - failed} passed, {failed} failed')
    return int(failed > 0)


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
