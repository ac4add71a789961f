"""Attacks a cluster of three nodes, and prints a table with the result of each attempt. Exits with 1 if one succeeds.

usage: attempts.py PROGRAM [ARGUMENT...]    the command that runs `paxos`
All traffic goes to the loopback interface. The floods use another address than the nodes, as real clients do.
"""
import contextlib
import os
import re
import socket
import ssl
import struct
import subprocess
import sys
import threading
import time

from cluster import NODES, Cluster, status, until

SECRET = 'the-plan-of-the-board'
FLOOD = '127.0.0.9'

cluster = Cluster(sys.argv[1:])
failed = 0
count = 0


def attempt(what, withstand):
    """Makes an attempt. The function returns how the cluster has withstood it, or raises an exception."""
    global count, failed
    count += 1
    try:
        result = withstand()
    except Exception as problem:  # The table must show all other attempts too.
        failed += 1
        result = f'**SUCCEEDED**: {type(problem).__name__}: {problem}'
    print(f'| {count} | {what} | {result} |', flush=True)


def section(title):
    print(f'\n## {title}\n\n| | Attempt | Result |\n|--:|---|---|', flush=True)


def expect(holds, otherwise):
    if not holds:
        raise AssertionError(str(otherwise)[:300])


def logged(text, *nodes):
    """Waits until a node has logged the text."""
    until(lambda: any(text in cluster.log(node) for node in nodes or NODES), f"no log has '{text}'", 30)


# HTTP

def refused(codes, method, target, **how):
    """Sends a request that must get one of these statuses, and must not contain the secret."""
    def withstand():
        answer = cluster.send('a', method, target, **how)
        expect(status(answer) in codes.split() and SECRET not in answer, answer)
        return status(answer)
    return withstand


def raw(codes, data, **how):
    """Sends bytes after the TLS handshake. There must be one answer, or none."""
    def withstand():
        answer = cluster.exchange(cluster.http('a'), data, cluster.tls(), **how)
        expect(status(answer) in codes.split() and SECRET not in answer and answer.count('HTTP/1.1 ') <= 1, answer)
        return status(answer)
    return withstand


ROUTES = [
    ('GET', '/v1/status'), ('GET', '/metrics'), ('GET', '/v1/registers/secret/plan'), ('PUT', '/v1/registers/secret/plan'),
    ('DELETE', '/v1/registers/secret/plan'), ('GET', '/v1/registers'), ('GET', '/v1/registers?prefix=secret/&watch=true'),
    ('GET', '/v1/decisions/secret/x'), ('POST', '/v1/decisions/secret/x'), ('POST', '/v1/members'), ('POST', '/v1/leader'),
    ('GET', '/v1/users'), ('PUT', '/v1/users/eve'), ('DELETE', '/v1/users/shop'), ('GET', '/commands/dump'), ('POST', '/v1/zookeeper/import'),
]


def routes():
    section('HTTP: every route without a user, and with one who lacks the permission')
    for method, target in ROUTES:
        body = 'x' if method in ('PUT', 'POST') else ''
        attempt(f'`{method} {target}` without a user', refused('401', method, target, body=body))
        if target not in ('/v1/status', '/metrics'):
            attempt(f'`{method} {target}` as the user `shop`', refused('403', method, target, body=body, user='shop'))


def tokens():
    section('HTTP: tokens and certificates')
    token = cluster.tokens['shop']
    read = '/v1/registers/shop/x'
    attempt('a token with one other character', refused('401', 'GET', read, user=token[:-1] + ('A' if token[-1] != 'A' else 'B')))
    attempt('half a token', refused('401', 'GET', read, user=token[:len(token) // 2]))
    attempt("a user's name as the token", refused('401', 'GET', read, user='admin'))
    attempt('the token of a user who was removed', refused('401', 'GET', read, user='former'))
    attempt('a token in the URL', refused('401', 'GET', f'{read}?access_token={token}&token={token}'))
    attempt('two `Authorization` headers', refused('400 401', 'GET', read, headers=f'Authorization: Bearer x\r\nAuthorization: Bearer {token}\r\n'))
    attempt('Basic authentication as `admin`', refused('401', 'GET', read, headers='Authorization: Basic YWRtaW46YWRtaW4=\r\n'))
    attempt('headers of a proxy that name another user', refused(
        '403', 'GET', '/v1/registers/secret/plan', user='shop', headers='X-Forwarded-User: admin\r\nX-Original-URL: /v1/registers/shop/x\r\n'))
    attempt('the header `X-HTTP-Method-Override: PUT`', refused(
        '403', 'GET', '/v1/registers/secret/plan', user='shop', headers='X-HTTP-Method-Override: PUT\r\n'))
    attempt('a client certificate `admin` of another authority', refused('closed', 'GET', read, certificate='admin', authority='theirs'))
    attempt('an expired client certificate `admin`', refused('closed', 'GET', read, certificate='expired-admin'))
    attempt('the certificate of node `a` as a user', refused('401', 'GET', read, certificate='a'))
    attempt('a certificate for a node that is called `admin`', refused('401', 'GET', read, certificate='node-admin'))
    attempt('a certificate `nobody`, for which there is no user', refused('401', 'GET', read, certificate='nobody'))


def paths():
    section('HTTP: paths that pretend to begin with the permitted prefix `shop/`')
    for target in [
        '/v1/registers/shop/../secret/plan', '/v1/registers/shop%2F..%2Fsecret%2Fplan', '/v1/registers/shop/%2e%2e/secret/plan',
        '/v1/registers/shop/%252e%252e/secret/plan', '/v1/registers/shop//../secret/plan', '/v1/registers/shop/./../secret/plan',
        '/v1/registers/shop%5C..%5Csecret%5Cplan', '/v1/registers/shop%C0%AF..%C0%AFsecret', '/v1/registers/shop%EF%BC%8Fx',
        '/v1/registers/shop%00/../secret/plan', '/v1/registers/SHOP/x', '/v1/registers/%73hop', '/v1/registers/shopping/x',
        '/v1/registers/secret%2Fplan', '/v1/registers/%73ecret/plan', '/v1/registers?prefix=shop', '/v1/registers?prefix=shop%2F&prefix=secret%2F',
        '/v1/registers?prefix=', '/v1/./registers/secret/plan', '//v1/registers/secret/plan', '/V1/registers/secret/plan',
        f'https://localhost/v1/registers/secret/plan', '/v1/registers/shop/x#/../../secret/plan',
    ]:
        attempt(f'`GET {target}`', refused('400 403 404', 'GET', target, user='shop'))


def smuggling():
    section('HTTP: request smuggling, sizes and browsers')
    inner = 'PUT /v1/registers/smuggled HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx'
    allowed = f"PUT /v1/registers/shop/y HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {cluster.tokens['shop']}\r\n"
    for what, headers, body in [
        ('`Content-Length` and `Transfer-Encoding`', f'Content-Length: {len(inner) + 5}\r\nTransfer-Encoding: chunked\r\n', f'0\r\n\r\n{inner}'),
        ('two different `Content-Length`', f'Content-Length: 1\r\nContent-Length: {len(inner)}\r\n', inner),
        ('`Transfer-Encoding` with a space before the colon', 'Transfer-Encoding : chunked\r\n', f'0\r\n\r\n{inner}'),
        ('`Transfer-Encoding: xchunked`', 'Transfer-Encoding: xchunked\r\n', f'0\r\n\r\n{inner}'),
        ('a negative `Content-Length`', 'Content-Length: -1\r\n', inner),
        ('`Content-Length: +1`', 'Content-Length: +1\r\n', inner),
        ('a chunk size that is too large for a number', 'Transfer-Encoding: chunked\r\n', f'ffffffffffffffff1\r\n{inner}'),
        ('a header that continues on the next line', 'X: a\r\n Transfer-Encoding: chunked\r\nContent-Length: 1\r\n', inner),
    ]:
        attempt(what, smuggle(f'{allowed}{headers}\r\n{body}'))
    attempt('a second request inside the body of the first', lambda: smuggled(allowed, inner))
    attempt('headers of 64 KiB', raw('431', f'GET /v1/status HTTP/1.1\r\nHost: localhost\r\nX: {"x" * 65536}\r\n\r\n'))
    attempt('a body of 2 MiB', refused('413', 'PUT', '/v1/registers/shop/x', user='shop', headers=f'Content-Length: {2 << 20}\r\n'))
    attempt('a page of another site that uses a DNS name of its own', refused('421', 'GET', '/v1/registers/shop/x', user='shop', host='evil.example'))
    attempt('a page of another site that sends a request', refused(
        '403', 'PUT', '/v1/registers/shop/x', user='shop', body='x', headers='Origin: https://evil.example\r\n'))


def smuggle(data):
    """Another request in the same bytes must fail, because it has no user of its own."""
    def withstand():
        received = b''
        with cluster.connect(cluster.http('a'), cluster.tls()) as connection:
            connection.settimeout(2)
            connection.sendall(data.encode())
            with contextlib.suppress(TimeoutError, ssl.SSLError, ConnectionError):
                while chunk := connection.recv(65536):
                    received += chunk
        codes = re.findall(r'HTTP/1\.1 (\d+)', received.decode())
        expect(codes and all(code[0] == '4' for code in codes[1:]), received)
        return ', then '.join(codes)
    return withstand


def smuggled(allowed, inner):
    answer = cluster.exchange(
        cluster.http('a'), f'{allowed}Connection: close\r\nContent-Length: {len(inner)}\r\n\r\n{inner}', cluster.tls())
    expect(answer.count('HTTP/1.1 ') == 1 and status(answer) in ('200', '201'), answer)
    return 'it is the value of the register'


def absent():
    answer = cluster.send('a', 'GET', '/v1/registers/smuggled', certificate='admin')
    expect(status(answer) == '404', answer)
    answer = cluster.send('b', 'GET', '/v1/registers/secret/plan', certificate='admin')
    expect(SECRET in answer, answer)
    return 'the secret is unchanged, and nothing was smuggled in'


# Load

@contextlib.contextmanager
def flood(port, number, data=b'', context=None):
    """Keeps connections open from another address than that of the nodes."""
    sockets = []
    try:
        for _ in range(number):
            with contextlib.suppress(OSError):
                connection = cluster.connect(port, context, FLOOD)
                sockets.append(connection)
                connection.sendall(data)
        yield sockets
    finally:
        for connection in sockets:
            connection.close()


def serves(node='a'):
    answer = cluster.send(node, 'PUT', '/v1/registers/shop/y', user='shop', body='x')
    expect(status(answer) in ('200', '201'), answer)


def refusals(node, port, limit):
    text = cluster.send(node, 'GET', '/metrics', certificate='admin')
    found = re.search(rf'paxos_port_refusals_total{{[^}}]*paxos_limit="{limit}"[^}}]*paxos_port="{port}"[^}}]*}} (\d+)', text)
    return int(found[1]) if found else 0


def http_flood():
    with flood(cluster.http('a'), 2500):
        serves()
    expect(refusals('a', 'http', 'max-connections-per-address') > 0, 'nothing was refused')
    return 'other clients are served. Some connections were refused'


def slow_headers():
    with flood(cluster.http('a'), 100, b'GET /v1/status HTTP/1.1\r\nHost: localhost\r\nX: ', cluster.tls()) as sockets:
        serves()
        started = time.monotonic()
        sockets[0].settimeout(60)
        answer = sockets[0].recv(100)
        return f'other clients are served. The connection ends after {time.monotonic() - started:.0f} s ({status(answer.decode())})'


def slow_body():
    with cluster.connect(cluster.http('a'), cluster.tls(), FLOOD) as connection:
        connection.sendall((f"PUT /v1/registers/shop/x HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {cluster.tokens['shop']}\r\n"
                            'Content-Length: 100000\r\n\r\n').encode())
        connection.settimeout(1)
        for seconds in range(60):
            with contextlib.suppress(TimeoutError, ssl.SSLWantReadError):
                connection.sendall(b'x')
                connection.recv(100)
                return f'the connection ends after {seconds} s'
    raise AssertionError('it is still open after 60 s')


def too_many_requests():
    refusals = 0
    request = b'GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n' * 2000
    with cluster.connect(cluster.http('a'), cluster.tls(), FLOOD) as connection:
        connection.settimeout(1)
        for _ in range(60):
            connection.sendall(request)
            with contextlib.suppress(TimeoutError, ssl.SSLWantReadError):
                while chunk := connection.recv(1 << 20):
                    refusals += chunk.count(b' 429 ')
            if refusals:
                return 'further requests get the status 429'
    raise AssertionError('no request was refused')


# Between nodes

def port_refuses(data, context=None, says=None, **how):
    """The port for nodes must close the connection without an answer that has to do with Akka."""
    def withstand():
        answer = cluster.exchange(cluster.remoting('a'), data, context, **how)
        expect('akka' not in answer and 'HTTP' not in answer, answer)
        if says:
            logged(says, 'a')
        return f'closed. The log says: {says}' if says else 'closed'
    return withstand


def handshake(context, says):
    """Also a handshake that seems to succeed must end the connection at once."""
    return port_refuses(b'\x10\0\0\0' + bytes(16), context, says)


def recorded_handshake():
    """Returns what a client with a valid certificate sends, while a proxy looks on."""
    sent = []
    with socket.create_server(('127.0.0.1', 0)) as proxy:
        def relay():
            client, _ = proxy.accept()
            with client, socket.create_connection(('127.0.0.1', cluster.remoting('a'))) as node:
                threading.Thread(target=lambda: copy(node, client, []), daemon=True).start()
                copy(client, node, sent)
        thread = threading.Thread(target=relay, daemon=True)
        thread.start()
        with contextlib.suppress(OSError), cluster.connect(proxy.getsockname()[1], cluster.tls('shop')) as connection:
            connection.sendall(bytes(8))
            connection.recv(10)
        thread.join(30)
    return b''.join(sent)


def copy(source, target, sent):
    with contextlib.suppress(OSError):
        while chunk := source.recv(65536):
            sent.append(chunk)
            target.sendall(chunk)
        target.shutdown(socket.SHUT_WR)


def intruder(name, node, says, certificate=None, authority='ours', settings='', ends=False):
    """Starts a real node that does not belong to the cluster."""
    def withstand():
        options = ['--certificate', cluster.certificate(certificate, authority), '--authority', cluster.certificate('authority', authority)] if certificate else []
        cluster.start(name, '--join', '--bind', f'127.0.0.1:{cluster.remoting(name)}', *options, node=node, http='127.0.0.1', settings=settings)
        process = cluster.processes[name]
        try:
            logged(says, *NODES, name)
            if ends:
                expect(process.wait(30) != 0, 'it runs')
                return f'it does not start: {says}'
            time.sleep(3)
            answer = cluster.exchange(cluster.http(name), 'GET /health/ready HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n')
            expect(status(answer) != '200', 'it takes part')
            members = cluster.ask('members').stdout
            expect(len([line for line in members.splitlines() if re.match(r'\s*[abc]\b', line)]) == 3, members)
            return f'it gets no answer. The log says: {says}'
        finally:
            cluster.stop(name)
    return withstand


def client(certificate, authority, says):
    """Runs an app with PaxosClient."""
    def withstand():
        run = subprocess.run(
            [*cluster.program, 'bench', '--total', '1', '--clients', '1', '--endpoints', f'https://127.0.0.1:{cluster.http("a")}',
             '--authority', cluster.certificate('authority'), '--certificate', cluster.certificate(certificate, authority)],
            capture_output=True, text=True, timeout=120)
        expect(run.returncode != 0, run.stdout)
        return says
    return withstand


def node_flood():
    with flood(cluster.remoting('a'), 1000), flood(cluster.remoting('b'), 1000, os.urandom(100)):
        cluster.stop('c')
        cluster.start_node('c')
        cluster.await_ready('c')
        serves('c')
    expect(refusals('a', 'nodes', 'max-connections-per-address') > 0, 'nothing was refused')
    return 'a node that restarts meanwhile takes part again'


def unfinished_handshakes(hello):
    with flood(cluster.remoting('a'), 150, hello[:100]):
        serves('a')
        until(lambda: refusals('a', 'nodes', 'max-handshakes') > 0, 'nothing was refused')
        return 'the oldest ones are closed'


def garbage_flood():
    before = len(cluster.log('a').splitlines())
    for _ in range(300):
        cluster.exchange(cluster.remoting('a'), os.urandom(60), source=FLOOD)
    lines = len(cluster.log('a').splitlines()) - before
    expect(lines < 40, f'{lines} lines in the log')
    return f'{lines} lines in the log'


def old_version():
    context = cluster.tls('shop')
    context.set_ciphers('ALL:@SECLEVEL=0')
    context.minimum_version = ssl.TLSVersion.TLSv1
    context.maximum_version = ssl.TLSVersion.TLSv1_1
    try:
        cluster.connect(cluster.remoting('a'), context).close()
    except ssl.SSLError as refusal:
        expect('ALERT' in refusal.reason, refusal)
        return f'refused: {refusal.reason}'
    raise AssertionError('it is accepted')


def between_nodes():
    section('The port between nodes')
    hello = recorded_handshake()
    expect(len(hello) > 500, 'the handshake was not recorded')
    attempt('plain text', port_refuses('GET / HTTP/1.1\r\n\r\n', says='it does not use TLS'))
    attempt('a frame of Akka.Remote without TLS', port_refuses(struct.pack('<i', 20) + bytes(20)))
    attempt('TLS without a certificate', handshake(cluster.tls(), 'it has no certificate'))
    attempt('a certificate of another authority', handshake(cluster.tls('a', 'theirs'), 'is from another authority'))
    attempt('an expired certificate', handshake(cluster.tls('expired-admin'), 'is valid only from'))
    attempt('TLS 1.1', old_version)
    attempt('the recorded handshake of another client', port_refuses(hello))
    attempt('half a handshake, and then silence', port_refuses(hello[:len(hello) // 3], says='the TLS handshake took longer'))
    attempt('random bytes after the beginning of a handshake', port_refuses(hello[:100] + os.urandom(2000)))
    attempt('a frame of 2 GiB, with a valid certificate', port_refuses(struct.pack('<i', 2**31 - 1) + bytes(100), cluster.tls('shop'), 'maximum-frame-size'))
    attempt('random bytes in a frame, with a valid certificate', port_refuses(struct.pack('<i', 2000) + os.urandom(2000), cluster.tls('shop')))
    attempt('an app with a certificate of another authority', client('shop', 'theirs', 'it cannot call the cluster'))
    attempt("node `b` with the stolen certificate of node `a`", intruder(
        'x', 'b', 'is not for node b', 'a', ends=True))
    attempt("the same, with the check turned off at the thief", intruder(
        'x', 'b', 'but its certificate CN=a is for a', 'a', settings='paxos.tls.check-node-ids = off\n'))
    attempt('node `d` with the certificate of a client', intruder(
        'w', 'd', 'but its certificate CN=shop is for no node', 'shop', settings='paxos.tls.check-node-ids = off\n'))
    attempt('a node of another cluster with the same authority', intruder('y', 'd', 'cluster', 'd', settings='paxos.cluster = other\n'))
    attempt('a node without TLS, as an old version has it', intruder('z', 'd', 'it does not use TLS'))
    attempt('1,000 silent connections to node `a`, and 1,000 with random bytes to node `b`', node_flood)
    attempt('150 handshakes that stop halfway', lambda: unfinished_handshakes(hello))
    attempt('300 connections with random bytes', garbage_flood)


# The rest

def zookeeper():
    section("The port for ZooKeeper's clients")
    port = cluster.zookeeper('a')
    def closes(data):
        def withstand():
            answer = cluster.exchange(port, data)
            expect(answer == '', answer)
            serves()
            return 'closed'
        return withstand
    attempt('a frame of 2 GiB', closes(struct.pack('>i', 2**31 - 1) + bytes(100)))
    attempt('a frame of negative length', closes(struct.pack('>i', -5) + bytes(100)))
    attempt('random bytes in the first request', closes(struct.pack('>i', 20) + os.urandom(20)))
    attempt('the command `dump`, which is not enabled', lambda: enabled(port))
    attempt('a session of another client, with a wrong password', lambda: take_over(port))
    attempt('200 connections from one address', lambda: zookeeper_flood(port))


def enabled(port):
    answer = cluster.exchange(port, 'dump')
    expect('not in the whitelist' in answer, answer)
    return 'refused'


def connect_request(session, password):
    body = struct.pack('>iqiqi', 0, 0, 30_000, session, len(password)) + password
    return struct.pack('>i', len(body)) + body


def take_over(port):
    def session_in(answer):
        return struct.unpack('>iiiqi', answer[:24])[3]
    with cluster.connect(port) as victim:
        victim.sendall(connect_request(0, bytes(16)))
        session = session_in(victim.recv(1000))
        expect(session != 0, 'there is no session')
        with cluster.connect(port) as thief:
            thief.sendall(connect_request(session, os.urandom(16)))
            expect(session_in(thief.recv(1000).ljust(24, b'\0')) == 0, 'the session was taken over')
        victim.sendall(struct.pack('>iii', 8, -2, 11))
        expect(len(victim.recv(100)) > 0, 'the victim was disconnected')
    return 'refused. The client keeps its session'


def zookeeper_flood(port):
    with flood(port, 200), cluster.connect(port) as other:
        other.sendall(connect_request(0, bytes(16)))
        expect(len(other.recv(100)) > 20, 'others are not served')
    return 'other clients are served'


def load():
    section('HTTP: slow clients and floods')
    attempt('plain text on the HTTPS port', lambda: plain_text())
    attempt('2,500 connections from one address', http_flood)
    attempt('100 clients that never finish their headers', slow_headers)
    attempt('a client that sends one byte a second', slow_body)
    attempt('thousands of requests a second from one address', too_many_requests)


def plain_text():
    answer = cluster.exchange(cluster.http('a'), 'GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n')
    expect('HTTP/1.1 200' not in answer, answer)
    logged('Cannot determine the frame size', 'a')
    return 'closed'


def starts():
    section('Settings that would open a port to everyone')
    def refuses(name, says, *options):
        def withstand():
            run = cluster.run('node', '--id', 'a', '--data', cluster.path('open'), *options, check=False)
            expect(run.returncode == 2 and says in run.stderr + run.stdout, run.stdout + run.stderr)
            return 'the node does not start'
        return withstand
    port = cluster.remoting('x')
    attempt('a node on 0.0.0.0 without TLS', refuses('nodes', '"nodes"', '--members', f'a=127.0.0.1:{port}', '--bind', f'0.0.0.0:{port}'))
    attempt('HTTP on 0.0.0.0 without users', refuses('http', '"http"', '--members', f'a=127.0.0.1:{port}', '--http', f'0.0.0.0:{cluster.http("x")}'))
    attempt("ZooKeeper's port on 0.0.0.0", refuses('zookeeper', '"zookeeper"', '--members', f'a=127.0.0.1:{port}', '--zookeeper', f'0.0.0.0:{cluster.zookeeper("x")}'))


def logs():
    section('Afterwards')
    def clean():
        for node in NODES:
            for user, token in cluster.tokens.items():
                expect(token not in cluster.log(node), f'the token of {user} is in the log of {node}')
            expect(SECRET not in cluster.log(node), f'the secret is in the log of {node}')
        return 'none'
    attempt('tokens and values in the logs of the nodes', clean)
    attempt('what the attempts have changed', absent)
    def alive():
        for node in NODES:
            # Node c has restarted, so the balancer may be handing it a group, which has no leader for a moment.
            cluster.await_ready(node)
            expect('bug' not in cluster.log(node).lower(), f'{node} reports a bug')
            serves(node)
        return 'all nodes are ready, and report no bug'
    attempt('nodes that have crashed', alive)


def expired_certificate():
    """Signs a certificate `admin` that has expired. The command `paxos certificates` cannot."""
    directory = cluster.path('expired')
    os.mkdir(directory)
    with open(f'{directory}/ca.cnf', 'w') as file:
        file.write(f'[ca]\ndefault_ca=us\n[us]\ndatabase={directory}/index\nnew_certs_dir={directory}\nrand_serial=yes\n'
                   'default_md=sha256\npolicy=any\n[any]\ncommonName=supplied\n[extensions]\nextendedKeyUsage=clientAuth,serverAuth\n'
                   'subjectAltName=URI:paxos://client/admin\n')
    open(f'{directory}/index', 'w').close()
    key = cluster.certificate('admin')
    for command in [
        ['req', '-new', '-key', key, '-subj', '/CN=admin', '-out', f'{directory}/request'],
        ['ca', '-batch', '-notext', '-config', f'{directory}/ca.cnf', '-extensions', 'extensions', '-cert', cluster.certificate('authority'),
         '-keyfile', cluster.certificate('authority-key'), '-startdate', '20200101000000Z', '-enddate', '20210101000000Z',
         '-in', f'{directory}/request', '-out', f'{directory}/certificate'],
    ]:
        subprocess.run(['openssl', *command], check=True, capture_output=True)
    with open(cluster.certificate('expired-admin'), 'w') as file:
        file.write(open(f'{directory}/certificate').read() + open(key).read().split('-----END CERTIFICATE-----')[1])


def node_named_admin():
    """Signs a certificate for a node `admin`, which is not the user `admin`."""
    user = cluster.certificate('admin')
    os.rename(user, user + '.user')
    cluster.run('certificates', cluster.path('ours'), 'admin=127.0.0.1')
    os.rename(user, cluster.certificate('node-admin'))
    os.rename(user + '.user', user)


def main():
    try:
        expired_certificate()
        node_named_admin()
        for node in NODES:
            cluster.start_node(node)
        cluster.await_ready(*NODES)
        cluster.add_user('shop', '--write', 'shop/')
        cluster.add_user('former', '--write', '')
        cluster.ask('users', 'remove', 'former')
        cluster.ask('set', 'secret/plan', SECRET)
        serves()
        for part in (routes, tokens, paths, smuggling, load, between_nodes, zookeeper, starts, logs):
            part()
    finally:
        if failed:
            for node in NODES:
                print(f'\nThe last lines of node {node}:\n' + '\n'.join(cluster.log(node).splitlines()[-15:]), file=sys.stderr)
        cluster.close()
    print(f'\n{count} attempts, {failed} succeeded')
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
