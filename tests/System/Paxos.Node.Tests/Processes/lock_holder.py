"""Takes a lock over HTTP again and again, and prints "TOKEN NANOSECONDS" for each moment at which it relies on the lock.

usage: lock_holder.py URL...
"""

import http.client
import json
import random
import secrets
import sys
import time
import urllib.error
import urllib.request

TIMEOUT = 3
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def send(method, query, secret):
    """Returns the status, the document, and the deadline if the lock is held. Each request goes to any node."""
    url = f"{random.choice(sys.argv[1:])}/v1/locks/contest?{query}"
    request = urllib.request.Request(url, method=method, headers={"Paxos-Lock-Secret": secret})
    sent = time.monotonic_ns()
    try:
        with OPENER.open(request, timeout=TIMEOUT / 2) as response:
            document = json.load(response)
            return 200, document, sent + document.get("validFor", 0) * 1e9
    except urllib.error.HTTPError as error:
        return error.code, {}, 0
    except (OSError, http.client.HTTPException):
        return 0, {}, 0


def hold(secret):
    status = 0
    while status != 200:
        time.sleep(0.02)
        status, held, deadline = send("POST", f"timeout={TIMEOUT}&wait=true", secret)
    for step in range(1, random.choice([3, 100])):
        now = time.monotonic_ns()
        if now >= deadline or status == 410:
            break
        print(held["token"], now, flush=True)
        time.sleep(0.02)
        if step % 10 == 0:
            status, _, renewed = send("PUT", f"ticket={held['ticket']}", secret)
            deadline = max(deadline, renewed)
    send("DELETE", f"ticket={held['ticket']}", secret)


while True:
    hold(secrets.token_hex(16))
