"""Retries a write on several servers in turns until one of them acknowledges it.

usage: first_write.py METHOD BODY URL...

Prints the time of the acknowledgement, in milliseconds since 1970.
"""
import http.client
import itertools
import sys
import time
from urllib.parse import urlsplit

RETRY_S = 0.01  # more attempts would take processor time from the servers
TIMEOUT_S = 120

deadline = time.monotonic() + TIMEOUT_S
method, body, *urls = sys.argv[1:]
servers = [(http.client.HTTPConnection(urlsplit(url).netloc, timeout=10), urlsplit(url).path) for url in urls]
for connection, path in itertools.cycle(servers):
    try:
        connection.request(method, path, body)  # connects if necessary
        answer = connection.getresponse()
        answer.read()
        if answer.status in (200, 201):
            break
        problem = f"HTTP {answer.status}"
    except (OSError, http.client.HTTPException) as error:
        connection.close()
        problem = repr(error)
    if time.monotonic() > deadline:
        sys.exit(f"first_write.py: no server acknowledged a write within {TIMEOUT_S} s. The last attempt: {problem}")
    time.sleep(RETRY_S)
print(time.time_ns() // 1_000_000)
