"""Tools of distance.sh.

usage: distance.py relay ROUND_TRIP_MS MIB_PER_S FROM:TO...   relays local ports with a delay; MIB_PER_S: 0 for no limit
       distance.py latency paxos|etcd write|read|decide URL CALLS ROUND_TRIP_MS   prints p50 and p99 in round trips
"""

import asyncio
import base64
import http.client
import json
import random
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

CALLS_PER_ROUND_TRIP = 8


async def carry(source, target, delay, bytes_per_second):
    """Delivers each piece after the delay, and after the pieces before it have passed the link."""
    loop = asyncio.get_running_loop()
    pieces = asyncio.Queue()

    async def deliver():
        while piece := await pieces.get():
            await asyncio.sleep(piece[0] - loop.time())
            target.write(piece[1])
            await target.drain()

    delivering = asyncio.create_task(deliver())
    free_at = 0
    try:
        while not delivering.done() and (data := await source.read(1 << 20)):
            free_at = max(free_at, loop.time()) + (len(data) / bytes_per_second if bytes_per_second else 0)
            pieces.put_nowait((free_at + delay, data))
        pieces.put_nowait(None)
        await delivering
    except OSError:
        delivering.cancel()
    finally:
        target.close()


async def relay(round_trip_ms, mib_per_second, pairs):
    link = (round_trip_ms / 2000, mib_per_second * 2**20)

    def to(port):
        async def connect(reader, writer):
            try:
                far_reader, far_writer = await asyncio.open_connection("127.0.0.1", port, limit=1 << 20)
            except OSError:
                writer.close()
                return
            await asyncio.gather(carry(reader, far_writer, *link), carry(far_reader, writer, *link))

        return connect

    for pair in pairs:
        near, far = map(int, pair.split(":"))
        await asyncio.start_server(to(far), "127.0.0.1", near, limit=1 << 20)
    await asyncio.Event().wait()


def request(system, operation):
    """Returns the method, the path and the body of one call."""
    name, value = (uuid.uuid4().hex if operation == "decide" else "distance"), "v" * 256
    if system == "paxos":
        method = {"write": "PUT", "read": "GET", "decide": "POST"}[operation]
        return method, f"/v1/{'decisions' if operation == 'decide' else 'registers'}/{name}", None if operation == "read" else value
    key = {"key": base64.b64encode(name.encode()).decode()}
    put = {**key, "value": base64.b64encode(value.encode()).decode()}
    create = {"compare": [{**key, "target": "CREATE", "createRevision": 0}], "success": [{"requestPut": put}]}
    path, body = {"write": ("put", put), "read": ("range", key), "decide": ("txn", create)}[operation]
    return "POST", f"/v3/kv/{path}", json.dumps(body)


def latency(system, operation, url, calls, round_trip_ms):
    own = threading.local()

    def call():
        if not hasattr(own, "connection"):
            own.connection = http.client.HTTPConnection(urlsplit(url).netloc, timeout=30)
        began = time.monotonic()
        own.connection.request(*request(system, operation))
        response = own.connection.getresponse()
        response.read()
        if response.status >= 300:
            raise RuntimeError(f"{url} answered a {operation} with {response.status}.")
        return (time.monotonic() - began) * 1000 / round_trip_ms

    with ThreadPoolExecutor(8 * CALLS_PER_ROUND_TRIP) as pool:
        started = []
        # The first half warms up.
        for _ in range(2 * calls):
            started.append(pool.submit(call))
            time.sleep(random.uniform(0, 2 * round_trip_ms / 1000 / CALLS_PER_ROUND_TRIP))
        trips = sorted([each.result() for each in started][calls:])
    print(f"{trips[calls // 2]:.2f} {trips[calls * 99 // 100]:.2f}")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["relay", round_trip, rate, *ports]:
            asyncio.run(relay(int(round_trip), float(rate), ports))
        case ["latency", system, operation, url, count, round_trip]:
            latency(system, operation, url, int(count), int(round_trip))
        case _:
            sys.exit(__doc__)
