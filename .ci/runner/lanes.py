"""Runs steps side by side, as far as their lanes and prerequisites allow."""
import contextlib
import ctypes
import os
import resource
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from results import Result, judge
from table import Step

GRACE_SECONDS = 30
POLL_SECONDS = 0.1
PR_SET_CHILD_SUBREAPER = 36

# The shell of a step outlives its command, also after SIGTERM, and gives the orphans two seconds to exit.
PROLOGUE = """
trap 'exit 143' TERM
trap 'for _ in {1..10}; do pgrep -P $$ &>/dev/null || break; sleep 0.2; done' EXIT
"""


def adopt_orphans() -> None:
    """MSBuild does not wait for its workers, so their CPU time would count for no step."""
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def cpu_seconds_of_children() -> float:
    """Returns the CPU time of all descendants that have ended. That leaves out the servers that a build keeps for the next one."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Running:
    """The process of one step. Its output goes to a file, because a process that the step leaves behind would keep a pipe open."""

    def __init__(self, step: Step, seed: int, log: Path) -> None:
        self.step, self.log, self.began = step, log, time.monotonic()
        self.problem = ""
        self.cpu_seconds = 0
        self.kill_at = float("inf")
        priority = ["nice", "-n", "19"] if step.lane == "idle" else []
        with log.open("wb") as output:
            # A process group, and not a session, because Linux may share the CPU among sessions whatever their niceness is.
            self.process = subprocess.Popen(
                [*priority, "bash", "-c", PROLOGUE + step.run], env=os.environ | {"SEED": str(seed)},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, process_group=0, preexec_fn=adopt_orphans)

    def stop(self, problem: str) -> None:
        if not self.problem:
            self.problem, self.kill_at = problem, time.monotonic() + GRACE_SECONDS
            self._signal(signal.SIGTERM)

    def has_ended(self) -> bool:
        before = cpu_seconds_of_children()
        if self.process.poll() is not None:
            self.cpu_seconds = round(cpu_seconds_of_children() - before)
            # Only after a stop, because a build leaves its compiler's server behind for the next one.
            if self.problem:
                self._signal(signal.SIGKILL)
            return True
        if 0 < self.step.minutes * 60 < time.monotonic() - self.began:
            self.stop(f"it took longer than {self.step.minutes} minutes")
        if time.monotonic() > self.kill_at:
            self._signal(signal.SIGKILL)
        return False

    def report(self) -> Result:
        output = self.log.read_text(encoding="utf-8", errors="replace")
        result = judge(output, self.process.returncode, round(time.monotonic() - self.began), self.problem)
        print(f"\n===== {self.step.name}: {self.step.run}\n{output.rstrip()}")
        print(f"===== {self.step.name} {'failed' if result.problem else 'passed'} in {result.seconds} s")
        return replace(result, cpu_seconds=self.cpu_seconds)

    def _signal(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)


class Lanes:
    def __init__(self, steps: list[Step], seeds: dict[str, int], logs: Path, on_result: Callable[[str, Result], None]) -> None:
        self.waiting, self.seeds, self.logs, self.on_result = list(steps), seeds, logs, on_result
        self.running: list[Running] = []
        self.failed: set[str] = set()
        self.is_interrupted = False

    def interrupt(self, *_: object) -> None:
        self.is_interrupted = True

    def run(self) -> None:
        """Returns when all steps have ended, or after an interrupt when the running ones have."""
        try:
            self._run()
        finally:
            for running in self.running:
                running.stop("the runner has failed")

    def _run(self) -> None:
        while self.running or (self.waiting and not self.is_interrupted):
            if self.is_interrupted:
                for running in self.running:
                    running.stop("it was interrupted")
            else:
                self._start_steps()
            time.sleep(POLL_SECONDS)
            for running in [running for running in self.running if running.has_ended()]:
                self.running.remove(running)
                self._end(running.step, running.report())

    def _start_steps(self) -> None:
        for step in list(self.waiting):
            if missing := self.failed.intersection(step.needs):
                self.waiting.remove(step)
                self._end(step, Result(failed=1, problem=f"it needs the step {min(missing)}"))
            elif self._may_start(step):
                self.waiting.remove(step)
                log = self.logs / f"{step.name}.log"
                print(f"----- {step.name} has started, and writes to {log}")
                self.running.append(Running(step, self.seeds[step.name], log))

    def _may_start(self, step: Step) -> bool:
        active = [running.step for running in self.running]
        before = active + self.waiting[:self.waiting.index(step)]
        if step.lane == "alone":
            return not before
        if any(other.lane == "alone" or other.name in (*step.needs, *step.after) for other in before):
            return False
        if all(other.lane != step.lane for other in active):
            return True
        # A second computing step may use a core that the other lanes have left for good.
        return step.lane == "idle" and len(active) < 2 and all(other.lane == "idle" for other in active + self.waiting[:self._barrier()])

    def _barrier(self) -> int:
        return next((index for index, step in enumerate(self.waiting) if step.lane == "alone"), len(self.waiting))

    def _end(self, step: Step, result: Result) -> None:
        if result.problem:
            self.failed.add(step.name)
        self.on_result(step.name, result)
