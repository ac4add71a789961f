"""Checks the manual's configuration for nginx. A relay stands for all nodes. It loses or refuses requests on their way to a real node."""
import contextlib
import http.client
import http.server
import pathlib
import re
import sys
import tempfile
import threading

from programs import Program, holds_within, read_log

PAXOS, NGINX = sys.argv[1:3]
MEMBER, NODE, RELAY, PROXY = range(int(sys.argv[3]), int(sys.argv[3]) + 4)
CONFIGURATION = re.search(r'```nginx\n(.*?)```', pathlib.Path('docs/reference/http-api.md').read_text(), re.DOTALL)[1]
CREATE = {'If-None-Match': '*'}


class Relay(http.server.BaseHTTPRequestHandler):
    faults = []
    keys = []

    def forward(self):
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        fault = Relay.faults.pop(0) if Relay.faults else None
        Relay.keys.append(self.headers['Idempotency-Key'])
        if fault == 'refuse':
            return self.send_error(503, explain='The node cannot serve')
        with send(NODE, self.command, self.path, body, self.headers) as answer, contextlib.suppress(OSError, http.client.HTTPException):
            if fault == 'lose':
                return
            self.send_response_only(answer.status)
            for name, value in answer.getheaders():
                if name != 'Transfer-Encoding':
                    self.send_header(name, value)
            self.end_headers()
            while piece := answer.read1():
                self.wfile.write(piece)

    do_GET = do_PUT = do_POST = do_DELETE = forward

    def log_message(self, *_):
        pass


def send(port, method, path, body=None, headers=None):
    connection = http.client.HTTPConnection('127.0.0.1', port, timeout=60)
    connection.request(method, path, body, {**dict(headers or {}), 'Connection': 'close'})
    return connection.getresponse()


def is_ready(port):
    with contextlib.suppress(OSError):
        return send(port, 'GET', '/health/ready').status == 200


@contextlib.contextmanager
def nginx(work, configuration):
    """Each check has its own nginx, because nginx avoids a server that has failed."""
    configuration = re.sub(r'server [\d.]+:\d+', f'server 127.0.0.1:{RELAY}', configuration)
    configuration = re.sub(r'listen [^;]+', f'listen 127.0.0.1:{PROXY}', configuration)
    folders = ''.join(f'{kind}_temp_path {work}/{kind}; ' for kind in ('client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
    file = pathlib.Path(work, 'nginx.conf')
    file.write_text(f'daemon off; master_process off; pid {work}/pid; events {{}} http {{ access_log off; {folders}\n{configuration}}}')
    proxy = Program([NGINX, '-e', 'stderr', '-c', str(file)], f'{work}/nginx.log')
    try:
        assert holds_within(30, lambda: is_ready(PROXY)), read_log(f'{work}/nginx.log')
        yield
    finally:
        proxy.crash()


def through(faults, method, path, body=None, headers=None):
    Relay.faults, Relay.keys = list(faults), []
    answer = send(PROXY, method, path, body, headers)
    assert not Relay.faults, f'These faults did not happen: {Relay.faults}'
    return answer


def without_a_key_a_repeated_write_gets_412():
    assert through(['lose'], 'PUT', '/v1/registers/control', 'ann', CREATE).status == 412


def repeated_writes_get_their_first_answers():
    assert through(['lose'], 'PUT', '/v1/registers/seat', 'ann', CREATE).status == 201
    assert Relay.keys[0] == Relay.keys[1] and Relay.keys[0].startswith('paxos-retry-'), Relay.keys
    assert through(['lose'], 'DELETE', '/v1/registers/seat').status == 204


def the_key_of_a_client_is_kept():
    assert through(['lose'], 'PUT', '/v1/registers/own', 'ann', {**CREATE, 'Idempotency-Key': 'order-17'}).status == 201
    assert Relay.keys == ['order-17'] * 2, Relay.keys


def a_refusal_after_a_lost_answer_becomes_504():
    assert through(['lose', 'refuse'], 'PUT', '/v1/registers/unknown', 'ann').status == 504
    assert send(NODE, 'GET', '/v1/registers/unknown').read() == b'ann'


def a_certain_refusal_keeps_its_status_and_body():
    answer = through(['refuse', 'refuse'], 'PUT', '/v1/registers/refused', 'ann')
    assert answer.status == 503 and b'cannot serve' in answer.read()


def a_write_after_a_refusal_keeps_its_method_and_body():
    assert through(['refuse'], 'PUT', '/v1/registers/second%20try', 'ann').status == 201
    assert send(NODE, 'GET', '/v1/registers/second%20try').read() == b'ann'


def writes_that_take_no_key_pass():
    assert through([], 'POST', '/v1/decisions/color', 'blue').status == 200
    assert through([], 'POST', '/v1/sessions').status == 201


def the_largest_transaction_passes():
    assert through([], 'POST', '/v1/transactions', '{"then": [{"op": "get", "key": "a"}]}'.ljust(2 << 20)).status == 200


def a_watch_is_not_buffered():
    with through([], 'GET', '/v1/registers/watched?watch=true') as events:
        send(NODE, 'PUT', '/v1/registers/watched', 'ann')
        assert any(b'YW5u' in line for line in events)


CHECKS = [(without_a_key_a_repeated_write_gets_412, re.sub('proxy_set_header Idempotency-Key .*', '', CONFIGURATION))] + [
    (check, CONFIGURATION) for check in (
        repeated_writes_get_their_first_answers, the_key_of_a_client_is_kept, a_refusal_after_a_lost_answer_becomes_504,
        a_certain_refusal_keeps_its_status_and_body, a_write_after_a_refusal_keeps_its_method_and_body, writes_that_take_no_key_pass,
        the_largest_transaction_passes, a_watch_is_not_buffered)]


def main(work):
    threading.Thread(target=http.server.ThreadingHTTPServer(('127.0.0.1', RELAY), Relay).serve_forever, daemon=True).start()
    flags = ['--id', 'a', '--members', f'a=127.0.0.1:{MEMBER}', '--http', f'http://127.0.0.1:{NODE}', '--data', f'{work}/data']
    node, failed = Program([PAXOS, 'node', '--bootstrap', *flags], f'{work}/node.log'), 0
    try:
        assert holds_within(120, lambda: is_ready(NODE)), read_log(f'{work}/node.log')
        for check, configuration in CHECKS:
            try:
                with nginx(work, configuration):
                    check()
            except (AssertionError, OSError) as failure:
                failed += 1
                print(f'FAILED: {check.__name__}: {failure!r}')
    finally:
        node.crash()
    print(f'{len(CHECKS) - failed} passed, {failed} failed')
    return failed


with tempfile.TemporaryDirectory() as folder:
    sys.exit(1 if main(folder) else 0)
