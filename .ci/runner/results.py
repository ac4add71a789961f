"""Judges the output of a step, and keeps the latest result of each step in a file."""
import json
import re
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from table import UsageError


@dataclass(frozen=True)
class Result:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    seconds: int = 0
    # Why the step has not passed. Empty if it has.
    problem: str = ""
    # The tier whose script has run the step, and the seed that it has used.
    tier: str = ""
    seed: int = 0
    cpu_seconds: int = 0


def judge(output: str, exit_code: int, seconds: int, problem: str = "") -> Result:
    """Counts the tests in the output of a step. A step that counts nothing itself is one test."""
    skipped = 0
    if summary := re.match(r"(\d+) passed, (\d+) failed(?:, (\d+) skipped)?", output.rstrip().rpartition("\n")[2]):
        passed, failed, skipped = (int(number or 0) for number in summary.groups())
    elif re.search(r"^(Test run for|Passed!|Failed!) ", output, re.MULTILINE):
        projects = re.findall(r"^(?:Passed|Failed)! +- Failed: +(\d+), Passed: +(\d+)", output, re.MULTILINE)
        failed, passed = (sum(int(project[column]) for project in projects) for column in (0, 1))
    else:
        passed, failed = int(exit_code == 0), int(exit_code != 0)
    problems = [(exit_code != 0, f"its exit code is {exit_code}"), (failed > 0, "it has failed tests"), (passed == 0, "it ran no test")]
    problem = problem or next((text for applies, text in problems if applies), "")
    # A test host that crashes reports no failed test.
    return Result(passed, max(failed, 1) if problem else 0, skipped, seconds, problem)


class Record:
    """The latest result of each step."""

    def __init__(self, file: Path) -> None:
        self.file = file
        try:
            stored = json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}
            self.results = {name: Result(**result) for name, result in stored.items()}
        except (ValueError, TypeError, AttributeError) as error:
            raise UsageError(f"{file} is damaged ({error}). It only holds the results of earlier runs, so delete it.") from error

    def begin(self, seeds: dict[str, int], tier: str) -> None:
        """Counts these steps as failed until they have passed, so that --failed also resumes a run that was killed."""
        for name, seed in seeds.items():
            seconds = self.results.get(name, Result()).seconds
            self.results[name] = Result(failed=1, seconds=seconds, problem="it did not run to its end", tier=tier, seed=seed)
        self._save()

    def end(self, name: str, result: Result, parts: list[str]) -> None:
        self.results[name] = replace(result, tier=self.results[name].tier, seed=self.results[name].seed)
        # The step has run the tests of its parts too.
        for part in parts:
            if not result.problem and part in self.results:
                self.results[part] = replace(self.results[part], failed=0, problem="")
        self._save()

    def _save(self) -> None:
        # Through a rename, because Ctrl-C must not leave half a file.
        temporary = self.file.with_suffix(".new")
        temporary.write_text(json.dumps({name: asdict(result) for name, result in self.results.items()}, indent=1), encoding="utf-8")
        temporary.replace(self.file)
