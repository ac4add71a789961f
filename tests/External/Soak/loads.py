"""The clients. Each method makes a few calls to one node, and counts the kinds that have succeeded."""
import base64
import contextlib
import json
import random
import socket
import subprocess
import uuid
import zlib

import wire
from small_nodes import HOST, TIMEOUT, Broken, Unavailable

KIB, MIB = 1 << 10, 1 << 20

# Together 36 MiB, of a quota of 48 MiB. A key keeps its size, so an overwrite also works at the quota.
LARGE = {f'large-{i}/value': MIB - KIB for i in range(16)}
MEDIUM = {f'medium-{i}/value': (64, 256)[i % 4 == 0] * KIB for i in range(160)}
ZNODES = {f'/soak-{i}': 512 * KIB for i in range(5)}
REGISTERS = LARGE | MEDIUM

# One transaction rewrites this table of 3 MiB.
TABLE = json.dumps({'then': [{'op': 'put', 'key': f'table/{i}', 'text': 'x' * 50} for i in range(10_000)]}).encode()

KINDS = [
    'writes', 'reads', 'conditional writes', 'failed conditions', 'repeated writes with an idempotency key', 'writes with a time to live',
    'fenced writes', 'transactions that read a large value', 'transactions that read a large value and write', 'refusals at the quota',
    'prefix deletes', 'lists', 'sessions', 'locks', 'decisions', 'watch events', 'writes of znodes', 'reads of znodes', 'events of znodes',
    'unread values', 'unread pages', 'unread transactions', 'unread watches', 'unread replies of ZooKeeper',
    'long transactions', 'unread long transactions',
]


@contextlib.contextmanager
def zookeeper(node):
    """Opens a session. The server ends it after the connection."""
    try:
        connection = wire.Conn(node.zookeeper, 20_000, patience=TIMEOUT)
        with connection.sock:
            if connection.refused:
                raise Unavailable(f'{node.name} refuses a client of ZooKeeper.')
            yield connection
    except (OSError, wire.Silent) as error:
        raise Unavailable(f'{node.name}: {error!r}') from error


def ask(connection, *operation, expected=(0,)):
    connection.send([list(operation)])
    connection.answers()
    last = connection.seen.pop()
    if last == ['closed'] or last[2] == -125:
        raise Unavailable(f'{connection.address} has closed the connection, or is at its quota.')
    if last[2] not in expected:
        raise Broken(f'{connection.address} answers {operation[:2]} with the error {last[2]}.')
    return last[3]


def begin(node, method, target, body=b''):
    """Sends a request, and returns its socket. The kernel buffers little of the answer, as on a slow link."""
    client = socket.socket()
    try:
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 * KIB)
        client.settimeout(TIMEOUT)
        client.connect((HOST, node.http))
        client.sendall(f'{method} {target} HTTP/1.1\r\nHost: {HOST}\r\nContent-Length: {len(body)}\r\n\r\n'.encode() + body)
        return client
    except OSError as error:
        client.close()
        raise Unavailable(f'{node.name}: {error!r}') from error


def peek(client):
    """Returns the start of what has arrived, and leaves it unread."""
    client.setblocking(False)
    with contextlib.suppress(OSError):
        return client.recv(4 * KIB, socket.MSG_PEEK)
    return b''


def group_of(key):
    return key.split('/')[0]


def any_of(keys):
    return random.choice(list(keys))


def reading(key, writes):
    """Returns a transaction that reads a register."""
    more = [{'op': 'put', 'key': f'{group_of(key)}/seen', 'text': '1'}] if writes else []
    return json.dumps({'then': [{'op': 'get', 'key': key}, *more]}).encode()


class Loads:
    def __init__(self, acknowledged, program, ending):
        self.done, self.program, self.ending = acknowledged, program, ending

    def clients(self):
        """Returns the method of each client, and the seconds between its calls."""
        return [
            *[(self.overwrite, 0)] * 4, (self.conditional, 0.1), (self.keyed, 0.1), (self.small, 0.1), (self.transact, 0.1),
            (self.fill, 5), (self.list, 1), (self.session, 1), (self.lock, 10), (self.decide, 0.3), (self.watch, 1), (self.znodes, 0.5),
            (self.slow_readers, 4), (self.slow_watchers, 1), (self.slow_zookeeper, 4), (self.watched_table, 5),
        ]

    def put(self, node, key, headers=None, expected=(200, 201), value=None):
        value = value or random.randbytes(REGISTERS[key])
        answer = node.call('PUT', f'/v1/registers/{key}', value, headers, expected)
        if answer.status != 412:
            self.done.on_written(key, answer.version, value)
        return answer

    def overwrite(self, node):
        self.put(node, any_of(random.choice([LARGE, MEDIUM])))
        self.done.count('writes')

    def conditional(self, node):
        key = any_of(MEDIUM)
        version = self.done.read_register(node, key)
        self.done.count('reads')
        condition = {'If-Match': f'"{version}"'}
        self.done.count('conditional writes', self.put(node, key, condition, (200, 412)).status == 200)
        self.put(node, key, condition, (412,))
        self.done.count('failed conditions')

    def keyed(self, node):
        key, headers = any_of(MEDIUM), {'Idempotency-Key': str(uuid.uuid4())}
        value = random.randbytes(REGISTERS[key])
        first, second = (self.put(node, key, headers, value=value) for _ in range(2))
        self.done.count('repeated writes with an idempotency key', first.version == second.version)

    def small(self, node):
        receipt = f'receipt-{uuid.uuid4().hex}'
        node.call('PUT', f'/v1/registers/{receipt}', b'1')
        self.done.receipts.add(receipt)
        node.call('PUT', f'/v1/registers/expiring-{uuid.uuid4().hex}?ttl=2s', random.randbytes(16 * KIB))
        self.done.count('writes with a time to live')
        node.call('PUT', f'/v1/registers/fenced-{random.randrange(100)}?fence=7', b'1')
        self.done.count('fenced writes')

    def transact(self, node):
        key, writes = any_of(LARGE), random.random() < 0.7

        def read():
            headers = {'Idempotency-Key': str(uuid.uuid4())} if random.random() < 0.5 else {}
            result = json.loads(node.call('POST', '/v1/transactions', reading(key, writes), headers).body)['results'][0]
            return result['version'], base64.b64decode(result.get('value') or '')

        self.done.read(key, read)
        self.done.count('transactions that read a large value' + ' and write' * writes)

    def fill(self, node):
        try:
            for i in range(64):
                if node.call('PUT', f'/v1/registers/filler-{i}', random.randbytes(MIB), expected=(200, 201, 507)).status == 507:
                    self.done.count('refusals at the quota')
                    self.ending.wait(2)
                    break
        finally:
            self.done.count('prefix deletes', json.loads(node.call('DELETE', '/v1/registers?prefix=filler-').body)['deleted'] > 0)

    def list(self, node):
        for target in ('/v1/registers?prefix=medium-&limit=1000', '/v1/decisions?limit=1000', '/v1/locks'):
            node.call('GET', target)
        self.done.count('lists')

    def session(self, node):
        session = json.loads(node.call('POST', '/v1/sessions?timeout=5s').body)['id']
        owned = f'/v1/registers/owned-{session}?session={session}'
        statuses = {
            node.call('PUT', owned, random.randbytes(64 * KIB), expected=(200, 201, 410)).status,
            node.call('PUT', f'/v1/sessions/{session}', expected=(200, 410)).status}
        # The other sessions expire.
        if random.random() < 0.5:
            node.call('DELETE', f'/v1/sessions/{session}', expected=(200, 410))
        self.done.count('sessions', 410 not in statuses)

    def lock(self, node):
        command = [*self.program, 'lock', 'soak', '--endpoints', f'http://{HOST}:{node.http}', '--', 'true']
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.done.count('locks', subprocess.run(command, capture_output=True, timeout=2 * TIMEOUT).returncode == 0)

    def decide(self, node):
        name, value = uuid.uuid4().hex, random.randbytes(30 * KIB).hex()
        self.done.decisions[name] = zlib.crc32(node.call('POST', f'/v1/decisions/{name}', value).body)
        self.done.count('decisions', written=len(value))

    def watch(self, node):
        key, seen = any_of(MEDIUM), b''
        with begin(node, 'GET', f'/v1/registers/{key}?watch=true') as client, contextlib.suppress(OSError):
            if not client.recv(KIB).startswith(b'HTTP/1.1 200'):
                return
            event = f'"version":{self.put(node, key).version},'.encode()
            # After a reset, this event never comes.
            client.settimeout(5)
            while event not in seen and len(seen) < 8 * MIB and (more := client.recv(MIB)):
                seen += more
            self.done.count('watch events', event in seen)

    def create_znode(self, node, path):
        with zookeeper(node) as connection:
            ask(connection, 'create', path, ZNODES[path], [[31, 'world', 'anyone']], 0, expected=(0, -110))

    def read_znode(self, connection, path):
        def read():
            ask(connection, 'sync', path)
            value, stat = ask(connection, 'getData', path, True)
            return stat['version'], value

        self.done.read(path, read)

    def znodes(self, node):
        with zookeeper(node) as connection:
            for path, size in ZNODES.items():
                self.read_znode(connection, path)
                self.done.count('reads of znodes')
                value = random.randbytes(size)
                self.done.on_written(path, ask(connection, 'setData', path, value, -1)['version'], value)
                self.done.count('writes of znodes')
            self.done.count('events of znodes', any(seen[0] == 'event' for seen in connection.seen))

    def slow_readers(self, node):
        """Leaves more answers unread than the heap could hold."""
        kind, request = random.choice([
            ('unread values', lambda: ('GET', f'/v1/registers/{any_of(LARGE)}')),
            ('unread pages', lambda: ('GET', '/v1/registers?prefix=large-')),
            ('unread transactions', lambda: ('POST', '/v1/transactions', reading(any_of(LARGE), writes=True)))])
        self.leave_unread(node, kind, [request() for _ in range(300)], seconds=3)

    def slow_watchers(self, node):
        requests = [('GET', f'/v1/registers?prefix={group_of(key)}/&watch=true') for key in LARGE]
        self.leave_unread(node, 'unread watches', 3 * requests, seconds=15)

    def watched_table(self, node):
        """Each watcher stops reading at another version of the table, and would keep that version and the next ones in memory."""
        with contextlib.ExitStack() as stack:
            clients = []
            while len(clients) < 70 and not self.ending.wait(0.2):
                clients.append(stack.enter_context(begin(node, 'GET', '/v1/registers?prefix=table/&watch=true')))
                with contextlib.suppress(Unavailable):
                    node.call('POST', '/v1/transactions', TABLE)
                    self.done.count('long transactions', written=len(TABLE))
                self.done.count('unread long transactions', b'table/' in peek(clients[-1]))

    def leave_unread(self, node, kind, requests, seconds):
        with contextlib.ExitStack() as stack:
            clients = []
            for request in requests:
                clients.append(stack.enter_context(begin(node, *request)))
                # In a burst, the node would refuse most requests before they have an answer.
                self.ending.wait(0.01)
            self.ending.wait(seconds)
            for client in clients:
                self.done.count(kind, peek(client).startswith(b'HTTP/1.1 200'))

    def slow_zookeeper(self, node):
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(zookeeper(node)) for _ in range(20)]
            for connection in connections:
                connection.send([['addWatch', '/', 1], *(['getData', any_of(ZNODES), False] for _ in range(100))])
            self.ending.wait(6)
            for connection in connections:
                self.done.count('unread replies of ZooKeeper', len(peek(connection.sock)) > KIB)
