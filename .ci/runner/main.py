"""The command line of .ci/run, .ci/nightly and .ci/mutation. It runs in the root of the repository."""
import argparse
import os
import random
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

from lanes import Lanes
from results import Record, Result
from table import TIERS, Step, Table, UsageError

OUT = Path("out/steps")
ENVIRONMENT = {
    "DOTNET_CLI_TELEMETRY_OPTOUT": "1", "DOTNET_NOLOGO": "1", "DOTNET_CLI_UI_LANGUAGE": "en", "PYTHONDONTWRITEBYTECODE": "1",
    # The steps start hundreds of short .NET processes, including the compilers. tests/tests.runsettings explains these two settings.
    "DOTNET_TieredPGO": "0", "DOTNET_EnableWriteXorExecute": "0",
    # The scripts rely on the step "build".
    "NO_BUILD": "1",
    "PUBLISHED": str(Path("src/Paxos.Node/bin/self-contained/paxos").absolute()),
}


def parse(tier: str, arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog=TIERS[tier], allow_abbrev=False,
        description=f"Runs the steps of the tier '{tier}' in .ci/steps.toml, each with its prerequisites. Without arguments, it runs all.",
        epilog=f"SEED=N sets the first seed of the simulators. Logs and durations are kept in {OUT}.")
    parser.add_argument("names", nargs="*", metavar="NAME", help="run this step, which may belong to any tier")
    parser.add_argument("--failed", action="store_true", help="run the steps that have failed or did not end, with the last seed")
    parser.add_argument("--changed", metavar="BASE", help="run the steps whose inputs have changed since the commit BASE, committed or not")
    parser.add_argument("--list", action="store_true", help="print the chosen steps with their last durations, and run nothing")
    return parser.parse_intermixed_args(arguments)


def changed_paths(base: str) -> list[str]:
    def git(*arguments: str) -> list[str]:
        done = subprocess.run(["git", *arguments], capture_output=True, check=False)
        if done.returncode != 0:
            raise UsageError(f"git cannot compare with '{base}': {done.stderr.decode(errors='replace').strip()}")
        return [os.fsdecode(path) for path in done.stdout.split(b"\0") if path]

    # Without renames, so that a moved file selects the steps of both places.
    changed = git("diff", "--name-only", "--no-renames", "-z", "--merge-base", "--end-of-options", base, "--")
    return changed + git("ls-files", "--others", "--exclude-standard", "-z")


def choose(table: Table, tier: str, options: argparse.Namespace, record: Record) -> list[Step]:
    names = list(options.names)
    if options.failed:
        if not record.results:
            raise UsageError(f"{TIERS[tier]} has not run in this folder, so no step has failed.")
        names += [name for name, result in record.results.items() if result.problem and name in table.steps]
    if options.changed is not None:
        paths = changed_paths(options.changed)
        if unclaimed := table.unclaimed(paths):
            print(f"No step claims {unclaimed[0]!r}, so all steps are chosen.")
        names += table.affected(tier, paths)
    if not (options.names or options.failed or options.changed is not None):
        names = table.of_tier(tier)
        if options.list:
            names += [step.name for step in table.steps.values() if table.tier_of(step) == tier]
    return table.with_prerequisites(names)


def choose_seed(options: argparse.Namespace, record: Record) -> int:
    if given := os.environ.get("SEED"):
        if not re.fullmatch(r"0|[1-9][0-9]{0,8}", given):
            raise UsageError(f"SEED must be a number of up to nine digits, not '{given}'.")
        return int(given)
    # With another seed, a simulation that has failed could pass without a repair.
    is_repeat = options.failed or any(result.problem for result in record.results.values()) and options.names
    return record.seed if is_repeat and record.seed is not None else random.randrange(1 << 29)


def print_list(steps: list[Step], record: Record) -> None:
    print(f"{'step':<22} {'tier':<22} {'seconds':>7}  {'last run':<8}  needs")
    for step in steps:
        last = record.results.get(step.name)
        tier = step.tier or (f"part of {step.part_of}" if step.part_of else "prerequisite")
        seconds, verdict = (str(last.seconds), "failed" if last.problem else "passed") if last else ("", "")
        print(f"{step.name:<22} {tier:<22} {seconds:>7}  {verdict:<8}  {' '.join(step.needs)}".rstrip())


def print_summary(tier: str, results: dict[str, Result], seconds: int) -> None:
    print("\npassed failed seconds")
    for name, result in results.items():
        skipped = f" ({result.skipped} skipped)" if result.skipped else ""
        print(f"{result.passed:6} {result.failed:6} {result.seconds:7}  {name}{skipped}")
    for name, result in results.items():
        if result.problem:
            print(f"{name} failed, because {result.problem}.")
            log = OUT / f"{name}.log"
            output = log.read_text(encoding="utf-8", errors="replace") if log.exists() else ""
            for line in re.findall(r"^(?: +Failed .* \[|FAILED|NOT FOUND).*", output, re.MULTILINE)[:20]:
                print(line)
    if any(result.problem for result in results.values()):
        print(f"To repeat only these steps, run: {TIERS[tier]} --failed")
    print(f"Time: {seconds // 60} min {seconds % 60} s")
    print(f"{sum(result.passed for result in results.values())} passed, {sum(result.failed for result in results.values())} failed")


def run(tier: str, steps: list[Step], record: Record) -> bool:
    began = time.monotonic()
    OUT.mkdir(parents=True, exist_ok=True)
    for step in steps:
        (OUT / f"{step.name}.log").unlink(missing_ok=True)
    # Each step counts as failed until it has passed, so --failed also resumes a run that was killed.
    record.update({step.name: Result(failed=1, problem="it did not run to its end") for step in steps})
    os.environ.update(ENVIRONMENT, SEED=str(record.seed))
    if any("$SEED" in step.run or tier == "nightly" for step in steps):
        print(f"SEED={record.seed}")
    lanes = Lanes(steps, OUT, lambda name, result: record.update({name: result}))
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lanes.interrupt)
    lanes.run()
    results = {step.name: record.results[step.name] for step in steps}
    print_summary(tier, results, round(time.monotonic() - began))
    return not any(result.problem for result in results.values())


def main(tier: str, arguments: list[str]) -> int:
    options = parse(tier, arguments)
    try:
        record = Record(OUT / f"{tier}.json")
        steps = choose(Table(Path(".ci/steps.toml")), tier, options, record)
        record.seed = choose_seed(options, record)
    except UsageError as error:
        print(error, file=sys.stderr)
        return 2
    if options.list:
        print_list(steps, record)
        return 0
    if not steps:
        print("No step needs to run.\n0 passed, 0 failed")
        return 0
    return 0 if run(tier, steps, record) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]))
