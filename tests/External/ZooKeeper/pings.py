"""Opens a session, and pings the server in the background until it ends. usage: pings.py HOST:PORT

A server of a 3.8.0 ensemble can miss the wake-up for a request, and then sleeps until the next one (ZOOKEEPER-4537). Real clients hide
this with their pings. The clients of these tests send none, so they would wait for ever.
"""
import os
import sys
import time

from wire import Conn, Silent, word


def connect(address: str) -> Conn:
    # The request for this session can be missed too. The next one wakes the server.
    while 'Mode' in word(address, 'srvr'):
        try:
            return Conn(address, 40000, patience=2)
        except Silent:
            continue
    sys.exit(f'{address} does not serve clients.')


def ping(connection: Conn) -> None:
    while connection.open:
        time.sleep(0.5)
        connection.send([['ping']])
        try:
            connection.answers()
        except Silent:
            continue


if __name__ == '__main__':
    session = connect(sys.argv[1])
    if os.fork() == 0:
        ping(session)
