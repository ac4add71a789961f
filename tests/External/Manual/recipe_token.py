"""Rotates a token as security.md says, while an app with two instances writes and watches."""
import re

from account import Account
from pages import Command
from server import open_server
from terminal import Job, Terminal

CONNECTION = 'export PAXOS_ENDPOINTS=https://127.0.0.1:8080 PAXOS_AUTHORITY=tls/authority.pem PAXOS_CERTIFICATE=tls/admin.pem'
NODE = ('paxos node --id a --members a=127.0.0.1:4053 --bootstrap --data data'
        ' --certificate tls/a.pem --authority tls/authority.pem --http https://127.0.0.1:8080 --users')


class Instance:
    """One process that watches, and one that writes until it is told to stop. The writer ends at its first error."""

    def __init__(self, terminal: Terminal, token_file: str) -> None:
        self.terminal, self.name = terminal, token_file.removesuffix('.token')
        paxos = f'env -u PAXOS_CERTIFICATE PAXOS_TOKEN_FILE={token_file} paxos'
        self.writer: Job = terminal.start(Command(
            f'n=0; until [ -e {self.name}.stop ]; do n=$((n + 1)); {paxos} set shop/{self.name}/$n on; echo "wrote $n"; done'), 'wrote')
        self.watch: Job = terminal.start(Command(f'{paxos} watch --prefix shop/'), ready=f'shop/{self.name}/1')

    def keys(self) -> set[str]:
        return {f'shop/{self.name}/{number}' for number in re.findall(r'wrote (\d+)\n', self.writer.printed)}

    def expect_progress(self, when: str) -> None:
        # The first of these writes may have begun earlier.
        goal = len(self.keys()) + 2
        self.terminal.until(lambda: len(self.keys()) >= goal or self.writer.process.poll() is not None, f'{self.name} writes {when}')
        self.terminal.check(self.writer.process.poll() is None, f'no write of {self.name} has failed', self.writer.printed)
        self.expect_to_see(self.keys())

    def expect_to_see(self, keys: set[str]) -> None:
        self.terminal.until(lambda: keys <= set(re.findall(r'shop/[\w-]+/\d+', self.watch.printed)), f'{self.name} sees each write')

    def stop_writing(self) -> None:
        self.terminal.run(Command(f'touch {self.name}.stop'))
        self.terminal.until(lambda: self.writer.process.poll() is not None, f'the writer of {self.name} stops')
        self.terminal.check(self.writer.process.returncode == 0, f'no write of {self.name} has failed', self.writer.printed)


def follow(account: Account, terminal: Terminal) -> None:
    page = account.page('docs/operations/security.md')
    add_first = page.section('Users').commands()[0].line.partition(' --cluster')[0]
    add_second, remove_first = page.section('Rotate a token').commands()
    open_server(account, terminal)
    terminal.run(Command('paxos certificates tls a=127.0.0.1 admin'))
    terminal.start(Command(NODE), ready='node a of cluster')
    terminal.run(Command(CONNECTION))
    terminal.until(lambda: terminal.succeeds('paxos health'), 'the node serves')
    terminal.run(Command(add_first))
    old = Instance(terminal, 'shop.token')

    terminal.run(page.inline('paxos users set shop [^`]*'))
    old.expect_progress('with other permissions')
    terminal.run(add_second)
    new = Instance(terminal, 'shop-2.token')
    old.expect_progress('next to the second user')
    old.stop_writing()
    terminal.run(remove_first)
    new.expect_progress('after the removal')
    new.stop_writing()
    new.expect_to_see(old.keys() | new.keys())

    terminal.until(lambda: old.watch.process.poll() is not None, 'the watch with the old token ends')
    refusal = terminal.run(Command('env -u PAXOS_CERTIFICATE paxos set shop/late on --token-file shop.token'), exit_code=1)
    terminal.check('its user was removed' in refusal, 'the old token is refused', refusal)
    terminal.stop_servers()
