"""A session that moves to another server when its connection ends, as in the client libraries. It keeps its watches."""
import random
import select
import time

from wire import Conn, Silent

DELETED, DATA_CHANGED, CHILDREN_CHANGED = 2, 3, 4
NO_NODE = -101


class Lost(Exception):
    """The connection has ended, so the outcome of the request is unknown. The session has a new connection."""


class Expired(Exception):
    """A server says that the session has ended."""

    def __init__(self, session):
        silent_ms = (time.monotonic() - session.contact) * 1000
        super().__init__(f'The session expired {silent_ms:.0f} ms after its last contact. Its timeout is {session.timeout_ms} ms.')
        self.session, self.is_early = session, silent_ms < session.timeout_ms


class Session:
    def __init__(self, servers, timeout_ms):
        self.servers, self.timeout_ms = servers, timeout_ms
        self.sid, self.password, self.zxid = 0, b'\0' * 16, 0
        self.connections = 0
        # One-shot watches for data, missing nodes and children, then persistent and recursive watches, in the order of setWatches2.
        self.watched = [set(), set(), set(), set(), set()]
        self.events = []
        # When the last request was sent that was answered, and by which server. It heard the client then or later.
        self.contact, self.contacted = 0, None
        self.connect()

    def ask(self, *request):
        """Returns the error and the value of the answer. Events that came before the answer are in `events` then."""
        sent = time.monotonic()
        self.conn.send([request])
        if not self.read():
            self.connect()
            raise Lost
        self.contact, self.contacted = sent, self.conn.address
        _, name, error, value = self.answer
        if name in ('getData', 'exists', 'getChildren', 'getChildren2') and request[2]:
            if error == 0:
                self.watched[2 if name.startswith('getChildren') else 0].add(request[1])
            elif name == 'exists' and error == NO_NODE:
                self.watched[1].add(request[1])
        elif name == 'addWatch' and error == 0:
            self.watched[3 + request[2]].add(request[1])
        return error, value

    def wait(self, seconds):
        """Returns when the server has sent something, or after this time. The next request reads it."""
        if not self.conn.data:
            select.select([self.conn.sock], [], [], seconds)

    def is_watching(self, path):
        """Returns true if a one-shot watch for this path has had no event yet."""
        return any(path in paths for paths in self.watched[:3])

    def close(self):
        """Returns false if the answer was lost. The session has ended even so, or will expire."""
        self.conn.send([['close']])
        is_closed = self.read()
        self.conn.drop()
        return is_closed

    def connect(self):
        while True:
            began = time.monotonic()
            try:
                # Like the Java client, which gives up a silent server after two thirds of the timeout.
                patience = self.timeout_ms / 1500
                self.conn = Conn(random.choice(self.servers), self.timeout_ms, self.sid, self.password, self.zxid, patience=patience)
            except (OSError, Silent):
                time.sleep(0.05)
                continue
            if self.conn.refused:
                time.sleep(0.05)
                continue
            if self.conn.timeout == 0:
                raise Expired(self)
            self.sid, self.password, self.timeout_ms = self.conn.sid, self.conn.password, self.conn.timeout
            self.contact, self.contacted = began, self.conn.address
            if any(self.watched):
                self.conn.send([['setWatches2', self.zxid, *(sorted(paths) for paths in self.watched)]])
                if not self.read():
                    continue
            self.connections += 1
            return

    def read(self):
        """Reads until the request is answered. Returns false if the connection has ended."""
        try:
            self.conn.answers()
        except Silent:
            self.conn.drop()
            self.conn.seen.append(['closed'])
        seen, self.conn.seen = self.conn.seen, []
        for item in seen:
            if item[0] == 'event':
                self.on_event(item[1], item[3])
        self.zxid = self.conn.zxid
        if self.conn.broken:
            raise AssertionError(self.conn.broken)
        self.answer = seen[-1]
        return self.answer[0] == 'reply'

    def on_event(self, kind, path):
        data, exist, children = self.watched[:3]
        if kind != CHILDREN_CHANGED:
            data.discard(path)
            exist.discard(path)
        if kind in (DELETED, CHILDREN_CHANGED):
            children.discard(path)
        self.events.append((kind, path))
