"""Follows one part of the manual. See run.sh."""
import argparse
import signal
import sys
import tempfile
from pathlib import Path

import first_steps
import machines
import other_apps
import recipe_backup
import recipe_cron
import recipe_logs
import recipe_token
import specs
from account import Account
from pages import Mismatch
from terminal import Terminal

PARTS = {
    'first-steps': first_steps.follow, 'specs': specs.follow, 'other-apps': other_apps.follow, 'machines': machines.follow,
    'cron': recipe_cron.follow, 'logs': recipe_logs.follow, 'backup': recipe_backup.follow, 'token': recipe_token.follow,
}


def main() -> int:
    parser = argparse.ArgumentParser(prog='tests/External/Manual/run.sh')
    parser.add_argument('part', choices=PARTS)
    parser.add_argument('commit', nargs='?')
    options = parser.parse_args()
    failed = 0
    with tempfile.TemporaryDirectory(prefix='paxos-manual-') as home:
        account = Account(Path(home), options.commit)
        terminal = Terminal(account)
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, terminal.interrupt)
        try:
            account.create()
            PARTS[options.part](account, terminal)
        except Mismatch as mismatch:
            print(f'{terminal.last_output()}\nFAILED: {mismatch}')
            failed = 1
        finally:
            terminal.close()
    print(f'{terminal.passed} passed, {failed} failed')
    return failed


if __name__ == '__main__':
    sys.exit(main())
