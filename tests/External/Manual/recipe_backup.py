"""Follows the nightly backup and the restore of backup.md, on a server that is set up as production.md says.

systemd cannot run in the server's namespaces. So the test starts the unit's command as its user, and lets it write only its StateDirectory.
"""
import re
import shlex
import signal

import server
from account import Account
from pages import Command
from terminal import Terminal

SETTINGS = '/etc/paxos/node.conf'
RESTORE_AS_USER = 'runuser -u paxos -- /opt/paxos/paxos restore --replace'


def follow(account: Account, terminal: Terminal) -> None:
    page = account.page('docs/operations/backup.md')
    nightly, restore = page.section('Back up every night'), page.section('Restore')
    job, script = nightly.inline(r'/etc/cron\.daily/\S+').line, nightly.blocks('sh')[0]
    backup, options = re.search(r'backup (\S+) --overwrite +(.*)', script.replace('\\\n', '')).groups()

    def run(line: str, answer: str | None = None, exit_code: int = 0) -> str:
        return terminal.run(Command(line, answer), exit_code)

    def start(variables: str = '') -> None:
        terminal.start(Command(f'{variables} {service(account)}'), ready='node a of cluster')
        terminal.until(lambda: terminal.succeeds(f'paxos health {re.sub(r",[^ ]+", "", options)}'), 'the node serves')

    def stop() -> None:
        # The first job holds the server's namespaces.
        node = terminal.servers.pop()
        node.signal(signal.SIGTERM)
        terminal.until(lambda: node.process.poll() is not None, 'the node stops')

    install(account, terminal)
    start('PAXOS__INIT=true PAXOS__MEMBERS=a=10.0.0.1:4053')
    run(f'install -D -m 755 <(printf %s {shlex.quote(script)}) {job}')
    for night in ('1', '2'):
        run(f'paxos set night {night} {options}')
        run(f'env -i PATH=/usr/bin:/bin ${{DOTNET_ROOT:+DOTNET_ROOT="$DOTNET_ROOT"}} {job}')
    run(f'stat -c "%U %a" {backup}', answer='root 600')
    run(f'paxos set night 3 {options}')
    for command in page.section('Back up').commands():
        terminal.run(Command(command.line.replace('paxos backup', f'paxos backup {options}'), shell=command.shell))
    run('gunzip < monday.backup.gz | paxos restore - --id a --data trial --cluster trial')
    stop()
    run(job, exit_code=2)
    run('ls /var/backups', answer=backup.rpartition('/')[2])

    said = run(f'{RESTORE_AS_USER} {backup} --id a --data /var/lib/paxos/denied', exit_code=1)
    terminal.check("The user 'paxos' needs the right to read this file" in said, 'a denied backup names the user and the right', said)
    said = run(f'{RESTORE_AS_USER} - --id a --data /var/lib/denied/a < {backup}', exit_code=1)
    terminal.check("'paxos' needs the right to read and write the directory /var/lib." in said, 'so does a denied directory', said)

    terminal.run(page.section('Recover from one remaining disk').commands()[0])
    run('rm -r /var/lib/paxos')
    for command in restore.commands():
        terminal.run(command)
    run(f"sed -i 's|data-dir = .*|{restore.inline('data-dir = [^`]+').line}|' {restore.quote(SETTINGS)}")
    start()
    run(f'paxos get night {options}', answer='2')
    run(f'paxos set night 4 {options}')
    stop()
    terminal.stop_servers()


def install(account: Account, terminal: Terminal) -> None:
    """Runs the commands of production.md. The real /etc and /var do not change."""
    host = server.open_server(account, terminal)
    host.set_up(f"""
        ip address add 10.0.0.1/32 dev lo
        mkdir /opt/etc /opt/work
        mount -t overlay -o lowerdir=/etc,upperdir=/opt/etc,workdir=/opt/work overlay /etc
        for folder in /var/lib /var/backups; do mount -t tmpfs -o mode=755 empty $folder; done
        mkdir -p /etc/paxos /etc/systemd/system
        cd "{terminal.folder}"
        cp "{account.clone}/hocon/node-a.conf" .
        ln -s "{account.clone}/docs" .
    """)
    # The account's temporary directory is closed to other users.
    terminal.run(Command('export TMPDIR=/tmp'))
    terminal.run(Command('paxos certificates tls a=10.0.0.1 admin'))
    terminal.run(Command('install -m 600 tls/{authority,a,admin}.pem /etc/paxos'))
    for command in account.page('docs/operations/production.md').section('As a systemd service').commands():
        if not re.match('cp -r out /opt/paxos$|systemctl ', command.line):
            terminal.run(command)


def service(account: Account) -> str:
    """Returns a command that runs the node as the unit does."""
    unit = dict(re.findall(r'^(\w+)=(.*)', account.page('docs/operations/deploy/paxos.service').text, re.MULTILINE))
    user, state = unit['User'], f'/var/lib/{unit["StateDirectory"]}'
    steps = [
        f'install -d -o {user} -g {user} -m {unit["StateDirectoryMode"]} {state}',
        f'mount --bind {state} {state}',
        *(f'mount -o remount,bind,ro {folder}' for folder in ('/', '/etc', '/opt', '/var/lib', '/var/backups')),
        'cd /',
        'mount -t tmpfs private /tmp',
        f'umask {unit["UMask"]}',
        f'exec setpriv --reuid={user} --regid={user} --clear-groups --no-new-privs {unit["ExecStart"]}',
    ]
    return f'exec unshare --mount bash -ec {shlex.quote("; ".join(steps))}'
