"""Runs the self-contained program with certificates and the unchanged hocon/node-*.conf on three hosts.

Each host has a network namespace and a mount namespace of its own. A bridge in a fourth namespace, the operator's, connects them. No link
leaves these namespaces, so the manual's addresses reach nothing else. The namespaces end with their processes.
"""
import os
import re

from account import Account, output_of
from pages import Command, Mismatch
from terminal import Terminal

ADDRESSES = {'a': '10.0.0.1', 'b': '10.0.0.2', 'c': '10.0.0.3'}
OPERATOR = '10.0.0.254'
AS_NOBODY = ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups', '--reset-env']


class Host:
    def __init__(self, account: Account, terminal: Terminal) -> None:
        terminal.open(account.home, ['unshare', '--net', '--mount'])
        self.id = terminal.start(Command('ip link set lo up && echo created && exec sleep infinity'), ready='created').process.pid
        self.prefix = ['nsenter', f'--target={self.id}', '--net', '--mount']

    def set_up(self, script: str) -> None:
        output_of(*self.prefix, 'bash', '-ec', script)


def follow(account: Account, terminal: Terminal) -> None:
    if os.geteuid() != 0:
        raise Mismatch('Only root can make the namespaces.')
    *build, start_in_clone, init = account.page('README.md').section('Run nodes on several machines').commands()
    *same_build, start, same_init, status = account.page('docs/operations/cluster.md').section('Start three machines').commands()
    terminal.check(build == same_build and init == same_init, 'the README and cluster.md prepare the machines in the same way')
    for command in build:
        terminal.run(command)

    operator = Host(account, terminal)
    operator.set_up(f'ip link add lan up type bridge; ip address add {OPERATOR}/24 dev lan')
    hosts = {name: add_host(name, operator, account, terminal) for name in ADDRESSES}

    def start_node(name: str, command: Command, ready: str) -> None:
        terminal.open(account.clone, hosts[name].prefix + AS_NOBODY)
        terminal.start(Command(command.line.replace('node-a', f'node-{name}')), ready=ready)
        terminal.open(account.clone, operator.prefix)

    def cli(arguments: str, node: str) -> str:
        return re.sub(r'status --endpoints \S+', f'{arguments} --endpoints https://{ADDRESSES[node]}:8080', status.line)

    for name in ADDRESSES:
        start_node(name, start_in_clone, ready='paxos init')
    terminal.run(Command(init.line, answer='founded'))
    terminal.until(lambda: all(terminal.succeeds(cli('health', name)) for name in ADDRESSES), 'all nodes serve')
    terminal.run(status)
    terminal.run(Command(cli('set lamp on', 'a'), answer='1'))
    terminal.run(Command(cli('decide color blue', 'a'), answer='blue'))
    terminal.check(not terminal.succeeds(cli('get lamp', 'a').partition(' --certificate')[0]), 'a caller needs a certificate')

    terminal.run(Command("kill -9 $(pgrep -f 'paxos node --config hocon/node-a.conf')"))
    terminal.run(Command(cli('get lamp', 'b'), answer='on'))
    terminal.run(Command(cli('set lamp off', 'c'), answer='2'))
    terminal.run(Command('cp hocon/node-a.conf .'))
    start_node('a', start, ready='node a of cluster')
    terminal.until(lambda: terminal.succeeds(cli('health', 'a')), 'node a serves again')
    terminal.run(Command(cli('get lamp', 'a'), answer='off'))
    terminal.run(Command(cli('wait color', 'a'), answer='blue'))
    terminal.stop_servers()


def add_host(name: str, operator: Host, account: Account, terminal: Terminal) -> Host:
    """Gives the host its address, its certificates in /etc/paxos, and /var/lib/paxos. The real directories do not change."""
    host, disk = Host(account, terminal), account.home / f'disk-{name}'
    account.home.chmod(0o711)
    operator.set_up(f'ip link add to-{name} up master lan type veth peer name eth0 netns {host.id}')
    host.set_up(f"""
        ip address add {ADDRESSES[name]}/24 dev eth0
        ip link set eth0 up
        install -d -o nobody "{disk}/etc/paxos" "{disk}/lib/paxos"
        install -o nobody -m 600 "{account.clone}"/tls/{{authority,{name}}}.pem "{disk}/etc/paxos"
        mount -t overlay -o "lowerdir={disk}/etc:/etc" overlay /etc
        mount --bind "{disk}/lib" /var/lib
        """)
    return host
