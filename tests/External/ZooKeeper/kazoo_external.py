"""A pytest plugin that runs kazoo's test suite against the servers in $ZK (HOST:PORT,...) instead of starting new ones.

$ZK_KILL and $ZK_CONT are commands that stop and start server {} (1, 2, ...). Without them, the tests that need them are skipped.
"""
import os
import subprocess
import time

import pytest
import kazoo.testing.harness as harness


class Server:
    def __init__(self, number, address):
        self.number, self.address, self.running = number, address, True

    @property
    def client_port(self):
        return int(self.address.rsplit(':', 1)[1])

    def do(self, what):
        command = os.environ.get(what)
        if not command:
            pytest.skip(f'needs ${what}')
        subprocess.run(command.replace('{}', str(self.number)), shell=True, check=True, timeout=60)

    def stop(self):
        if self.running:
            self.do('ZK_KILL')
            self.running = False

    def run(self):
        if not self.running:
            self.do('ZK_CONT')
            self.running = True


class Cluster(list):
    def start(self):
        for s in self:
            s.run()
        time.sleep(1)

    def terminate(self):
        pass


cluster = Cluster(Server(i + 1, a) for i, a in enumerate(os.environ['ZK'].split(',')))


harness.get_global_cluster = lambda: cluster


@pytest.fixture(autouse=True)
def all_up():
    yield
    os.environ.pop('ZOOKEEPER_JAAS_AUTH', None)
    if not all(s.running for s in cluster):
        cluster.start()
