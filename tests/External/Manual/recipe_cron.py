"""Runs the script of cli.md with which one of several servers runs a job."""
from account import Account
from pages import Command
from server import open_server
from terminal import Terminal


def follow(account: Account, terminal: Terminal) -> None:
    [script] = account.page('docs/reference/cli.md').section('Tell a loss from a failure').blocks('sh')
    open_server(account, terminal)
    (terminal.folder / 'cron.sh').write_text(script)
    # The hour must not change between the runs.
    for name, line in ('write-report.sh', 'echo ran >> runs'), ('date', 'echo 2030-01-01T09'):
        (terminal.folder / name).write_text(f'#!/bin/sh\n{line}\n')
        (terminal.folder / name).chmod(0o755)
    terminal.run(Command('export PATH=$PWD:$PATH'))
    terminal.run(Command('sh cron.sh'), exit_code=2)

    terminal.start(Command('paxos up'), ready='nodes are ready')
    terminal.run(Command('sh cron.sh & first=$!; sh cron.sh & second=$!; sh cron.sh; wait $first; wait $second'))
    terminal.run(Command('cat runs', answer='ran'))

    terminal.run(Command('paxos decide winner a'))
    terminal.run(Command('paxos decide winner a'))
    terminal.run(Command('paxos decide winner b'), exit_code=4)
    terminal.run(Command('paxos wait loser --timeout 0.1'), exit_code=124)
    terminal.run(Command('paxos lock job -- sh -c "exit 7"'), exit_code=7)
    terminal.run(Command('paxos lock job -- paxos lock job --wait 3 -- true'), exit_code=124)
    terminal.stop_servers()
