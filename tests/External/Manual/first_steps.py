"""Follows the pages from the README to a web app on three nodes."""
import re
import shutil
import socket
from pathlib import Path

import flags_and_jobs
from account import PACKED, Account
from pages import Command, Mismatch, Page
from terminal import Terminal

# Those of `paxos up` and of the web app.
PORTS = (*range(8080, 8084), *range(18080, 18083), *range(4053, 4056))

# The step "first-tier" runs dotnet test. A Verb-Noun is a command of PowerShell.
SKIPPED = re.compile(r'dotnet test *(#|$)|[A-Z][a-z]+-[A-Z]')
UP = re.compile(r'(paxos|--) up\b')


def follow(account: Account, terminal: Terminal) -> None:
    for name, follow_page in [('README.md', readme), ('docs/guide/getting-started.md', getting_started),
                              ('docs/guide/packages.md', packages), ('docs/guide/hosting.md', hosting), ('docs/guide/tls.md', tls),
                              ('docs/guide/flags-and-jobs.md', flags_and_jobs.follow_page)]:
        print(f'== {name}')
        require_free_ports(PORTS)
        terminal.open(account.clone)
        follow_page(account.page(name), account, terminal)
        terminal.stop_servers()
        # The answers on each page are those of a new cluster.
        shutil.rmtree(account.clone / 'paxos-data', ignore_errors=True)


def require_free_ports(ports: tuple[int, ...]) -> None:
    """Otherwise the commands would write to somebody else's cluster."""
    for port in ports:
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(('127.0.0.1', port))
            except OSError as error:
                raise Mismatch(f'The manual needs port {port}, so stop the program that uses it. {error}') from error


def enter(terminal: Terminal, command: Command) -> None:
    if SKIPPED.match(command.line):
        print(f'--  skipped: {command.line}')
    elif UP.search(command.line):
        terminal.start(command, ready='3 nodes are ready')
    else:
        terminal.run(command)


def readme(page: Page, _: Account, terminal: Terminal) -> None:
    for command in page.without('Run nodes on several machines').commands():
        enter(terminal, command)
    terminal.check('<html' in terminal.run(Command(f'curl {page.quote("http://127.0.0.1:8080")}')), 'the node serves the web UI')


def getting_started(page: Page, _: Account, terminal: Terminal) -> None:
    for command in page.commands():
        enter(terminal, command)

    # The sentences of the page. Node b is dead by now.
    terminal.run(Command('paxos set door ajar'))
    terminal.run(Command('paxos get door', answer='ajar'))
    terminal.start(page.inline('paxos watch door'), ready='ajar')
    terminal.check('t-shirt/color' in terminal.run(page.inline('paxos list decisions')), 'the list has the decision')
    terminal.run(page.inline('paxos scenario'))
    terminal.run(page.inline(r'paxos scenario \d+'))
    up, restart = terminal.servers[0], re.compile(r'\S*paxos node --id b .*')
    terminal.until(lambda: restart.search(up.printed), 'up prints the command that starts the node again')
    terminal.start(Command(restart.findall(up.printed)[0]), ready='ready:')


def packages(page: Page, account: Account, terminal: Terminal) -> None:
    feed, first_pack = account.clone / 'packages', set()
    for command in page.commands():
        enter(terminal, command)
        first_pack = first_pack or libraries_in(feed)
    terminal.check(first_pack == libraries_in(feed), 'the first pack has all libraries')
    terminal.run(Command('command -v paxos', answer=str(account.home / '.dotnet/tools/paxos')))
    terminal.run(Command('paxos set lamp on', answer='1'))
    if not account.commit:
        shutil.rmtree(PACKED, ignore_errors=True)
        shutil.copytree(feed, PACKED)


def libraries_in(feed: Path) -> set[Path]:
    return set(feed.glob('*.nupkg')) - set(feed.glob('Paxos.Tool.*'))


def hosting(page: Page, account: Account, terminal: Terminal) -> None:
    web_app(page, account.home / 'lamp', {'Program.cs': 'csharp'}, terminal)
    terminal.until(lambda: sum(job.process.poll() is None for job in terminal.servers) == 2, 'exactly two copies still run')


def tls(page: Page, account: Account, terminal: Terminal) -> None:
    web_app(page, account.home / 'secure-lamp', {'Program.cs': 'csharp', 'appsettings.json': 'json'}, terminal)
    terminal.check(sum('akka.ssl.tcp://' in job.printed for job in terminal.servers) == 4, 'all four copies use TLS')


def web_app(page: Page, folder: Path, languages: dict[str, str], terminal: Terminal) -> None:
    """Runs the commands of a page. Before the first start, each file gets the page's first block in its language."""
    terminal.open(folder.parent)
    terminal.run(Command('export PATH="$PATH:$HOME/.dotnet/tools"'))
    urls = re.findall(r'--urls (\S+)', page.text)
    for command in page.commands():
        if '--urls' not in command.line:
            enter(terminal, command)
            continue
        if urls[0] in command.line:
            for name, language in languages.items():
                (folder / page.quote(name)).write_text(page.blocks(language)[0], encoding='utf-8')
        terminal.start(command, ready='Now listening on')
        if urls[-1] in command.line:
            terminal.until(lambda: all(terminal.succeeds(f'curl --fail {url}/lamp') for url in urls), 'the nodes form their cluster')
