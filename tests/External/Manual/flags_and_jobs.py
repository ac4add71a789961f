"""Follows flags-and-jobs.md on three processes. Then it kills the leader of the job, and restarts all nodes."""
import re
import signal

from account import Account
from pages import Command, Page
from terminal import Job, Terminal

LEADS = "Reporter leads 'reporter'"


def follow_page(page: Page, account: Account, terminal: Terminal) -> None:
    """Needs the packages and the CLI of packages.md."""
    terminal.open(account.home)
    terminal.run(Command('export PATH="$PATH:$HOME/.dotnet/tools"'))
    starts = {re.search(r'--node (\w+)', start.line)[1]: start for start in page.commands() if '--urls' in start.line}
    copies: dict[str, Job] = {}
    for command in page.commands():
        if command not in starts.values():
            # Any copy may be the one that reports.
            run(terminal, Command(command.line.replace('# a reports', '# [abc] reports')))
        elif not copies:
            (account.home / 'shop' / page.quote('Program.cs')).write_text(page.blocks('csharp')[0], encoding='utf-8')
            copies = {node: terminal.start(start, ready='Now listening on') for node, start in starts.items()}
            terminal.until(lambda: leaders(copies), page.quote(LEADS))
    terminal.check(len(leaders(copies)) == 1, 'exactly one copy has run the job')

    first, = leaders(copies)
    copies.pop(first).signal(signal.SIGKILL)
    terminal.until(lambda: leaders(copies), 'another copy leads after kill -9')
    run(terminal, Command(f'paxos get report # {leaders(copies)[0]} reports the price 80'))
    terminal.check(len(leaders(copies)) == 1, 'exactly one copy has taken over')

    terminal.stop_servers()
    restart(starts, terminal)


def restart(starts: dict[str, Command], terminal: Terminal) -> None:
    copies: dict[str, Job] = {}
    urls = [start.line.rpartition(' ')[2] for start in starts.values()]
    for node, start in starts.items():
        copies[node] = terminal.start(Command(start.line.replace('run -- ', 'run --no-build -- ')), ready='Now listening on')
        if len(copies) == 1:
            terminal.run(Command(f"curl -o /dev/null -w '%{{http_code}}' {urls[0]}/price", answer='503'))
    for url in urls:
        # Only a failure is retried, so this is the first answer that is no error.
        price = terminal.run(Command(f'curl --silent --fail --retry 120 --retry-delay 1 {url}/price'))
        terminal.check(price == '80', f'the first price of {url} after the restart is that of the flag', price)
    terminal.until(lambda: leaders(copies), 'a copy leads after the restart')
    terminal.run(Command('paxos set flags/Sale false'))
    run(terminal, Command(f'paxos get report # {leaders(copies)[0]} reports the price 100'))


def leaders(copies: dict[str, Job]) -> list[str]:
    return [node for node, copy in copies.items() if LEADS in copy.printed]


def run(terminal: Terminal, command: Command) -> None:
    """A comment is the answer, which may take a moment."""
    line, _, answer = command.line.partition(' # ')
    if answer:
        terminal.until(lambda: terminal.succeeds(f"{line} | grep -x '{answer}'"), command.line)
    else:
        terminal.run(command)
