"""The clients of zookeeper-scale.sh.

usage: zookeeper_scale.py COMMAND HOST:PORT,... [NUMBER]
  fill ZNODES         creates the nodes
  sessions SESSIONS   opens the sessions, creates the file $READY, and pings until it is stopped. Then fails if a session was lost
  write SECONDS       changes nodes, and prints the longest time without an answer
  await               returns when every server has accepted a session
"""
import asyncio
import os
import pathlib
import random
import signal
import sys
import threading
import time

sys.path.append(str(pathlib.Path(__file__).parent.parent / 'External' / 'ZooKeeper'))
from wire import Conn, Silent, buffer, i32, i64  # noqa: E402

OPEN = [[31, 'world', 'anyone']]
FOLDER_SIZE = 1000
SESSION_TIMEOUT_MS = 30000
CONNECT_SECONDS = 300
PING_SECONDS = SESSION_TIMEOUT_MS / 3000
PING = i32(8) + i32(-2) + i32(11)


def path_of(number):
    return f'/scale/{number // FOLDER_SIZE}/node-{number % FOLDER_SIZE}'


def fill(servers, znodes):
    """Each folder is one transaction, and several are on their way."""
    c = Conn(servers[0], SESSION_TIMEOUT_MS, patience=120)
    c.send([['create', '/scale', '', OPEN, 0]])
    began = time.monotonic()
    for first in range(0, znodes, FOLDER_SIZE):
        folder = ['create', f'/scale/{first // FOLDER_SIZE}', '', OPEN, 0]
        nodes = [['create', path_of(i), 100, OPEN, 0] for i in range(first, min(first + FOLDER_SIZE, znodes))]
        c.send([['multi', [folder, *nodes]]])
        if len(c.pending) >= 8:
            check_created(c)
    check_created(c)
    seconds = time.monotonic() - began
    print(f'{znodes} znodes of 100 bytes created in {seconds:.0f} s ({znodes / seconds:.0f}/s)')
    c.send([['close']])
    c.answers()


def check_created(c):
    c.answers()
    for reply in c.seen:
        if reply[0] != 'reply' or reply[2] != 0 or (reply[1] == 'multi' and reply[3][0][0] == -1):
            sys.exit(f'a create failed: {str(reply)[:200]}')
    c.seen.clear()


async def sessions(servers, count):
    lost, opened = [], 0
    opening = asyncio.Semaphore(200)

    async def session(number):
        nonlocal opened
        host, port = servers[number % len(servers)].rsplit(':', 1)
        async with opening:
            reader, writer = await asyncio.open_connection(host, int(port), limit=1024)
            hello = i32(0) + i64(0) + i32(SESSION_TIMEOUT_MS) + i64(0) + buffer(bytes(16)) + b'\0'
            writer.write(i32(len(hello)) + hello)
            await reader.readexactly(41)
            opened += 1
        # Like the Java client, but the first pings are spread out.
        delay = random.random() * PING_SECONDS
        while True:
            await asyncio.sleep(delay)
            writer.write(PING)
            await reader.readexactly(20)
            delay = PING_SECONDS

    async def watched(number):
        try:
            await session(number)
        except (OSError, asyncio.IncompleteReadError) as e:
            lost.append(e)

    began = time.monotonic()
    tasks = [asyncio.create_task(watched(number)) for number in range(count)]
    while opened + len(lost) < count:
        await asyncio.sleep(0.1)
    print(f'{opened} sessions opened in {time.monotonic() - began:.0f} s', flush=True)
    pathlib.Path(os.environ['READY']).touch()
    stopped = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopped.set)
    await stopped.wait()
    for task in tasks:
        task.cancel()
    if lost:
        sys.exit(f'{len(lost)} sessions lost their connection: {lost[0]!r}')


def write(servers, seconds):
    answers, slowest, lost = [], [], []
    end = time.monotonic() + seconds

    def writer(address):
        c = connect(address)
        c.send([['getAllChildrenNumber', '/scale']])
        c.answers()
        longest, count = 0, c.seen[-1][3]
        count -= -(-count // (FOLDER_SIZE + 1))  # without the folders
        while (sent := time.monotonic()) < end:
            c.send([['setData', path_of(random.randrange(count)), 100, -1]])
            c.answers()
            if c.open:
                assert c.seen[-1][2] == 0, c.seen[-1]
                c.seen.clear()
                answers.append(time.monotonic())
            else:
                lost.append(address)
                c = connect(address)
            longest = max(longest, time.monotonic() - sent)
            time.sleep(0.002)
        slowest.append(longest)

    threads = [threading.Thread(target=writer, args=(address,)) for address in servers]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(slowest) == len(servers), 'a writer failed'
    answers.sort()
    gap = max(b - a for a, b in zip(answers, answers[1:]))
    print(f'{len(answers) / seconds:.0f} writes/s, the slowest took {max(slowest) * 1000:.0f} ms')
    print(f'longest time without an answer to any writer: {gap * 1000:.0f} ms; {len(lost)} lost connections')


def connect(address):
    deadline = time.monotonic() + CONNECT_SECONDS
    while time.monotonic() < deadline:
        try:
            c = Conn(address, SESSION_TIMEOUT_MS, patience=60)
            if not c.refused:
                return c
        except (OSError, Silent):
            pass
        time.sleep(0.02)
    raise TimeoutError(f'{address} accepted no session within {CONNECT_SECONDS} s')


def until_served(servers, _):
    for address in servers:
        connect(address)


if __name__ == '__main__':
    command, addresses, number = sys.argv[1], sys.argv[2].split(','), int((sys.argv[3:] or ['0'])[0])
    if command == 'sessions':
        asyncio.run(sessions(addresses, number))
    else:
        {'fill': fill, 'write': write, 'await': until_served}[command](addresses, number)
