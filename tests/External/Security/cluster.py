"""A cluster of three nodes with TLS and users on the loopback interface, and what an attacker needs: certificates, tokens and sockets."""
import contextlib
import os
import random
import re
import shutil
import socket
import ssl
import subprocess
import tempfile

from programs import Program, holds_within, read_log

NODES = 'abc'
TIMEOUT = 20


class Cluster:
    """Starts processes of `paxos`, and stops them at the end."""

    def __init__(self, program):
        self.program = program
        self.directory = tempfile.mkdtemp(prefix='paxos-security-')
        self.processes = {}
        self.tokens = {}
        # Below 32768, because the system gives higher ports to outgoing connections, and a node could not listen there.
        base = random.randrange(22_000, 25_000, 20)
        self.ports = {node: base + i for i, node in enumerate(NODES + 'wxyz')}
        # Another authority, whose certificates have the same names.
        for authority in ('ours', 'theirs'):
            self.run('certificates', self.path(authority), *(f'{node}=127.0.0.1' for node in NODES + 'd'), 'admin', 'shop', 'nobody')
        self.run('certificates', self.path('other-names'), 'admin=127.0.0.1')

    def path(self, *names):
        return os.path.join(self.directory, *names)

    def certificate(self, name, authority='ours'):
        return self.path(authority, f'{name}.pem')

    def run(self, *arguments, check=True):
        """Runs a command to its end."""
        done = subprocess.run([*self.program, *arguments], capture_output=True, text=True, timeout=120)
        if check and done.returncode != 0:
            raise RuntimeError(f'{arguments} failed: {done.stdout}{done.stderr}')
        return done

    def ask(self, *arguments, check=True):
        """Runs a command as the first admin."""
        return self.run(
            *arguments, '--endpoints', ','.join(f'https://127.0.0.1:{self.http(node)}' for node in NODES),
            '--authority', self.certificate('authority'), '--certificate', self.certificate('admin'), check=check)

    def http(self, node):
        return self.ports[node]

    def remoting(self, node):
        return self.ports[node] + 3_000

    def zookeeper(self, node):
        return self.ports[node] + 6_000

    def members(self):
        return ','.join(f'{node}=127.0.0.1:{self.remoting(node)}' for node in NODES)

    def log(self, name):
        return read_log(self.path(f'{name}.log'))

    def start(self, name, *options, node=None, http='https://127.0.0.1', settings=''):
        """Starts a node. Its name differs from its id if it pretends to be another one."""
        node = node or name
        config = self.path(f'{name}.conf')
        with open(config, 'w') as file:
            file.write('paxos.limits.http.max-requests-per-second = 1000\n' + settings)
        self.processes[name] = Program(
            [*self.program, 'node', '--config', config, '--id', node, '--data', self.path(f'data-{name}'), '--members', self.members(),
             '--http', f'{http}:{self.http(name)}', *options],
            self.path(f'{name}.log'))

    def start_node(self, node):
        self.start(
            node, '--bootstrap', '--users', '--certificate', self.certificate(node), '--authority', self.certificate('authority'),
            '--zookeeper', f'127.0.0.1:{self.zookeeper(node)}')

    def stop(self, name):
        self.processes.pop(name).crash()

    def is_ready(self, node):
        with contextlib.suppress(OSError):
            return self.send(node, 'GET', '/health/ready').startswith('HTTP/1.1 200')
        return False

    def await_ready(self, *nodes, seconds=180):
        def are_ready():
            for node in nodes:
                if (code := self.processes[node].poll()) is not None:
                    raise RuntimeError(f'Node {node} has exited with {code}:\n{self.log(node)}')
            return all(self.is_ready(node) for node in nodes)

        until(are_ready, f'{nodes} are not ready', seconds)

    def add_user(self, name, *permissions):
        self.tokens[name] = self.ask('users', 'add', name, *permissions).stdout.strip()

    def close(self):
        for name in list(self.processes):
            self.stop(name)
        shutil.rmtree(self.directory)

    # Sockets

    def tls(self, certificate=None, authority='ours'):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        if certificate:
            context.load_cert_chain(self.certificate(certificate, authority))
        return context

    def connect(self, port, context=None, source='127.0.0.1'):
        plain = socket.create_connection(('127.0.0.1', port), TIMEOUT, (source, 0))
        try:
            return context.wrap_socket(plain) if context else plain
        except Exception:
            plain.close()
            raise

    def send(self, node, method, target, headers='', body='', user=None, certificate=None, authority='ours', host='localhost', source='127.0.0.1'):
        """Sends a request exactly as it is given, and returns the whole answer."""
        if user:
            headers += f'Authorization: Bearer {self.tokens.get(user, user)}\r\n'
        if body and 'ength' not in headers:
            headers += f'Content-Length: {len(body.encode())}\r\n'
        return self.exchange(
            self.http(node), f'{method} {target} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n{headers}\r\n{body}',
            self.tls(certificate, authority), source)

    def exchange(self, port, data, context=None, source='127.0.0.1'):
        """Sends bytes, and returns everything until the other side closes the connection. A refused connection returns nothing."""
        received = b''
        try:
            with self.connect(port, context, source) as connection:
                connection.sendall(data if isinstance(data, bytes) else data.encode())
                while chunk := connection.recv(65536):
                    received += chunk
        except (ConnectionError, ssl.SSLError):
            pass
        return received.decode(errors='replace')


def until(holds, what, seconds=60):
    if not holds_within(seconds, holds):
        raise RuntimeError(f'After {seconds} s, {what}.')


def status(answer):
    """Returns the status of an HTTP response, or 'closed'."""
    found = re.match(r'HTTP/1\.1 (\d+)', answer)
    return found[1] if found else 'closed'
