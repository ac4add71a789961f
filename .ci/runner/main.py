"""The command line of .ci/run, .ci/nightly and .ci/mutation. It runs in the root of the repository."""
import argparse
import contextlib
import fcntl
import os
import random
import re
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import IO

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
    parser.add_argument("--failed", action="store_true", help="run the steps that have failed or did not end, each with its seed")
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


def is_whole(options: argparse.Namespace) -> bool:
    return not (options.names or options.failed or options.changed is not None)


def choose(table: Table, tier: str, options: argparse.Namespace, record: Record) -> list[Step]:
    names = list(options.names)
    if options.failed:
        if all(result.tier != tier for result in record.results.values()):
            raise UsageError(f"{TIERS[tier]} has not run in this folder, so no step has failed.")
        names += [name for name, result in record.results.items() if result.problem and result.tier == tier and name in table.steps]
    if options.changed is not None:
        paths = changed_paths(options.changed)
        if unclaimed := table.unclaimed(paths):
            print(f"No step claims {unclaimed[0]!r}, so all steps are chosen.")
        names += table.affected(tier, paths)
    if is_whole(options):
        names = table.of_tier(tier)
        if options.list:
            names += [step.name for step in table.steps.values() if table.tier_of(step) == tier]
    return table.with_prerequisites(names)


def choose_seeds(steps: list[Step], options: argparse.Namespace, record: Record) -> dict[str, int]:
    given = os.environ.get("SEED")
    if given and not re.fullmatch(r"0|[1-9][0-9]{0,8}", given):
        raise UsageError(f"SEED must be a number of up to nine digits, not '{given}'.")
    seed = int(given) if given else random.randrange(1 << 29)
    # With another seed, a simulation that has failed could pass without a repair.
    failed = {} if given or is_whole(options) else {name: result.seed for name, result in record.results.items() if result.problem}
    return {step.name: failed.get(step.name, seed) for step in steps}


def lock() -> IO[str]:
    OUT.mkdir(parents=True, exist_ok=True)
    file = (OUT / "lock").open("w", encoding="utf-8")
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError as error:
        raise UsageError("Another run uses this folder, with its build and its ports. Wait for it, or stop it.") from error
    return file


def print_list(steps: list[Step], record: Record) -> None:
    print(f"{'step':<22} {'tier':<22} {'seconds':>7}  {'last run':<8}  needs")
    for step in steps:
        last = record.results.get(step.name)
        tier = step.tier or (f"part of {step.part_of}" if step.part_of else "prerequisite")
        seconds, verdict = (str(last.seconds), "failed" if last.problem else "passed") if last else ("", "")
        print(f"{step.name:<22} {tier:<22} {seconds:>7}  {verdict:<8}  {' '.join(step.needs)}".rstrip())


def print_summary(tier: str, results: dict[str, Result], seconds: int) -> None:
    print("\npassed failed seconds   CPU s")
    for name, result in results.items():
        skipped = f" ({result.skipped} skipped)" if result.skipped else ""
        print(f"{result.passed:6} {result.failed:6} {result.seconds:7} {result.cpu_seconds:7}  {name}{skipped}")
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


def run(table: Table, tier: str, steps: list[Step], seeds: dict[str, int], record: Record) -> bool:
    began = time.monotonic()
    for step in steps:
        (OUT / f"{step.name}.log").unlink(missing_ok=True)
    record.begin(seeds, tier)
    os.environ.update(ENVIRONMENT)
    for seed in sorted({seeds[step.name] for step in steps if "$SEED" in step.run}):
        print(f"SEED={seed}")
    lanes = Lanes(steps, seeds, OUT, lambda name, result: record.end(name, result, table.parts_of(name)))
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lanes.interrupt)
    lanes.run()
    results = {step.name: record.results[step.name] for step in steps}
    print_summary(tier, results, round(time.monotonic() - began))
    return not any(result.problem for result in results.values())


def main(tier: str, arguments: list[str]) -> int:
    options = parse(tier, arguments)
    try:
        with contextlib.nullcontext() if options.list else lock():
            table, record = Table(Path(".ci/steps.toml")), Record(OUT / "results.json")
            steps = choose(table, tier, options, record)
            if options.list:
                print_list(steps, record)
            elif not steps:
                print("No step needs to run.\n0 passed, 0 failed")
            elif not run(table, tier, steps, choose_seeds(steps, options, record), record):
                return 1
            return 0
    except UsageError as error:
        print(error, file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]))
