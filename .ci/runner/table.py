"""Reads the table of steps, and chooses the steps of a run."""
import tomllib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

TIERS = {"ci": ".ci/run", "nightly": ".ci/nightly", "mutation": ".ci/mutation"}
LANES = ("main", "side", "idle", "alone")


class UsageError(Exception):
    """The command line or the table is wrong, so no step has run."""


@dataclass(frozen=True)
class Step:
    """One row of steps.toml, which explains the fields."""

    name: str
    run: str
    minutes: float
    tier: str = ""
    lane: str = "main"
    part_of: str = ""
    also_in: str = ""
    needs: Sequence[str] = ()
    after: Sequence[str] = ()
    inputs: Sequence[str] = ()


class Table:
    def __init__(self, file: Path) -> None:
        try:
            document = tomllib.loads(file.read_text(encoding="utf-8"))
            rows = [Step(**row) for row in document["step"]]
        except (tomllib.TOMLDecodeError, TypeError) as error:
            raise UsageError(f"{file}: {error}") from error
        self.paths: dict[str, list[str]] = document.get("paths", {})
        self.steps: dict[str, Step] = {}
        for step in rows:
            if problem := self._problem(step, rows):
                raise UsageError(f"{file}: the step '{step.name}' {problem}.")
            self.steps[step.name] = step

    def _problem(self, step: Step, rows: list[Step]) -> str:
        if step.name in self.steps:
            return "occurs twice"
        if not {step.tier, step.also_in} <= {"", *TIERS} or step.lane not in LANES:
            return "has an unknown tier or lane"
        if unknown := [name for name in (*step.needs, *step.after) if name not in self.steps]:
            return f"waits for '{unknown[0]}', which is not an earlier step"
        if unknown := [name for name in step.inputs if name.startswith("@") and name[1:] not in self.paths]:
            return f"uses '{unknown[0]}', which is not in [paths]"
        if step.part_of and (step.tier or not any(row.name == step.part_of and row.tier for row in rows)):
            return "must have no tier, and be part of a step that has one"
        if (step.tier or step.part_of) and not step.inputs:
            return "has no inputs"
        return ""

    def tier_of(self, step: Step) -> str:
        return self.steps[step.part_of].tier if step.part_of else step.tier

    def of_tier(self, tier: str) -> list[str]:
        return [step.name for step in self.steps.values() if step.tier == tier]

    def parts_of(self, name: str) -> list[str]:
        return [step.name for step in self.steps.values() if step.part_of == name]

    def claims(self, patterns: Sequence[str], path: str) -> bool:
        def matches(pattern: str) -> bool:
            if pattern.startswith("@"):
                return self.claims(self.paths[pattern[1:]], path)
            return fnmatchcase(path, pattern) or fnmatchcase(path, f"{pattern}/*")

        excluded = any(matches(pattern[1:]) for pattern in patterns if pattern.startswith("!"))
        return not excluded and any(matches(pattern) for pattern in patterns if not pattern.startswith("!"))

    def unclaimed(self, paths: Iterable[str]) -> list[str]:
        """Returns the paths that select all steps.

        A pattern for a kind of file, such as *.cs, does not count, because it says nothing about what depends on the file.
        Nothing depends on a page of Markdown, except the steps that name it.
        """
        places = [self._places(step.inputs) for step in self.steps.values()]
        return [path for path in paths if not path.endswith(".md") and not any(self.claims(inputs, path) for inputs in places)]

    def _places(self, patterns: Sequence[str]) -> list[str]:
        lists = (self._places(self.paths[pattern[1:]]) if pattern.startswith("@") else [pattern] for pattern in patterns)
        return [pattern for patterns in lists for pattern in patterns if not pattern.startswith("*")]

    def affected(self, tier: str, paths: Sequence[str]) -> list[str]:
        """Returns the steps of a tier that a change of these paths selects."""
        whole = self.of_tier(tier) if self.unclaimed(paths) else []
        changed = [step.name for step in self.steps.values()
                   if tier in (self.tier_of(step), step.also_in) and any(self.claims(step.inputs, path) for path in paths)]
        chosen = [step for step in self.steps.values() if step.name in whole + changed]
        names = {step.name for step in chosen}
        return [step.name for step in chosen if step.part_of not in names]

    def with_prerequisites(self, names: Iterable[str]) -> list[Step]:
        """Returns these steps and all that they need, in the order of the table."""
        wanted = set(names)
        if unknown := sorted(wanted - self.steps.keys()):
            raise UsageError(f"There is no step '{unknown[0]}'. The steps are: {', '.join(self.steps)}.")
        for step in reversed(self.steps.values()):
            if step.name in wanted:
                wanted.update(step.needs)
        return [step for step in self.steps.values() if step.name in wanted]
