"""Starts and stops the long-running programs of the Python tests. Their scripts put this folder into PYTHONPATH."""
import os
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence


class Program(subprocess.Popen):
    """A process that appends its output to a log file. It inherits the variables that `environment` does not replace."""

    def __init__(self, command: Sequence[str], log: str, environment: Mapping[str, str] | None = None) -> None:
        with open(log, 'a') as file:
            super().__init__(command, env={**os.environ, **(environment or {})}, stdout=file, stderr=subprocess.STDOUT)

    def crash(self) -> None:
        self.kill()
        self.wait()

    def stop(self) -> None:
        self.terminate()
        self.wait()


def read_log(log: str) -> str:
    with open(log, errors='replace') as file:
        return file.read()


def holds_within(seconds: float, condition: Callable[[], object]) -> bool:
    """Polls the condition, and returns False if the time is up first."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(0.2)
    return True
