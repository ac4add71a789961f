"""ZooKeeper's client protocol as bytes. Unlike a client library, it can send any request and shows every frame of the answer."""
import base64
import hashlib
import re
import socket
import struct

EVENT, PING, AUTH, SET_WATCHES = -1, -2, -4, -8
CLOSE = -11


class Zxid(int):
    pass


class Time(int):
    pass


class Owner(int):
    pass


class Silent(Exception):
    pass


class In:
    """Reads one frame."""

    def __init__(self, raw):
        self.raw, self.at = raw, 0

    def take(self, fmt, size):
        (value,) = struct.unpack_from(fmt, self.raw, self.at)
        self.at += size
        return value

    def int(self):
        return self.take('>i', 4)

    def long(self):
        return self.take('>q', 8)

    def bool(self):
        return self.take('>b', 1) != 0

    def buffer(self):
        n = self.int()
        if n < 0:
            return None
        if self.at + n > len(self.raw):
            raise struct.error(f'buffer of {n} bytes in a frame of {len(self.raw)}')
        self.at += n
        return self.raw[self.at - n : self.at]

    def text(self):
        b = self.buffer()
        return None if b is None else b.decode('utf-8', 'surrogatepass')

    def vector(self, item):
        n = self.int()
        return None if n < 0 else [item() for _ in range(n)]

    def texts(self):
        return self.vector(self.text)

    def names(self):
        v = self.texts()
        return None if v is None else sorted(v)

    def stat(self):
        i, q = self.int, self.long
        return dict(
            czxid=Zxid(q()),
            mzxid=Zxid(q()),
            ctime=Time(q()),
            mtime=Time(q()),
            version=i(),
            cversion=i(),
            aversion=i(),
            owner=Owner(q()),
            dataLength=i(),
            numChildren=i(),
            pzxid=Zxid(q()),
        )

    def acl(self):
        return self.vector(lambda: [self.int(), self.text(), self.text()])

    def rest(self):
        return self.raw[self.at :]


def i32(n):
    return struct.pack('>i', n)


def i64(n):
    return struct.pack('>q', n)


def flag(b):
    return b'\1' if b else b'\0'


def buffer(b):
    """Encodes None, bytes, text, or a number of bytes with any content."""
    if b is None:
        return i32(-1)
    if isinstance(b, int):
        b = b'x' * b
    if isinstance(b, str):
        b = b.encode('utf-8', 'surrogatepass')
    return i32(len(b)) + b


def vector(v, item):
    return i32(-1) if v is None else i32(len(v)) + b''.join(map(item, v))


def acl(v):
    return vector(v, lambda a: i32(a[0]) + buffer(a[1]) + buffer(a[2]))


def digest(user, password):
    return user + ':' + base64.b64encode(hashlib.sha1(f'{user}:{password}'.encode()).digest()).decode()


def sasl_response(challenge, user, password):
    """Returns the answer to a challenge of DIGEST-MD5 (RFC 2831), and the reply by which the server proves that it knows the password."""
    realm, nonce = (re.search(f'{field}="([^"]*)"', challenge)[1] for field in ('realm', 'nonce'))
    uri = f'zookeeper/{realm}'
    secret = hashlib.md5(hashlib.md5(f'{user}:{realm}:{password}'.encode()).digest() + f':{nonce}:own'.encode()).hexdigest()

    def proof(method):
        request = hashlib.md5(f'{method}:{uri}'.encode()).hexdigest()
        return hashlib.md5(f'{secret}:{nonce}:00000001:own:auth:{request}'.encode()).hexdigest()

    fields = f'username="{user}",realm="{realm}",nonce="{nonce}",nc=00000001,cnonce="own",digest-uri="{uri}",qop=auth'
    return f'{fields},response={proof("AUTHENTICATE")}', f'rspauth={proof("")}'


def multi(ops):
    out = b''
    for op in ops:
        code, body = encode(op, lambda p: p)
        out += i32(code) + flag(False) + i32(-1) + body
    return out + i32(-1) + flag(True) + i32(-1)


_create = lambda p, data, a, flags: buffer(p) + buffer(data) + acl(a) + i32(flags)
_watch = lambda p, w: buffer(p) + flag(w)
_path = lambda p: buffer(p)
_version = lambda p, v: buffer(p) + i32(v)
# name: opcode, request body, reply body
OPS = {
    'create': (1, _create, In.text),
    'delete': (2, _version, None),
    'exists': (3, _watch, In.stat),
    'getData': (4, _watch, lambda r: [r.buffer(), r.stat()]),
    'setData': (5, lambda p, d, v: buffer(p) + buffer(d) + i32(v), In.stat),
    'getACL': (6, _path, lambda r: [r.acl(), r.stat()]),
    'setACL': (7, lambda p, a, v: buffer(p) + acl(a) + i32(v), In.stat),
    'getChildren': (8, _watch, In.names),
    'sync': (9, _path, In.text),
    'getChildren2': (12, _watch, lambda r: [r.names(), r.stat()]),
    'check': (13, _version, None),
    'multi': (14, multi, None),
    'create2': (15, _create, lambda r: [r.text(), r.stat()]),
    'checkWatches': (17, _version, None),
    'removeWatches': (18, _version, None),
    'createContainer': (19, _create, lambda r: [r.text(), r.stat()]),
    'createTTL': (21, lambda p, d, a, f, ttl: _create(p, d, a, f) + i64(ttl), lambda r: [r.text(), r.stat()]),
    'multiRead': (22, multi, None),
    'getEphemerals': (103, _path, In.names),
    'getAllChildrenNumber': (104, _path, In.int),
    'addWatch': (106, _version, lambda r: r.int() if r.rest() else None),
    'whoAmI': (107, lambda: b'', lambda r: sorted(r.vector(lambda: [r.text(), r.text()]))),
    'auth': (100, lambda scheme, secret: i32(0) + buffer(scheme) + buffer(secret), None),
    'sasl': (102, buffer, In.text),
    'reconfig': (16, lambda *change: b''.join(map(buffer, change)) + i64(-1), lambda r: [r.buffer(), r.stat()]),
    'setWatches': (101, lambda z, *lists: i64(z) + b''.join(vector(v, buffer) for v in lists), None),
    'setWatches2': (105, lambda z, *lists: i64(z) + b''.join(vector(v, buffer) for v in lists), None),
    'ping': (11, lambda: b'', None),
    'close': (CLOSE, lambda: b'', None),
    'unknown': (99, lambda: b'', None),
}
XID = {'auth': AUTH, 'ping': PING, 'setWatches': SET_WATCHES, 'setWatches2': SET_WATCHES}
NAMES = {code: name for name, (code, _, _) in OPS.items()}


def encode(op, at):
    """Returns the opcode and the body of an operation such as ['delete', path, version]. at(path) returns the real path."""
    name, *args = op
    if name in ('multi', 'multiRead'):
        args = [[[o[0], at(o[1]), *o[2:]] for o in args[0]]]
    elif name.startswith('setWatches'):
        args = [args[0]] + [[at(p) for p in v] for v in args[1:]]
    elif args and name not in ('auth', 'sasl', 'reconfig'):
        args = [at(args[0])] + args[1:]
    code, body, _ = OPS[name]
    return code, body(*args)


def reply(name, r):
    if name in ('multi', 'multiRead'):
        out = []
        while r.rest():
            code, done, err = r.int(), r.bool(), r.int()
            if done:
                out.append(['end', code, err])
                break
            read = OPS[NAMES[code]][2] if code in NAMES else In.int
            out.append([code, err, read(r) if read else None])
        return out
    read = OPS[name][2]
    return read(r) if read else None


def word(address, text):
    """Returns the answer to a four-letter word."""
    host, port = address.rsplit(':', 1)
    with socket.create_connection((host, int(port)), 10) as s:
        s.sendall(text.encode())
        answer = b''
        while more := s.recv(1 << 16):
            answer += more
    return answer.decode()


class Conn:
    """A connection. `seen` has everything that came, in order.

    The items are ['reply', operation, error, value], ['event', type, state, path] and ['closed'].
    """

    def __init__(self, address, timeout, sid=0, password=b'\0' * 16, last=0, read_only=False, patience=10):
        host, port = address.rsplit(':', 1)
        self.sock = socket.create_connection((host, int(port)), patience)
        self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.sock.settimeout(patience)
        self.address, self.has_used_sasl = address, False
        self.data, self.xid, self.pending, self.seen, self.open, self.zxid, self.broken = b'', 0, [], [], True, last, []
        self.frame(i32(0) + i64(last) + i32(timeout) + i64(sid) + buffer(password) + flag(read_only))
        hello = self.receive()
        self.refused = hello is None
        if hello is not None:
            r = In(hello)
            self.version, self.timeout, self.sid, self.password = r.int(), r.int(), r.long(), r.buffer()
            self.readonly = r.rest()
        else:
            self.version = self.timeout = self.sid = self.password = self.readonly = None

    def frame(self, body):
        self.raw(i32(len(body)) + body)

    def raw(self, data):
        try:
            self.sock.sendall(data)
        except OSError:
            pass  # the next read notices that the connection has ended

    def send(self, ops, at=lambda p: p):
        out = b''
        for op in ops:
            code, body = encode(op, at)
            xid = XID.get(op[0])
            if xid is None:
                self.xid += 1
                xid = self.xid
            self.pending.append((xid, op[0]))
            out += i32(8 + len(body)) + i32(xid) + i32(code) + body
        self.raw(out)

    def receive(self):
        while True:
            if len(self.data) >= 4:
                (n,) = struct.unpack_from('>i', self.data)
                if len(self.data) >= 4 + n:
                    frame, self.data = self.data[4 : 4 + n], self.data[4 + n :]
                    return frame
            try:
                more = self.sock.recv(1 << 16)
            except socket.timeout:
                raise Silent(f'{self.address} says nothing for {self.sock.gettimeout():g} s; due are {self.pending[:3]}')
            except OSError:
                more = b''
            if not more:
                self.open = False
                self.sock.close()
                return None
            self.data += more

    def answers(self):
        """Reads until every request has its answer or the connection is closed."""
        while self.pending:
            frame = self.receive()
            if frame is None:
                self.pending.clear()
                self.seen.append(['closed'])
                return
            self.take(frame)

    def until_closed(self):
        while self.open:
            frame = self.receive()
            if frame is None:
                self.seen.append(['closed'])
            else:
                self.take(frame)

    def take(self, frame):
        r = In(frame)
        xid, zxid, err = r.int(), r.long(), r.int()
        if xid == EVENT:
            self.seen.append(['event', r.int(), r.int(), r.text()])
            if r.rest():
                self.broken.append(f'{len(r.rest())} bytes after an event')
            return
        want, name = self.pending.pop(0)
        if xid != want:
            self.broken.append(f'xid {xid} where {want} ({name}) was due')
        try:
            value = reply(name, r) if err == 0 or r.rest() and name.startswith('multi') else None
        except (struct.error, TypeError, KeyError) as e:
            value = f'unreadable: {e}'
        if r.rest():
            value = [value, 'and then', r.rest().hex()[:80]]
        if zxid > 0:  # clients ignore 0 and -1 too
            if zxid < self.zxid:
                self.broken.append(f'{name}: header zxid {zxid:x} after {self.zxid:x}')
            self.zxid = max(self.zxid, zxid)
        self.seen.append(['reply', name, err, value])

    def drop(self):
        self.open = False
        self.sock.close()
