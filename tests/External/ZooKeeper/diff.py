#!/usr/bin/python3
"""Sends the same random history to two ZooKeeper services and compares every frame of the answers.

  diff.py A B [--ops 50000] [--seed 1]       A and B are HOST:PORT[,HOST:PORT...]. The sessions are spread over the addresses
  diff.py A B --replay FILE                  runs a history that showed a difference

The replies (error, value, stat), the watch events and the end of each connection are compared in order. Zxids and session ids may differ,
but there must be a one-to-one map that keeps their order. Times may differ, but each zxid has one time. Children may have any order.

Both services must be fresh, or have run the same histories. compare.sh starts them with the settings that they need. The exit code is 0 if
there is no difference, and if each operation and error code was compared at least once for every 10,000 operations.
"""
import argparse
import bisect
import collections
import json
import random
import signal
import sys
import time

from wire import OPS, Conn, Owner, Silent, Time, Zxid, digest, sasl_response

OPEN, READ, NONE = [[31, 'world', 'anyone']], [[1, 'world', 'anyone']], [[0, 'world', 'anyone']]
USERS = {'ann': 'a1', 'bob': 'b2'}
SASL_USER = ['jaasuser', 'jaas_password']
ACLS = [OPEN] * 12 + [
    READ,
    NONE,
    [],
    None,
    [[31, 'auth', '']],
    [[31, 'digest', digest('ann', 'a1')]],
    [[1, 'digest', digest('bob', 'b2')], [16, 'digest', digest('ann', 'a1')]],
    [[31, 'sasl', 'jaasuser']],
    [[31, 'ip', '127.0.0.1']],
    [[31, 'ip', '127.0.0.0/8']],
    [[31, 'ip', '10.1.2.3']],
    [[31, 'ip', '127.0.0.0/99']],
    [[31, 'ip', 'here']],
    [[31, 'world', 'someone']],
    [[31, 'nothing', 'x']],
    [[31, 'digest', 'nocolon']],
    [[15, 'world', 'anyone'], [16, 'auth', 'x']],
    [[31, 'world', 'anyone'], [31, 'world', 'anyone']],
    [[2, 'world', 'anyone'], [1, 'digest', digest('ann', 'a1')]],
    [[4, 'world', 'anyone']],
    [[27, 'world', 'anyone']],
    [[23, 'world', 'anyone']],
    [[-1, 'world', 'anyone']],
    [[64, 'world', 'anyone']],
    [[31, 'digest', 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=']],
]
# README.md lists the error codes that are not compared.
ERRORS = [-2, -5, -6, -8, -101, -102, -103, -108, -110, -111, -114, -115, -121, -123, -125]
LIMITED = '/limited'  # the part of each history's tree with hard quotas
NEAR_LIMIT = [1048000, 1048540, 1048576, 1100000]  # bytes, near the largest request that a server accepts
BAD = [
    'a',
    '~/',
    '~/a/',
    '~//a',
    '~/a/.',
    '~/a/..',
    '~/./a',
    '~/a\0b',
    '~/a\1b',
    '~/\x7f',
    '~/\u0085',
    '~/\ud800',
    '~/\uf8ff',
    '~/\ufff0',
    '~/ü€',
    '~/a b',
    '~/...',
    '~/.a',
    '/zookeeper/no/x',
    '/nowhere/x',
]


class Order:
    """A one-to-one map between the numbers of two services. If it is ordered, it keeps their order."""

    def __init__(self, ordered):
        self.to, self.back, self.ordered, self.keys = {}, {}, ordered, []

    def match(self, a, b):
        if a in self.to or b in self.back:
            return self.to.get(a) == b and self.back.get(b) == a
        if self.ordered:
            i = bisect.bisect(self.keys, a)
            if i and self.to[self.keys[i - 1]] > b or i < len(self.keys) and self.to[self.keys[i]] < b:
                return False
            self.keys.insert(i, a)
        self.to[a], self.back[b] = b, a
        return True


class Difference(Exception):
    pass


class Round:
    """One history on both services, in a tree of its own. `run` executes a step and compares."""

    def __init__(self, targets, root, counts=None):
        self.targets, self.root, self.counts = targets, root, counts if counts is not None else collections.Counter()
        self.zxids, self.owners, self.times = Order(True), Order(False), ({}, {})
        self.conns = ({}, {})
        self.away = {}
        self.admins = []
        self.spread = any(len(t) > 1 for t in targets)
        self.turn = 0
        for t in targets:
            c = Conn(t[0], 30000)
            c.send([['auth', 'digest', 'super:test'], ['create', root, '', OPEN, 0]])
            c.answers()
            self.admins.append(c)
            if self.spread:
                c.send([['create', root + '.fence', '', OPEN, 0]])
                c.answers()
            if not c.seen or c.seen[-1][2]:
                raise SystemExit(f'{t[0]}: cannot create {root}: {c.seen}')

    def at(self, path):
        """Returns the real path. ~ is the tree of this history, ^ its place below the quotas, and + the node that barriers write."""
        return (
            self.root + '.fence'
            if path == '+'
            else self.root + path[1:]
            if path.startswith('~')
            else '/zookeeper/quota' + self.root + path[1:]
            if path.startswith('^')
            else path
        )

    def same(self, a, b):
        if type(a) is not type(b):
            return False
        if isinstance(a, Zxid):
            return a == b == 0 or self.zxids.match(a, b)
        if isinstance(a, Owner):
            return a == b if any(x == 0 or x >> 56 in (-1, -128) for x in (a, b)) else self.owners.match(a, b)  # none, TTL, container
        if isinstance(a, Time):
            return True
        if isinstance(a, dict):
            for s, times in zip((a, b), self.times):
                for z, t in ((s['czxid'], s['ctime']), (s['mzxid'], s['mtime'])):
                    if times.setdefault(z, t) != t:
                        raise Difference(f'zxid {z:x} has two times: {times[z]} and {t}')
            return all(self.same(a[k], b[k]) for k in a)
        if isinstance(a, list):
            return len(a) == len(b) and all(map(self.same, a, b))
        return a == b

    def compare(self, name, unordered=False):
        a, b = (c[name] for c in self.conns)
        for who, c in zip('AB', (a, b)):
            if c.broken:
                raise Difference(f'{who} breaks a rule: {c.broken}')
        x, y = a.seen, b.seen
        a.seen, b.seen = [], []
        if unordered:
            x.sort(key=repr)
            y.sort(key=repr)
        for i in range(max(len(x), len(y))):
            p, q = x[i] if i < len(x) else None, y[i] if i < len(y) else None
            if not self.same(p, q):
                raise Difference(
                    f'session {name}, item {i}\n    A {show(p)}\n    B {show(q)}'
                    + ('' if len(x) == len(y) else f'\n    all of A: {x}\n    all of B: {y}')
                )
            kind = p[0] if p[0] != 'reply' else p[1]
            self.counts[kind, p[2] if p[0] == 'reply' else p[1] if p[0] == 'event' else 0] += 1
            if kind in ('multi', 'multiRead') and isinstance(p[3], list):
                self.counts.update((f'part of {kind}', part[1]) for part in p[3] if part[0] != 'end')
        return x

    def compare_and_forget_if_closed(self, name):
        seen = self.compare(name)
        if not self.conns[0][name].open:
            for conns in self.conns:
                del conns[name]
            self.fence(True)
        return seen

    def fence(self, unordered=False):
        """Waits until all changes have reached every session."""
        for name in list(self.conns[0]):
            pair = [c[name] for c in self.conns]
            for c in pair:
                c.send([self.barrier()], self.at)
            for c in pair:
                c.answers()
            self.compare(name, unordered)

    def barrier(self):
        """Returns an operation whose reply comes after the events of everything that was acknowledged before.

        With several servers this is a write, because Apache's leader answers a sync without waiting.
        """
        if self.spread:
            self.counts['fence', 0] += 1
        return ['setData', '+', '', -1] if self.spread else ['ping']

    def connect(self, name, timeout, old=(None, None), wrong=False):
        made = []
        for i, t in enumerate(self.targets):
            o = old[i]
            where = t[self.turn % len(t)]
            for _ in range(20):  # a server that is behind refuses the client, and soon catches up
                c = Conn(where, timeout) if o is None else Conn(where, timeout, o.sid, b'\7' * 16 if wrong else o.password, o.zxid)
                if not (c.refused and self.spread):
                    break
                time.sleep(0.05)
            made.append(c)
        self.turn += 1
        a, b = made
        if a.refused != b.refused or (a.version, a.timeout, a.readonly, a.sid == 0, len(a.password or b'')) != (
            b.version,
            b.timeout,
            b.readonly,
            b.sid == 0,
            len(b.password or b''),
        ):
            raise Difference(f'handshake of {name}\n    A {vars(a)}\n    B {vars(b)}')
        self.counts['connect', 'refused' if a.refused or not a.timeout else 'again' if old[0] else 'new'] += 1
        return made

    def run(self, step):
        kind, name, *rest = step
        a, b = self.conns
        if kind == 'open':
            if name in a or name in self.away:
                return
            a[name], b[name] = self.connect(name, *rest)
        elif name not in a and kind not in ('back', 'expire'):
            return
        elif kind == 'ops':
            ops = rest[0]
            if self.spread and (ops[0][0] in ('auth', 'unknown') or ops[0][0] == 'setData' and ops[0][2] in NEAR_LIMIT):
                self.fence()  # their replies overtake others, or the connection ends before earlier requests are handled
            elif self.spread:
                ops = [self.barrier()] + ops
            for c in (a[name], b[name]):
                c.send(ops, self.at)
            for c in (a[name], b[name]):
                c.answers()
                # The server closes the connection after these errors. Until then, Apache's server may serve further requests.
                if c.seen[-1][:3] in (['reply', 'unknown', -6], ['reply', 'auth', -115]):
                    c.until_closed()
            return self.compare_and_forget_if_closed(name)
        elif kind == 'sasl':
            self.fence()
            for c in (a[name], b[name]):
                authenticate(c, *rest)
            self.compare_and_forget_if_closed(name)
        elif kind == 'close':
            self.fence()
            for c in (a[name], b[name]):
                c.send([['close']])
                c.until_closed()
            self.compare(name, True)
            del a[name], b[name]
            self.fence(True)
        elif kind == 'away':
            self.fence()
            for c in (a[name], b[name]):
                c.drop()
            self.away[name] = a.pop(name), b.pop(name)
        elif kind == 'back':
            if name not in self.away:
                return
            timeout, wrong, lists = rest
            old = self.away.pop(name)
            pair = self.connect(name, timeout, old, wrong)
            if pair[0].refused or not pair[0].timeout:
                for c in pair:
                    c.drop()
                return
            for c, o in zip(pair, old):
                c.xid = o.xid
            a[name], b[name] = pair
            for c, o in zip(pair, old):
                c.send([self.barrier(), ['setWatches' if len(lists) == 3 else 'setWatches2', o.zxid, *lists]], self.at)
            for c in pair:
                c.answers()
            self.compare(name, True)
        elif kind == 'steal':
            self.fence()
            old = a[name], b[name]
            a[name], b[name] = self.connect(name, 30000, old)
            for m, o in zip((a, b), old):
                o.until_closed()
                m[name].xid = o.xid
                m[name].seen = o.seen
            self.compare(name, True)
        elif kind == 'expire':
            a[name], b[name] = self.connect(name, 1)
            mark = f'~/mark{name}'
            for c in (a[name], b[name]):
                c.send([['auth', 'digest', 'super:test']])
                c.answers()
                c.send([['create', mark, '', OPEN, 1], *rest[0]], self.at)
                c.answers()
            self.compare(name)
            self.fence()
            gone = a.pop(name), b.pop(name)
            end = time.time() + gone[0].timeout / 1000 * 4 + 5
            for c in gone:
                c.drop()
            for i, admin in enumerate(self.admins):
                while True:
                    admin.seen = []
                    admin.send([['sync', '/'], ['exists', mark, False]], self.at)
                    admin.answers()
                    if admin.seen[-1][2] == -101:
                        break
                    if time.time() > end:
                        raise Difference(f'{"AB"[i]} does not expire a session after {gone[i].timeout} ms')
                    time.sleep(0.05)
                    for m in (a, b):
                        for c in m.values():
                            c.send([['ping']])
            for m in (a, b):
                for c in m.values():
                    c.answers()
                    c.seen = [s for s in c.seen if s[:2] != ['reply', 'ping']]
            self.counts['expired', 0] += 1
            self.fence(True)

    def close(self):
        for m in self.conns:
            for c in m.values():
                c.drop()
        for admin in self.admins:
            top = '/zookeeper/quota' + self.root
            todo, all_ = [self.root, top, self.root + '.fence'], []
            while todo:
                admin.seen = []
                admin.send([['getChildren', p, False] for p in todo])
                admin.answers()
                found = [s for s in admin.seen if s[0] == 'reply']
                all_ += todo
                todo = [p + '/' + n for p, s in zip(todo, found) if not s[2] for n in s[3]]
            admin.send([['delete', p, -1] for p in reversed(all_)] + [['close']])
            admin.until_closed()


def authenticate(c, user, password):
    """Uses SASL. The tokens are random, so they are checked here and removed from `seen`."""

    def exchange(token):
        c.send([['sasl', token]])
        c.answers()
        if c.seen[-1][:3] != ['reply', 'sasl', 0]:
            c.until_closed()
            return None
        return c.seen[-1].pop()

    c.has_used_sasl = True
    if challenge := exchange(''):
        response, proof = sasl_response(challenge, user, password)
        if exchange(response) != (proof if [user, password] == SASL_USER else None):
            c.broken.append(f'SASL with {user} and {password}: {c.seen}')


def show(x):
    return repr(x)[:1500]


class Maker:
    """Makes random steps, which depend on the seed and on the replies of A."""

    def __init__(self, r, round_, expire):
        self.r, self.round, self.known, self.expire, self.away, self.quotas, self.modes = r, round_, ['~'], expire, set(), [], {}
        self.has_hard_quota = False

    def path(self, new=False):
        r = self.r
        x = r.random()
        if x < 0.015:
            return r.choice(BAD)
        if x < (0.35 if new else 0.85):
            return r.choice(self.known[-12:] if r.random() < 0.6 else self.known)
        return r.choice(self.known[-20:]) + '/' + r.choice('abcd')

    def watch(self, session, path, mode):
        """Returns False if the session watches the path in another way. Apache 3.8 and 3.9 differ there (ZOOKEEPER-4466)."""
        return args.odd or self.modes.setdefault((session, path), mode) == mode

    def below(self):
        p = self.path()
        return p if p != '~' else '~/a'  # the root of the history does not change

    def version(self):
        return self.r.choice([-1, -1, -1, 0, 0, 1, 2, 3, -2])

    def data(self):
        x = self.r.random()
        return (
            None
            if x < 0.05
            else ''
            if x < 0.1
            else self.r.choice([1000, 70000, 300000])
            if x < 0.11
            else self.r.choice(['x', 'value', 'ünï', 'longer than the others'])
        )

    def create(self):
        r = self.r
        x = r.random()
        acl = r.choice(ACLS) if r.random() < 0.25 else OPEN
        parent = r.choice(self.known[-25:] + ['~', '~'])
        flags = r.choice([0, 0, 0, 0, 1, 1, 2, 2, 3, 3])
        path = (
            self.path(True) if r.random() < 0.2 else parent + '/' + r.choice(['a', 'b', 'c', 'd', 'e-', 's-', ''] if flags & 2 else 'abcde')
        )
        if r.random() < 0.01:
            path = r.choice(['/', ''])
        if path in ('/', '~', ''):
            flags = 0  # with a number behind the path, the node would be outside of this history's tree
        if x < 0.6:
            return ['create', path, self.data(), acl, flags if r.random() < 0.98 else r.choice([4, 5, 7, -1])]
        if x < 0.85:
            return ['create2', path, self.data(), acl, flags if r.random() < 0.98 else r.choice([4, 5, 7, -1])]
        if x < 0.92:
            return ['createContainer', path, self.data(), acl, 4]
        return [
            'createTTL',
            path,
            self.data(),
            acl,
            r.choice([5, 5, 5, 6, 6] if flags & 2 else [5]),
            r.choice([3600000, 3600000, 7200000, 0, -1, 1 << 40]),
        ]  # flags 0 with ttl -1 kills Apache's server

    def write(self):
        r = self.r
        x = r.random()
        if x < 0.45:
            return self.create()
        if x < 0.65:
            return ['delete', self.below() if r.random() < 0.99 else r.choice(['/', '', '/zookeeper']), self.version()]
        if x < 0.95:
            return ['setData', self.path(), self.data(), self.version()]
        return ['check', self.path(), self.version()]

    def op(self, session):
        r = self.r
        x = r.random()

        def once(name, path):
            return [name, path, r.random() < 0.35 and self.watch(session, path, 'once')]

        if x < 0.40:
            op = self.write()
            return op if op[0] != 'check' else once('exists', op[1])  # Apache never answers a check outside of a multi
        if x < 0.46:
            parts = [self.write() for _ in range(r.choice([0, 1, 2, 2, 3, 3, 4, 6]))]  # before 3.8.2, a create2 in a multi has no Stat
            return ['multi', [['create', *p[1:]] if p[0] == 'create2' and not args.odd else p for p in parts]]
        if x < 0.48:
            return ['multiRead', [[r.choice(['getData', 'getChildren']), self.path(), False] for _ in range(r.choice([0, 1, 2, 3, 4]))]]
        if x < 0.57:
            return once('exists', self.path(True))
        if x < 0.67:
            return once('getData', r.choice(self.quotas) if self.quotas and r.random() < 0.2 else self.path())
        if x < 0.76:
            return once('getChildren2', self.path())
        if x < 0.79:
            return once('getChildren', self.path())
        if x < 0.83:
            return ['getACL', self.path()]
        if x < 0.87:
            return ['setACL', self.below(), r.choice(ACLS), self.version()]
        if x < 0.91:
            path = self.path(True)
            mode = r.choice([0, 0, 0, 1, 1, 1, 2])
            return ['addWatch', path, mode] if self.watch(session, path, mode) else ['sync', path]
        if x < 0.925:
            return ['removeWatches', self.path(), r.choice([1, 2, 3, 4, 5] if args.odd else [1, 2, 3])]
        if x < 0.94:
            path = self.path()
            # Apache looks at every connection's watches, also at recursive ones above the path. It fails if the path has no root.
            is_shared = path == 'a' or any(
                (other != session and watched == path) or (mode == 1 and path.startswith(watched))
                for (other, watched), mode in self.modes.items()
            )
            return ['exists', path, False] if is_shared and not args.odd else ['checkWatches', path, r.choice([1, 2, 3])]
        if x < 0.955:
            return ['getAllChildrenNumber', self.path()]
        if x < 0.97:
            return ['getEphemerals', self.path() if r.random() < 0.8 else '/']
        if x < 0.978:
            return ['whoAmI']
        if x < 0.98:
            return ['reconfig', 'server.9=127.0.0.1:1:2:observer', None, None]
        if x < 0.99:
            return ['sync', self.path()]
        return ['ping']

    def step(self):
        r = self.r
        x = r.random()
        name = r.choice('1234')
        here = self.round.conns[0]

        def forget():
            self.modes = {k: v for k, v in self.modes.items() if k[0] != name}

        if name in self.away:
            if r.random() < 0.3:
                self.away.discard(name)
                forget()
                return [
                    'back',
                    name,
                    30000,
                    r.random() < 0.2,
                    [
                        [p for p in {self.path(): 0 for _ in range(r.choice([0, 0, 1, 2, 3]))} if self.watch(name, p, mode)]
                        for mode in ('once', 'once', 'once', 0, 1)[: r.choice([3, 5, 5])]
                    ],
                ]
            name = r.choice([n for n in '1234' if n not in self.away] or ['5'])
        if name not in here:
            forget()
            return ['open', name, r.choice([30000, 1000000])]
        if x < 0.004:
            return ['close', name]
        if x < 0.010:
            self.away.add(name)
            return ['away', name]
        if x < 0.010 + self.expire:
            return ['expire', 'x', [self.op('x') for _ in range(5)]]
        if x < 0.025:
            user = r.choice(list(USERS))
            return [
                'ops',
                name,
                [
                    r.choice(
                        [['auth', 'digest', f'{user}:{USERS[user]}']] * 8
                        + [
                            ['auth', 'digest', f'{user}:wrong'],
                            ['auth', 'digest', 'nocolon'],
                            ['auth', 'nothing', 'x'],
                            ['auth', 'ip', '1.2.3.4'],
                            ['auth', 'world', 'anyone'],
                        ]
                    )
                ],
            ]
        if x < 0.0255:
            return ['ops', name, [['setData', r.choice(self.known[1:] or ['~/a']), r.choice(NEAR_LIMIT), -1]]]
        if x < 0.028 and not self.round.spread:
            forget()
            return ['steal', name]
        if x < 0.030:
            parts = r.choice(self.known).split('/')
            top = '^' + ''.join('/' + p for p in parts[1:])
            self.quotas.append(top + '/zookeeper_stats')
            limits = r.choice(['count=3,bytes=-1', 'count=-1,bytes=10', 'count=2,bytes=20=;byteHardLimit=-1;countHardLimit=-1'])
            return [
                'ops',
                name,
                [['create', '^' + ''.join('/' + p for p in parts[1:i]), '', OPEN, 0] for i in range(1, len(parts) + 1)]
                + [
                    ['create', top + '/zookeeper_limits', limits, OPEN, 0],
                    ['create', top + '/zookeeper_stats', 'count=0,bytes=0', OPEN, 0],
                ],
            ]
        if x < 0.032:
            return ['ops', name, [['unknown']]]
        if x < 0.035 and not here[name].has_used_sasl:
            return ['sasl', name, *r.choice([SASL_USER] * 4 + [['jaasuser', 'wrong'], ['nobody', 'x']])]
        if x < 0.06:
            return ['ops', name, self.under_hard_quota()]
        ops = [self.op(name) for _ in range(1 if r.random() < 0.5 else r.randint(2, 8))]
        return ['ops', name, ops[: 1 + next((i for i, op in enumerate(ops) if self.is_last(op)), len(ops))]]

    def under_hard_quota(self):
        """The first call creates the hard quota. Later calls return one write, because Apache's check ignores writes in progress."""
        r = self.r
        if not self.has_hard_quota:
            self.has_hard_quota = True
            return [
                ['create', '~' + LIMITED, '', OPEN, 0],
                ['create', '^', '', OPEN, 0],
                ['create', '^' + LIMITED, '', OPEN, 0],
                ['create', f'^{LIMITED}/zookeeper_limits', 'count=-1,bytes=-1=;byteHardLimit=25;countHardLimit=3', OPEN, 0],
                ['create', f'^{LIMITED}/zookeeper_stats', 'count=0,bytes=0', OPEN, 0],
            ]
        path, data = f'~{LIMITED}/{r.choice("abc")}', r.choice([None, 1, 10, 20, 30])
        return [r.choice([['create', path, data, OPEN, 0]] * 3 + [['setData', path, data, self.version()]] * 2 + [['delete', path, -1]])]

    def is_last(self, op):
        """Returns true if Apache's server may treat the next request wrongly when it does not wait for the answer to this one.

        A request behind a setACL may be checked against the old ACL. A create2 behind a multi that has failed never gets an answer if the
        multi would have made its parent.
        """
        return op[0] == 'setACL' or op[0] == 'multi' and any(part[0].startswith('create') for part in op[1])

    def learn(self, step, seen):
        if step[0] != 'ops' or not seen:
            return
        for s in seen:
            if s[0] != 'reply' or s[2]:
                continue
            made = (
                [s[3]]
                if s[1] == 'create'
                else [s[3][0]]
                if s[1] in ('create2', 'createContainer', 'createTTL') and s[3]
                else [r[2] if isinstance(r[2], str) else r[2][0] for r in s[3] if r[0] in (1, 15) and r[1] == 0 and r[2]]
                if s[1] == 'multi' and s[3]
                else []
            )
            for p in made:
                if isinstance(p, str) and p.startswith(self.round.root + '/') and LIMITED not in p:
                    self.known.append('~' + p[len(self.round.root) :])
        if len(self.known) > 80:
            self.known = ['~'] + self.known[-50:]


serial = 0


def fresh(targets, counts=None):
    global serial
    serial += 1
    return Round(targets, f'/diff-{args.seed}-{serial}', counts)


def replay(targets, steps):
    """Returns the difference that this history shows, or None."""
    round_ = fresh(targets)
    try:
        for s in steps:
            round_.run(s)
        round_.fence()
    except (Difference, Silent) as d:
        return str(d)
    finally:
        round_.close()


def shrink(targets, steps, seconds):
    """Removes steps and operations as long as there still is a difference."""
    end = time.time() + seconds
    flat = []
    for s in steps:
        flat += [['ops', s[1], [o]] for o in s[2]] if s[0] == 'ops' else [s]
    if replay(targets, flat):
        steps = flat
    elif not replay(targets, steps):
        return steps, None
    size = len(steps) // 2
    while size and time.time() < end:
        i = 0
        while i < len(steps) and time.time() < end:
            less = steps[:i] + steps[i + size :]
            if replay(targets, less):
                steps = less
            else:
                i += size
        size = size // 2 if size > 1 else 0
    return steps, replay(targets, steps)


def too_rare(table, minimum):
    """Returns the operations and error codes that were not compared often enough. A check occurs only as a part of a multi."""
    times = {name: sum(table[name].values()) for name in OPS if name != 'check'}
    times.update({error: sum(row.get(error, 0) for row in table.values()) for error in ERRORS})
    return {what: n for what, n in times.items() if n < minimum}


def main():
    targets = [args.a.split(','), args.b.split(',')]
    if args.replay:
        d = replay(targets, json.load(open(args.replay)))
        print(d or 'no difference')
        return 1 if d else 0
    signal.signal(signal.SIGTERM, lambda *_: setattr(args, 'ops', 0))  # ends after this history, with the table
    r = random.Random(args.seed)
    counts = collections.Counter()
    found = 0
    started = time.time()
    number = 0
    done = (
        lambda: sum(
            n
            for (k, e), n in counts.items()
            if k in OPS and k not in ('ping', 'sync')
        )
        - counts['fence', 0]
    )
    while done() < args.ops and found < args.stop:
        number += 1
        round_ = fresh(targets, counts)
        maker = Maker(r, round_, args.expire)
        steps = []
        try:
            for _ in range(args.steps):
                s = maker.step()
                steps.append(s)
                maker.learn(s, round_.run(s))
            round_.fence()
        except (Difference, Silent) as d:
            found += 1
            print(f'DIFFERENCE {found} in round {number}, step {len(steps)}: {json.dumps(steps[-1])[:600]}\n  {d}', flush=True)
            json.dump(steps, open(f'{args.out}-{args.seed}-{found}.json', 'w'))
            round_.close()
            small, last = shrink(targets, steps, args.shrink)
            name = f'{args.out}-{args.seed}-{found}.json'
            json.dump(small, open(name, 'w'))
            print(
                f'  {"shrunk to" if last else "did not show again;"} {len(small)} steps in {name}'
                + (':\n' + '\n'.join('    ' + json.dumps(s)[:300] for s in small[-25:]) + f'\n  {last}' if last else ''),
                flush=True,
            )
            continue
        round_.close()
    table = collections.defaultdict(dict)
    for (k, e), n in counts.items():
        table[k][e] = n
    for k in sorted(table):
        print(f'  {k:22}' + '  '.join(f'{e if e != 0 else "ok"}: {n}' for e, n in sorted(table[k].items(), key=lambda x: -x[1])))
    events, seconds = sum(table['event'].values()), time.time() - started
    print(f'{done()} operations and {events} events in {number} histories, {seconds:.0f} s: {found} differences')
    rare = too_rare(table, args.ops // 10000)
    if rare:
        print(f'Compared fewer than {args.ops // 10000} times: {rare}')
    return 1 if found or rare else 0


if __name__ == '__main__':
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument('a')
    p.add_argument('b')
    p.add_argument('--ops', type=int, default=50000)
    p.add_argument('--seed', type=int, default=1)
    p.add_argument('--steps', type=int, default=250, help='steps a history')
    p.add_argument('--expire', type=float, default=0.0001, help='share of steps that let a session expire, which takes seconds')
    p.add_argument('--stop', type=int, default=5, help='give up after so many differences')
    p.add_argument('--shrink', type=float, default=40, help='seconds to shrink a difference')
    p.add_argument('--odd', action='store_true', help='also do what differs between Apache 3.8 and 3.9')
    p.add_argument('--out', default='difference')
    p.add_argument('--replay')
    args = p.parse_args()
    try:
        sys.exit(main())
    except OSError as e:
        print(f'A server cannot be reached: {e!r}. If a difference was found before, its file has the history.')
        sys.exit(1)
