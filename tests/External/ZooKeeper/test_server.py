"""What the differential test cannot compare, because Apache's server does something else, fails, or needs another state.

usage: ./nodes.sh with 3 ./server.sh
"""
import os
import random
import socket
import struct
import subprocess
import time

import pytest

from wire import Conn, Silent, buffer, flag, i32, i64, word

OPEN = [[31, 'world', 'anyone']]
SERVERS = os.environ['ZK'].split(',')
ROOT = f'/server-{os.getpid()}'


def connect(address=SERVERS[0], timeout=30000, **old):
    """Returns a connection, and waits for a server that has just started."""
    end = time.time() + 60
    while True:
        try:
            c = Conn(address, timeout, **old)
            if not c.refused:
                return c
        except (OSError, Silent):
            pass
        assert time.time() < end, f'{address} accepts no session'
        time.sleep(0.2)


def ask(c, *ops):
    c.seen = []
    c.send(list(ops))
    c.answers()
    return [reply[2] if reply[0] == 'reply' else reply[0] for reply in c.seen]


def servers(command, numbers):
    for number in numbers:
        subprocess.run(os.environ[command].replace('{}', str(number)), shell=True, check=True, timeout=120)


@pytest.fixture(scope='module', autouse=True)
def root():
    assert ask(connect(), ['create', ROOT, '', OPEN, 0]) == [0]


@pytest.fixture(autouse=True)
def still_serving():
    """No test may end a server, or make it useless for others."""
    yield
    for address in SERVERS:
        c = connect(address)
        assert ask(c, ['setData', ROOT, 'x', -1], ['sync', '/'], ['getData', ROOT, False]) == [0, 0, 0]
        c.drop()


def test_requests_that_break_apache_are_refused():
    c = connect()
    assert ask(c, ['createTTL', ROOT + '/ttl', '', OPEN, 0, -1]) == [-8]
    assert ask(c, ['check', ROOT, -1], ['check', ROOT + '/none', -1]) == [0, -101]


def test_a_wrong_password_does_not_disturb_the_owner_of_a_session():
    owner = connect()
    thief = Conn(SERVERS[0], 30000, sid=owner.sid, password=b'\7' * 16)
    assert (thief.sid, thief.timeout) == (0, 0)
    assert ask(owner, ['exists', ROOT, False]) == [0]


def test_an_old_connection_cannot_write_after_the_session_has_moved():
    old = connect()
    new = connect(SERVERS[-1], sid=old.sid, password=old.password, last=old.zxid)
    assert ask(old, ['create', ROOT + '/old', '', OPEN, 1]) == ['closed']
    assert ask(new, ['exists', ROOT + '/old', False]) == [-101]


def test_random_bytes():
    r = random.Random(1)
    for i in range(300):
        host, port = r.choice(SERVERS).rsplit(':', 1)
        with socket.create_connection((host, int(port)), 10) as s:
            s.sendall(r.randbytes(r.randrange(200)) if i % 2 else i32(r.randrange(60)) + r.randbytes(r.randrange(100)))


def test_random_bodies_of_every_request():
    r = random.Random(2)
    for i in range(40):
        c = connect(r.choice(SERVERS))
        for kind in [*range(-11, 30), *range(99, 110)]:
            body = b''.join(
                r.choice([i32(r.randrange(-2, 9)), buffer(ROOT + '/a'), buffer(r.randbytes(4)), i64(-1), flag(True)])
                for _ in range(r.randrange(7))
            )
            c.frame(i32(5) + i32(kind) + body)
        c.drop()


def test_a_frame_that_is_announced_and_never_sent():
    sockets = []
    for _ in range(200):
        host, port = SERVERS[0].rsplit(':', 1)
        s = socket.create_connection((host, int(port)), 10)
        s.sendall(i32(1048575) + b'\0')
        sockets.append(s)
    c = connect()
    assert ask(c, ['exists', ROOT, False]) == [0]
    for s in sockets:
        s.close()


def test_a_client_that_does_not_read():
    """Its requests would need 4 GB of replies."""
    c = connect()
    assert ask(c, ['create', ROOT + '/large', 1000000, OPEN, 0]) == [0]
    parts = [['getData', ROOT + '/large', False]] * 100
    c.sock.settimeout(2)
    c.send([['getData', ROOT + '/large', False]] * 2000 + [['multiRead', parts]] * 20)
    other = connect()
    assert ask(other, ['exists', ROOT, False]) == [0]
    c.drop()


def test_a_multi_read_with_a_huge_reply_is_refused():
    c = connect()
    ask(c, ['create', ROOT + '/huge', 1000000, OPEN, 0])
    assert ask(c, ['multiRead', [['getData', ROOT + '/huge', False]] * 10000]) == [-5]


def test_the_largest_request():
    c = connect()
    ask(c, ['create', ROOT + '/most', '', OPEN, 0])
    size = 1048575 - 8 - 4 - len(ROOT + '/most') - 4 - 4
    assert ask(c, ['setData', ROOT + '/most', size, -1]) == [0]
    assert ask(c, ['setData', ROOT + '/most', size + 1, -1]) == ['closed']


def test_config_lists_the_members():
    c = connect()
    c.send([['getData', '/zookeeper/config', False]])
    c.answers()
    lines = c.seen[-1][3][0].decode().split('\n')
    assert [line.split('=')[0] for line in lines] == [f'server.{i + 1}' for i in range(len(SERVERS))] + ['version']


def test_words():
    assert word(SERVERS[0], 'ruok') == 'imok'
    assert word(SERVERS[0], 'isro') == 'rw'
    assert word(SERVERS[0], 'nope') == ''
    for text in 'conf', 'cons', 'crst', 'dirs', 'dump', 'envi', 'gtmk', 'mntr', 'srst', 'srvr', 'stat', 'wchc', 'wchp', 'wchs':
        assert word(SERVERS[0], text), text
    states = [line.split('\t')[1] for a in SERVERS for line in word(a, 'mntr').split('\n') if line.startswith('zk_server_state')]
    assert sorted(states) == ['follower'] * (len(SERVERS) - 1) + ['leader']
    assert sum('\nProposal sizes last/min/max: ' in word(a, 'srvr') for a in SERVERS) == 1


def test_without_a_quorum_clients_can_only_read():
    lost = range(2, len(SERVERS) + 1)
    session = connect()
    servers('ZK_KILL', lost)
    try:
        end = time.time() + 60
        while word(SERVERS[0], 'isro') != 'ro':
            assert time.time() < end
            time.sleep(0.2)
        assert Conn(SERVERS[0], 30000).refused
        c = connect(read_only=True)
        assert c.readonly == b'\1'
        assert ask(c, ['getData', ROOT, False], ['setData', ROOT, 'x', -1], ['sync', '/'], ['multi', []]) == [0, -119, -119, -119]
    finally:
        servers('ZK_CONT', lost)
    again = connect(sid=session.sid, password=session.password, last=session.zxid)
    assert again.sid == session.sid


@pytest.mark.skipif('DISK' not in os.environ, reason='the servers need small disks: DISK=64m')
@pytest.mark.parametrize('full', [[1], list(range(1, len(SERVERS) + 1))], ids=['one', 'all'])
def test_full_disks(full):
    """Clients must try another server, and lose neither their sessions nor an acknowledged write."""
    clients = [connect(a) for a in SERVERS]
    written = {}
    for i, c in enumerate(clients):
        assert ask(c, ['create', f'{ROOT}/full-{i}', '', OPEN, 1]) == [0]
    servers('ZK_FILL', full)
    try:
        for i in full:
            c, end = clients[i - 1], time.time() + 60
            while c.open:
                assert time.time() < end, 'the connection stays open'
                if ask(c, ['setData', f'{ROOT}/full-{i - 1}', 100000, -1]) == [0]:
                    written[i - 1] = written.get(i - 1, 0) + 1
    finally:
        servers('ZK_FREE', full)
    for i, c in enumerate(clients):
        c = connect(sid=c.sid, password=c.password, last=c.zxid)
        assert c.sid
        c.send([['exists', f'{ROOT}/full-{i}', False]])
        c.answers()
        # The last write has an unknown outcome.
        assert c.seen[-1][3]['version'] - written.get(i, 0) in (0, 1)
        assert ask(c, ['close']) == [0]


def test_all_servers_start_again():
    everyone = range(1, len(SERVERS) + 1)
    servers('ZK_KILL', everyone)
    # Each start waits until the server serves clients, which needs a quorum.
    starts = [subprocess.Popen(os.environ['ZK_CONT'].replace('{}', str(i)), shell=True) for i in everyone]
    assert [start.wait(120) for start in starts] == [0] * len(SERVERS)
