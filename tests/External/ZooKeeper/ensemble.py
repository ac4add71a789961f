#!/usr/bin/python3
"""Fills a ZooKeeper ensemble and shows what is in it, to test that an import loses nothing.

  ensemble.py fill ADDRESSES FILE [--ops N] [--seed N]    writes nodes of all kinds, and saves a session that stays open in FILE
  ensemble.py dump ADDRESSES                                 prints each node with its data, ACL and Stat, as lines of JSON
  ensemble.py compare BEFORE AFTER                           two dumps. AFTER is from the ensemble that imported the other one
  ensemble.py return ADDRESSES FILE                          connects with the saved session, which must have expired
"""
import argparse
import base64
import json
import random
import sys

from wire import Conn, digest

OPEN = [[31, 'world', 'anyone']]
ACLS = [
    OPEN,
    [[1, 'world', 'anyone'], [31, 'digest', digest('ann', 'a1')]],
    [[31, 'ip', '10.0.0.0/8'], [16, 'digest', digest('bob', 'b2')]],
]
CONFIG, QUOTA = '/zookeeper/config', '/zookeeper/quota'
DAY = 24 * 3600 * 1000


def connect(address, **old):
    c = Conn(address, 40000, **old)
    assert not c.refused, f'{address} accepts no connection'
    if c.sid:
        ask(c, ['auth', 'digest', 'super:test'])
    return c


def ask(c, *ops):
    """Returns the error and the value of each reply."""
    c.seen = []
    c.send(list(ops))
    c.answers()
    assert len(c.seen) == len(ops) and not c.broken, (ops, c.seen, c.broken)
    return [reply[2:] for reply in c.seen]


def fill(c, other, count, seed):
    """Each kind of transaction comes at least once, and then at random. `other` also writes, and its session ends."""
    r = random.Random(seed)
    fixed = [
        ['create', '/a', 'text', OPEN, 0],
        ['create', '/a/größe-\u6570', None, OPEN, 0],
        ['create2', '/a/b', '', ACLS[1], 0],
        ['create', '/a/b/s-', 'x', OPEN, 2],
        ['createContainer', '/box', 'c', OPEN, 4],
        ['create', '/box/last', '', OPEN, 0],
        ['delete', '/box/last', -1],
        ['createTTL', '/ttl', 'day', OPEN, 5, DAY],
        ['createTTL', '/ttl-', '', OPEN, 6, 2 * DAY],
        ['setData', '/a', b'\0\xff', 0],
        ['setData', '/a', 'never', 7],
        ['setACL', '/a/b', ACLS[2], 0],
        ['setACL', '/', [[31, 'world', 'anyone'], [1, 'ip', '127.0.0.1']], -1],
        ['multi', [['create', '/m', 'm', OPEN, 0], ['create', '/m/1', '', OPEN, 0], ['setData', '/m', 'n', 0], ['check', '/m', 1]]],
        ['multi', [['createTTL', '/m/ttl', '', OPEN, 5, DAY], ['createContainer', '/m/box', '', OPEN, 4], ['delete', '/m/1', -1]]],
        ['multi', [['create', '/m/never', '', OPEN, 0], ['delete', '/none', -1], ['setData', '/m', 'never', -1]]],
        ['create', QUOTA + '/m', '', OPEN, 0],
        ['create', QUOTA + '/m/zookeeper_limits', 'count=50,bytes=-1=;byteHardLimit=-1;countHardLimit=-1', OPEN, 0],
        ['create', QUOTA + '/m/zookeeper_stats', 'count=0,bytes=0', OPEN, 0],
        ['create', '/m/2', 'four', OPEN, 0],
        ['create', '/a/e', 'mine', OPEN, 1],
        ['create', '/a/e-', 'mine', OPEN, 3],
    ]
    replies = ask(c, *fixed)
    assert [i for i, reply in enumerate(replies) if reply[0] != 0] == [10], replies
    ask(other, ['create', '/a/other', '', OPEN, 1], ['create', '/a/b/other', '', OPEN, 1])
    paths = ['/a', '/a/b', '/m', '/box']
    for i in range(count):
        path = r.choice(paths)
        new = f'{path}/{i}'
        size = r.choice([0, 3, 20, 300])
        client, op = r.choice(
            [
                (c, ['create', new, size, r.choice(ACLS), 0]),
                (c, ['create', new, size, OPEN, 0]),
                (c, ['create', f'{path}/q-', size, OPEN, 2]),
                (other, ['create', new, size, OPEN, 1 if path != '/m' else 0]),
                (c, ['setData', path, size, -1]),
                (c, ['setACL', path, r.choice(ACLS), -1]),
                (c, ['delete', path, -1]),
                (c, ['multi', [['create', new, size, OPEN, 0], ['delete', new, -1], ['create', new, 1, OPEN, 0]]]),
            ]
        )
        ((error, _),) = ask(client, op)
        if error == 0 and op[0] in ('create', 'multi') and new.count('/') < 7:
            paths.append(new)
    ask(other, ['close'])


def walk(c, path='/'):
    (_, names), (_, (data, stat)), (_, (acl, _)) = ask(c, ['getChildren', path, False], ['getData', path, False], ['getACL', path])
    yield {'path': path, 'data': None if data is None else base64.b64encode(data).decode(), 'acl': acl, **stat}
    for name in names:
        yield from walk(c, path.rstrip('/') + '/' + name)


def without_sessions(nodes):
    """Returns what an import must make of the nodes. The deletion of the ephemeral nodes has changed their parents."""
    changed = set()
    for path in [path for path, node in nodes.items() if node['owner']]:
        parent = nodes[path.rpartition('/')[0] or '/']
        parent['numChildren'] -= 1
        parent['cversion'] += 1
        changed.add(parent['path'])
        del nodes[path]
    return nodes, changed


def read(file):
    with open(file) as lines:
        return {node['path']: node for node in map(json.loads, lines)}


def compare(before, after):
    last = max(node['pzxid'] for node in before.values())
    before, changed = without_sessions(before)
    wrong = before.keys() ^ after.keys()
    for path in before.keys() & after.keys():
        old, new = before[path], after[path]
        if path in changed:
            if new['pzxid'] <= last:
                wrong.add(path)
            old['pzxid'] = new['pzxid']
        # The new ensemble has other members.
        if old != new and (path != CONFIG or old['acl'] != new['acl']):
            wrong.add(path)
    for path in sorted(wrong)[:10]:
        print(f'before {before.get(path)}\nafter  {after.get(path)}')
    print(f'{len(before)} nodes, {len(wrong)} differ')
    return not wrong


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('command', choices=['fill', 'dump', 'compare', 'return'])
    parser.add_argument('arguments', nargs='+')
    parser.add_argument('--ops', type=int, default=2000, help='random writes')
    parser.add_argument('--more', type=int, default=0, help='nodes that are only created')
    parser.add_argument('--seed', type=int, default=1)
    options = parser.parse_args()
    first, *rest = options.arguments
    if options.command == 'compare':
        sys.exit(not compare(read(first), read(rest[0])))
    address = first.split(',')[0]
    if options.command == 'fill':
        c = connect(address)
        fill(c, connect(first.split(',')[-1]), options.ops, options.seed)
        for i in range(0, options.more, 100):
            ask(c, *[['create', f'/a/more-{j}', j % 500, ACLS[j % 3], 0] for j in range(i, i + 100)])
        with open(rest[0], 'w') as file:
            json.dump([c.sid, base64.b64encode(c.password).decode(), c.zxid], file)
    elif options.command == 'dump':
        for node in walk(connect(address)):
            print(json.dumps(node))
    else:
        with open(rest[0]) as file:
            sid, password, last = json.load(file)
        old = Conn(address, 40000, sid=sid, password=base64.b64decode(password), last=last)
        assert (old.sid, old.timeout) == (0, 0), 'the session still exists'
        new = connect(address, last=last)
        assert ask(new, ['create', '/later', '', OPEN, 0], ['delete', '/later', -1]) == [[0, '/later'], [0, None]]
        assert new.zxid > last


if __name__ == '__main__':
    main()
