"""A server of an operator, for the recipes. It has namespaces of its own, so the manual's ports and paths touch nothing else."""
import os
import shutil
from pathlib import Path

from account import Account
from machines import Host
from pages import Mismatch
from terminal import Terminal

PROGRAM = '/opt/paxos/paxos'


def open_server(account: Account, terminal: Terminal) -> Host:
    """Continues as root in an empty folder of a new server, with the program of the variable PAXOS in /opt/paxos and on the PATH."""
    if os.geteuid() != 0 or not (program := shutil.which(os.environ.get('PAXOS', ''))):
        raise Mismatch('The recipes need root, and the variable PAXOS with the path of a built program.')
    host = Host(account, terminal)
    host.set_up(f"""
        exec 3< "{Path(program).resolve().parent}"
        mount -t tmpfs -o mode=755 opt /opt
        cp -r --no-preserve=ownership /dev/fd/3/. /opt/paxos
        chmod -R a+rX /opt/paxos
    """)
    account.environment['PATH'] = f'{Path(PROGRAM).parent}:{account.environment["PATH"]}'
    folder = account.home / f'server-{host.id}'
    folder.mkdir()
    terminal.open(folder, host.prefix)
    return host
