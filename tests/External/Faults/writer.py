"""Writes to every node until SIGTERM, with one thread per node, and logs the outcome of each write.

usage: writer.py LOG ID=URL...

Appends one line per write to LOG: SECONDS ID KEY VALUE ack|no|unknown SENT_SECONDS

Each key belongs to one thread, which sends one write at a time. If the outcome of a write is unknown, the thread replaces the key with a
new one, because the cluster may still apply that write after a later one.
"""
import http.client
import signal
import sys
import threading
import time
from urllib.parse import urlsplit

PAUSE = 0.02
TIMEOUT = 1.0
KEYS = 20


def write(connection, key, value):
    try:
        connection.request("PUT", f"/v1/registers/{key}", body=value)
        answer = connection.getresponse()
        answer.read()
    except ConnectionRefusedError:
        return "no"
    except (OSError, http.client.HTTPException):
        connection.close()
        return "unknown"
    if answer.status in (200, 201):
        return "ack"
    return "no" if answer.status == 503 else "unknown"


def run(node, url, log, ended):
    connection = http.client.HTTPConnection(urlsplit(url).netloc, timeout=TIMEOUT)
    keys = [f"written/{time.time_ns()}/{node}/{i}" for i in range(KEYS)]
    number = 0
    while not ended.is_set():
        number += 1
        at = number % KEYS
        sent = time.time()
        outcome = write(connection, keys[at], str(number))
        log.write(f"{time.time():.3f} {node} {keys[at]} {number} {outcome} {sent:.6f}\n")
        if outcome == "unknown":
            keys[at] = f"written/{time.time_ns()}/{node}/{at}"
        time.sleep(PAUSE)


def main():
    ended = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: ended.set())
    log = open(sys.argv[1], "a", buffering=1)
    for argument in sys.argv[2:]:
        node, url = argument.split("=", 1)
        threading.Thread(target=run, args=(node, url, log, ended)).start()


main()
