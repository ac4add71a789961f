"""The processes of a cluster with a small heap, and HTTP requests to them."""
import collections
import http.client
import os
import re

from programs import Program, read_log

HEAP_BYTES = 384 << 20
GROUPS = 16
HOST = '127.0.0.1'
TIMEOUT = 30

# Only the first segment of a key chooses its group, so that transactions and watches can span keys.
SETTINGS = {
    'DOTNET_GCHeapHardLimit': hex(HEAP_BYTES),
    'PAXOS__REGISTERS__GROUPS': str(GROUPS),
    'PAXOS__REGISTERS__GROUP_SEGMENTS': '1',
}

Answer = collections.namedtuple('Answer', 'status version body')


class Unavailable(Exception):
    """The node is down, overloaded, at its quota or without a leader. The call may have taken effect."""


class Broken(Exception):
    """The cluster has broken a guarantee."""


class Node:
    def __init__(self, name, port, members, program, directory):
        self.name, self.http, self.zookeeper = name, port + 3, f'{HOST}:{port + 6}'
        self.log = os.path.join(directory, f'{name}.log')
        self.command = [
            *program, 'node', '--id', name, '--data', os.path.join(directory, name), '--members', members, '--bootstrap',
            '--http', f'{HOST}:{self.http}', '--zookeeper', self.zookeeper]
        self.process = None

    def start(self):
        self.process = Program(self.command, self.log, SETTINGS)

    def kill(self):
        if self.process:
            self.process.crash()
            self.process = None

    def exit_code(self):
        """None while the process runs, and after kill."""
        return self.process and self.process.poll()

    def lines(self):
        return read_log(self.log).splitlines()

    def memory_errors(self):
        return [line for line in self.lines() if re.search('OutOfMemory|Out of memory', line)]

    def call(self, method, target, body=None, headers=None, expected=(200, 201)):
        connection = http.client.HTTPConnection(HOST, self.http, timeout=TIMEOUT)
        try:
            connection.request(method, target, body, headers or {})
            response = connection.getresponse()
            answer = Answer(response.status, int(response.getheader('ETag', '0').strip('"')), response.read())
        except (OSError, http.client.HTTPException) as error:
            raise Unavailable(f'{self.name}: {error!r}') from error
        finally:
            connection.close()
        if answer.status in expected:
            return answer
        kind = Unavailable if answer.status in (429, 503, 504, 507) else Broken
        raise kind(f'{self.name} answers {method} {target} with {answer.status}: {answer.body[:300].decode(errors="replace")}')


def cluster(port, program, directory):
    members = ','.join(f'{name}={HOST}:{port + i}' for i, name in enumerate('abc'))
    return [Node(name, port + i, members, program, directory) for i, name in enumerate('abc')]
