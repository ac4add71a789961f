"""Runs the manual's commands in their shell, as a reader types them. It signals no process that it has not started."""
import contextlib
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from account import Account
from pages import Command, Mismatch
from programs import holds_within, read_log

# These bounds only end a run that is stuck.
BUILD_SECONDS = 1800
WAIT_SECONDS = 180

PRELUDES = {'sh': ['set -e'], 'bash': ['set -eo pipefail', 'shopt -s expand_aliases']}


class Job:
    """One command with its descendants, in a process group of their own."""

    def __init__(self, line: str, process: subprocess.Popen, log: Path) -> None:
        self.line, self.process, self.log, self.began = line, process, log, time.monotonic()
        self.is_gone = False

    @property
    def printed(self) -> str:
        return read_log(str(self.log))

    def signal(self, number: int) -> None:
        # The id of a group that has ended may belong to another one by now.
        self.process.poll()
        try:
            if not self.is_gone:
                os.killpg(self.process.pid, number)
        except ProcessLookupError:
            self.is_gone = True

    def has(self, process: int) -> bool:
        with contextlib.suppress(ProcessLookupError):
            return not self.is_gone and os.getpgid(process) == self.process.pid
        return False


class Terminal:
    def __init__(self, account: Account) -> None:
        self.account, self.folder = account, account.clone
        self.passed = 0
        self.servers: list[Job] = []
        self._jobs: list[Job] = []
        # Each command gets a new shell, which first repeats the lines that have changed the state of the earlier ones.
        self._state: list[str] = []
        self._prefix: Sequence[str] = ()
        self._is_interrupted = False

    def interrupt(self, *_: object) -> None:
        """Ends the next wait. An exception at any other moment could lose a process that has just started."""
        self._is_interrupted = True

    def open(self, folder: Path, prefix: Sequence[str] = ()) -> None:
        """Continues in a new terminal. The prefix is a command that starts the shell, for example on another host."""
        self.folder, self._prefix, self._state = folder, prefix, []

    def run(self, command: Command, exit_code: int = 0) -> str:
        """Runs a command to its end, compares its answer, and returns what it has printed."""
        if re.search(r'\b(p?kill|killall)\b', command.line.partition(' #')[0]):
            self._kill(command.line)
            return ''
        job = self._finish(command.line, command.shell)
        if job.process.returncode != exit_code:
            raise Mismatch(f'`{command.line}` exited with {job.process.returncode}:\n{job.printed}')
        if command.answer not in (None, job.printed.strip()):
            raise Mismatch(f'`{command.line}` printed:\n{job.printed}\nThe page has:\n{command.answer}')
        if re.match(r'(cd|alias|export) ', command.line):
            self._state.append(command.line)
        self._count(job)
        return job.printed

    def start(self, command: Command, ready: str) -> Job:
        """Starts a command that keeps running, and waits until it has printed the words."""
        job = self._spawn(command.line, command.shell)
        self.servers.append(job)
        self._wait(BUILD_SECONDS, lambda: ready in job.printed or job.process.poll() is not None)
        if ready not in job.printed:
            raise Mismatch(f'`{command.line}` has not printed {ready!r}.')
        self._count(job)
        return job

    def succeeds(self, line: str) -> bool:
        return self._finish(line).process.returncode == 0

    def check(self, holds: object, claim: str, evidence: str = '') -> None:
        if not holds:
            raise Mismatch(f'This does not hold: {claim}.\n{evidence}')
        self.passed += 1
        print(f'ok  {claim}')

    def until(self, condition: Callable[[], object], claim: str) -> None:
        self.check(self._wait(WAIT_SECONDS, condition), claim)

    def stop_servers(self) -> None:
        for job in self.servers:
            job.signal(signal.SIGINT)
        self.until(lambda: all(job.process.poll() is not None for job in self.servers), 'Ctrl-C stops what still runs')
        self.servers.clear()

    def last_output(self) -> str:
        """Returns the end of the output of each server, and of any command that is stuck."""
        jobs = [job for job in self._jobs if job in self.servers or job.process.poll() is None]
        return '\n'.join(f'--- {job.line}\n{job.printed[-4000:]}' for job in jobs)

    def close(self) -> None:
        """Also ends the servers that the builds have left."""
        for job in self._jobs:
            job.signal(signal.SIGKILL)
            job.process.wait()

    def _kill(self, line: str) -> None:
        """The page's search runs as written. It may also find the processes of others, which stay alive."""
        if not (search := re.fullmatch(r"kill -9 \$\((pgrep -f '[^']*')\)", line)):
            raise Mismatch(f'`{line}` cannot be limited to the processes of this test.')
        found = [int(word) for word in self._finish(search[1]).printed.split() if word.isdigit()]
        own = [process for process in found if any(job.has(process) for job in self.servers)]
        self.check(len(own) == 1, f'{search[1]} finds one of our processes', f'It finds {len(own)}.')
        os.kill(own[0], signal.SIGKILL)
        self.until(lambda: not Path(f'/proc/{own[0]}/exe').exists(), 'kill -9 has ended it')

    def _wait(self, seconds: int, condition: Callable[[], object]) -> bool:
        holds = holds_within(seconds, lambda: self._is_interrupted or condition())
        if self._is_interrupted:
            raise Mismatch('The run was interrupted.')
        return holds

    def _finish(self, line: str, shell: str = 'bash') -> Job:
        job = self._spawn(line, shell)
        if not self._wait(BUILD_SECONDS, lambda: job.process.poll() is not None):
            raise Mismatch(f'`{line}` does not end:\n{job.printed}')
        return job

    def _spawn(self, line: str, shell: str) -> Job:
        for job in self._jobs:
            job.signal(0)
        # From a file, because pgrep would find the line among the arguments of the shell.
        script = self.account.home / f'.command-{len(self._jobs)}'
        lines = [*PRELUDES[shell], f'cd "{self.folder}"', *self._state, line, '']
        script.write_text('\n'.join(lines), encoding='utf-8')
        log = script.with_suffix('.log')
        with log.open('w') as output:
            process = subprocess.Popen(
                [*self._prefix, shell, script], env=self.account.environment,
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, process_group=0)
        self._jobs.append(Job(line, process, log))
        return self._jobs[-1]

    def _count(self, job: Job) -> None:
        self.passed += 1
        print(f'ok  $ {job.line}  ({time.monotonic() - job.began:.0f} s)')
