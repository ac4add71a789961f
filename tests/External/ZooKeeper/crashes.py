"""Kills the servers in $ZK in turn with kill -9, under the load of clients, and judges what the clients see. See crashes.sh."""
import collections
import os
import random
import subprocess
import sys
import threading
import time
import traceback

from session import DATA_CHANGED, NO_NODE, Expired, Lost, Session
from wire import word

SERVERS = os.environ['ZK'].split(',')
OPEN = [[31, 'world', 'anyone']]
EPHEMERAL, EPHEMERAL_SEQUENTIAL = 1, 3
WRITERS, LOCKERS, OWNERS, WATCHERS = 6, 6, 5, 4
TICK, TIMEOUT = 2, 6  # seconds
MIN_KILLS = 6
# Without these, the run has shown nothing.
NEEDED = [
    'kills of the leader',
    'kills of a follower',
    'reconnects',
    'lock hand-overs',
    'closed sessions',
    'sessions that expired after their client died',
]
VALUES = [f'/values/{i}' for i in range(WRITERS)]

counts = collections.Counter()
faults = []
sessions = []
killed_at = {}
over = threading.Event()
written = [0] * WRITERS


class Leader:
    """Watches who leads. A failover delays the end of a session."""

    def __init__(self):
        self.number, self.since = None, time.monotonic()

    def run(self):
        while not over.is_set():
            leading = [i for i, address in enumerate(SERVERS, 1) if 'zk_server_state\tleader' in ask_word(address, 'mntr')]
            if leading != [self.number]:
                self.number, self.since = (leading or [None])[0], time.monotonic()
            time.sleep(0.1)


leader = Leader()


def ask_word(address, text):
    try:
        return word(address, text)
    except OSError:
        return ''


def fault(text):
    print(f'FAULT: {text}', flush=True)
    faults.append(text)


def expect(condition, text):
    if not condition:
        fault(text)


def open_session():
    sessions.append(Session(SERVERS, TIMEOUT * 1000))
    return sessions[-1]


def on_expired(expired):
    """Called for a client that has never been silent for as long as its timeout."""
    expect(not expired.is_early or is_contact_lost(expired.session), f'{expired}')
    counts['sessions that expired because no server answered in time'] += 1


def is_contact_lost(session):
    """A server tells the log every half a second which clients it has heard. This one was killed too soon."""
    return 0 <= killed_at.get(session.contacted, 0) - session.contact < TICK


def until_known(session, *request):
    """Repeats a request that changes nothing."""
    while True:
        try:
            return session.ask(*request)
        except Lost:
            pass


def write(number):
    """Each value is its own version, so a lost or a repeated write shows at once."""
    path = VALUES[number]
    session = open_session()
    is_known = True
    while not over.is_set() or not is_known:
        done = written[number]
        try:
            if not is_known:
                until_known(session, 'sync', path)
                _, (_, stat) = until_known(session, 'getData', path, False)
                expect(stat['version'] in (done, done + 1), f'{path} has version {stat["version"]} after write {done}')
                written[number], is_known = stat['version'], True
                continue
            error, _ = session.ask('setData', path, str(done + 1), done)
            expect(error == 0, f'{path}: write {done + 1} was answered with {error}')
            written[number] += 1
            counts['acknowledged writes'] += 1
        except Lost:
            is_known = False
        except Expired as expired:
            on_expired(expired)
            session, is_known = open_session(), False
    session.close()


def lock(number):
    """The lock recipe. Each holder writes the number of its node, so a holder that is too early or too late is seen."""
    session = open_session()
    while not over.is_set():
        is_paused = False
        try:
            mine, waited = queue(session)
            counts['lock hand-overs'] += waited
            for _ in range(3):
                write_as_holder(session, mine)
            counts['lock holders'] += 1
            turn = counts['lock holders'] % 40
            if turn == 10:
                session.conn.drop()
                counts['holders that died'] += 1
                session = open_session()
                continue
            if turn == 30:
                counts['holders that paused for longer than their timeout'] += 1
                is_paused = True
                time.sleep(TIMEOUT + 2 * TICK)
                write_as_holder(session, mine)
            leave(session)
        except Expired as expired:
            if is_paused:
                counts['sessions that expired in a pause'] += 1
            else:
                on_expired(expired)
            session = open_session()
    session.close()


def own(session, folder):
    """Returns the session's own nodes."""
    return until_known(session, 'getEphemerals', folder)[1]


def queue(session):
    """Waits for the lock. Returns the node, and whether it had to wait."""
    try:
        session.ask('create', '/lock/n-', '', OPEN, EPHEMERAL_SEQUENTIAL)
    except Lost:
        pass
    nodes = own(session, '/lock/')
    if not nodes:
        return queue(session)
    expect(len(nodes) == 1, f'{len(nodes)} nodes in the queue for one request')
    mine, waited = nodes[0], False
    while True:
        names = until_known(session, 'getChildren', '/lock', False)[1]
        before = [name for name in names if '/lock/' + name < mine]
        if not before:
            return mine, waited
        waited = True
        watched = '/lock/' + before[-1]
        until_known(session, 'exists', watched, True)
        while watched in session.watched[0]:
            session.wait(0.5)
            if until_known(session, 'exists', watched, False)[0] == NO_NODE and watched in session.watched[0]:
                fault(f'no event although {watched} is gone')
                break
        session.watched[1].discard(watched)


def write_as_holder(session, mine):
    """Reads without sync: whoever sees that an earlier holder has gone must see all that it wrote."""
    own_number = int(mine[-10:])
    _, (data, stat) = until_known(session, 'getData', '/guarded', False)
    expect(int(data) <= own_number, f'holder {own_number} reads that of the later holder {int(data)}')
    try:
        error, parts = session.ask('multi', [['check', mine, -1], ['setData', '/guarded', str(own_number), stat['version']]])
    except Lost:
        return
    errors = [part[1] for part in parts[:2]]
    expect(error == 0 and errors == [0, 0], f'holder {own_number} of the lock cannot write: {errors}')
    counts['writes of lock holders'] += 1


def leave(session):
    for path in own(session, '/lock/'):
        try:
            session.ask('delete', path, -1)
        except Lost:
            leave(session)


def own_nodes(number):
    """Its ephemeral node must exist as long as the session, and not much longer."""
    generation = 0
    while not over.is_set():
        generation += 1
        try:
            own_node(f'/owned/{number}-{generation}')
        except Expired as expired:
            on_expired(expired)


def own_node(path):
    session = open_session()
    try:
        session.ask('create', path, '', OPEN, EPHEMERAL)
    except Lost:
        if not own(session, path):
            return
    for _ in range(random.randrange(20)):
        session.wait(0.2)
        error, _ = until_known(session, 'exists', path, False)
        expect(error == 0, f'{path} is gone, but its session is not')
    watcher = open_session()
    if random.random() < 0.7:
        die(session, watcher, path)
    elif session.close():
        until_known(watcher, 'sync', path)
        expect(until_known(watcher, 'exists', path, False)[0] == NO_NODE, f'{path} is still there after closeSession')
        counts['closed sessions'] += 1
    watcher.close()


def die(session, watcher, path):
    if random.random() < 0.5:
        # A last request counts, even if it comes late and the connection ends at once.
        time.sleep(0.7 * TIMEOUT)
        until_known(session, 'exists', path, False)
    answered = time.monotonic()
    if random.random() < 0.5:
        session.conn.drop()
    stalled = 0
    while True:
        began = time.monotonic()
        until_known(watcher, 'sync', path)
        asked = time.monotonic()
        if until_known(watcher, 'exists', path, False)[0] == NO_NODE:
            break
        # The time of the sessions stops while there is no quorum. A sync has to wait then too.
        stalled += max(0, asked - began - 0.1)
        # At most a tick and a half by the rules of the sessions, and half a tick for a busy machine.
        allowed = max(answered, leader.since) + stalled + TIMEOUT + 2 * TICK
        if asked > allowed:
            fault(f'{path} is still there {asked - answered:.1f} s after its client died')
            return
        watcher.wait(0.05)
    silent = time.monotonic() - session.contact
    expect(silent >= TIMEOUT or is_contact_lost(session), f'{path} was deleted {silent:.2f} s after the last contact with its client')
    counts['sessions that expired after their client died'] += 1


def watch_once(number):
    """No answer may show a change before its event."""
    session = open_session()
    seen = {}
    while not over.is_set():
        try:
            session.wait(random.random() * 0.1)
            path = random.choice(VALUES + ['/owned'])
            is_set = path in seen and session.is_watching(path)
            request = 'getChildren2' if path == '/owned' else 'getData'
            _, (_, stat) = until_known(session, request, path, not is_set)
            change = stat['pzxid'] if path == '/owned' else stat['mzxid']
            if is_set and session.is_watching(path):
                expect(change == seen[path], f'no event for the change of {path} in {change:x}')
            if not is_set:
                seen[path] = change
                counts['one-shot watches'] += 1
        except Expired as expired:
            on_expired(expired)
            session, seen = open_session(), {}
    session.close()


def watch_always(number):
    """There is one event for each change while the connection lasts."""
    session = open_session()
    is_recursive = number % 2
    for path in ['/values'] if is_recursive else VALUES:
        until_known(session, 'addWatch', path, is_recursive)
    base, events = {}, collections.Counter()
    while not over.is_set():
        try:
            session.wait(random.random() * 0.1)
            path = random.choice(VALUES)
            _, (_, stat) = until_known(session, 'getData', path, False)
            for kind, changed in session.events:
                events[changed] += kind == DATA_CHANGED
            session.events.clear()
            connection, version = base.get(path, (0, 0))
            if connection == session.connections:
                changes = stat['version'] - version
                expect(events[path] == changes, f'{events[path]} events for {changes} changes of {path}')
                counts['events of persistent watches'] += events[path]
            base[path], events[path] = (session.connections, stat['version']), 0
        except Expired as expired:
            on_expired(expired)
            return watch_always(number)
    session.close()


def run(role, number):
    try:
        role(number)
    except Exception:
        fault(f'{role.__name__} {number}: {traceback.format_exc()}')


def server(command, number):
    subprocess.run(os.environ[command].replace('{}', str(number)), shell=True, check=True, timeout=120)


def kill_in_turn(seconds):
    """Every second victim is the leader. Each victim starts again before the next kill, so there is always a quorum."""
    end = time.monotonic() + seconds
    killed = collections.Counter({number: 0 for number in range(1, len(SERVERS) + 1)})
    while time.monotonic() < end or killed.total() < MIN_KILLS or 0 in killed.values():
        time.sleep(random.uniform(1, 3))
        leading = leader.number
        followers = [number for number in killed if number != leading]
        victim = leading if leading and killed.total() % 2 == 0 else min(followers, key=killed.get)
        killed[victim] += 1
        what = 'the leader' if victim == leading else 'a follower'
        counts[f'kills of {what}'] += 1
        server('ZK_KILL', victim)
        killed_at[SERVERS[victim - 1]] = time.monotonic()
        print(f'killed server {victim}, {what}', flush=True)
        time.sleep(random.uniform(0, 4))
        server('ZK_CONT', victim)


def judge_the_end():
    for address in SERVERS:
        session = Session([address], TIMEOUT * 1000)
        until_known(session, 'sync', '/')
        for path, version in zip(VALUES, written):
            _, (data, stat) = until_known(session, 'getData', path, False)
            expect((int(data), stat['version']) == (version, version), f'{address}: {path} is {data}, but {version} was acknowledged')
        for path in '/lock', '/owned':
            names = until_known(session, 'getChildren', path, False)[1]
            expect(names == [], f'{address}: {names} are left in {path}')
        session.close()


def main(seconds):
    session = open_session()
    for path in '/values', '/lock', '/owned', '/guarded', *VALUES:
        expect(session.ask('create', path, '0', OPEN, 0)[0] == 0, f'cannot create {path}')
    session.close()
    roles = [(write, WRITERS), (lock, LOCKERS), (own_nodes, OWNERS), (watch_once, WATCHERS // 2), (watch_always, WATCHERS // 2)]
    threads = [threading.Thread(target=run, args=(role, i), daemon=True) for role, count in roles for i in range(count)]
    threading.Thread(target=leader.run, daemon=True).start()
    for thread in threads:
        thread.start()
    try:
        kill_in_turn(seconds)
    finally:
        over.set()
    for thread in threads:
        thread.join(120)
        expect(not thread.is_alive(), 'a client waits forever')
    judge_the_end()
    counts['reconnects'] = sum(session.connections - 1 for session in sessions)
    for what in NEEDED:
        expect(counts[what], f'there were no {what}')
    for what, count in sorted(counts.items()):
        print(f'{count:8} {what}')
    print(f'{len(faults)} faults')
    return 1 if faults else 0


if __name__ == '__main__':
    sys.exit(main(float(sys.argv[1])))
