"""Rotates the log file of a node as production.md says, and sends SIGHUP to a node with and without a terminal."""
import signal

from account import Account
from pages import Command
from server import open_server
from terminal import Terminal

NODE = 'paxos node --id a --members a=127.0.0.1:4053 --data data --bootstrap'

# Runs a command on a terminal of its own, and closes that terminal when the node ready: serves.
ON_TERMINAL = """
import os, pty, sys
child, terminal = pty.fork()
if child == 0:
    os.execvp('sh', ['sh', '-c', 'exec ' + sys.argv[1]])
while not os.path.exists('terminal.log') or 'ready: serves' not in open('terminal.log').read():
    os.system('sleep 0.1')
os.close(terminal)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
"""

# Runs a command as setsid does in a terminal, and sends it SIGHUP and then SIGTERM.
DETACHED = """
import os, signal, subprocess, sys, time
node = subprocess.Popen(['sh', '-c', 'exec ' + sys.argv[1]], stdin=os.openpty()[1], start_new_session=True)
for words, number in ('ready: serves', signal.SIGHUP), ('SIGHUP', signal.SIGTERM):
    while node.poll() is None and not (os.path.exists('detached.log') and words in open('detached.log').read()):
        time.sleep(0.1)
    node.send_signal(number)
sys.exit(node.wait())
"""


def follow(account: Account, terminal: Terminal) -> None:
    [rules] = account.page('docs/operations/production.md').section('Logs').blocks('text')
    open_server(account, terminal).set_up('mount -t tmpfs -o mode=755 logs /var/log')
    (terminal.folder / 'rules').write_text(rules)
    path = rules.split()[0]

    def has(file: str, words: str) -> bool:
        return terminal.succeeds(f'grep -q "{words}" {file}')

    node = terminal.start(Command(f'echo starting; exec {NODE} >> {path} 2>&1'), ready='starting')
    terminal.until(lambda: has(path, 'ready: serves'), 'the node logs to its file')
    terminal.run(Command('logrotate --force --state state rules'))
    node.signal(signal.SIGHUP)
    terminal.until(lambda: has(path, 'SIGHUP: the node goes on'), 'the node logs SIGHUP to the new file')
    terminal.check(has(f'{path}.1', 'ready: serves') and not has(path, 'ready: serves'), 'the earlier lines are in the old file')
    terminal.run(Command('paxos set lamp on'))
    node.signal(signal.SIGTERM)
    terminal.until(lambda: node.process.poll() == 0, 'SIGTERM stops the node')

    (terminal.folder / 'detached.py').write_text(DETACHED)
    terminal.run(Command(f'python3 detached.py "{NODE} > detached.log 2>&1"'))
    terminal.check(has('detached.log', 'SIGHUP: the node goes on'), 'a node under setsid goes on, although its input is a terminal')

    (terminal.folder / 'on_terminal.py').write_text(ON_TERMINAL)
    terminal.run(Command(f'python3 on_terminal.py "{NODE} > terminal.log"'))
    terminal.check(has('terminal.log', 'node a ends'), 'a node stops in order when its terminal closes')
