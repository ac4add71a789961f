"""Tests the runner of .ci/run on small tables in temporary repositories, and the choices of the real table."""
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / ".ci/runner"))
from results import judge  # noqa: E402
from table import Table  # noqa: E402

# Each step appends its name to the file "ran", and fails while the file "break-NAME" exists.
TABLE = """
[paths]
code = ["src", "!*.md"]
[[step]]
name = "build"
[[step]]
name = "unit"
tier = "ci"
needs = ["build"]
inputs = ["@code"]
[[step]]
name = "pages"
part_of = "unit"
inputs = ["*.md"]
[[step]]
name = "format"
tier = "ci"
inputs = ["*.cs", "style"]
[[step]]
name = "soak"
tier = "nightly"
needs = ["build"]
inputs = ["@code", "soak"]
"""


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / ".ci", self.folder / ".ci", ignore=shutil.ignore_patterns("eslint"))
        self.write_table(TABLE)
        self.write(".gitignore", "out\nran\nseed\nbreak-*\n")
        self.write("src/old.cs", "class Old;")
        self.git("init")
        self.git("add", ".")
        self.git("-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false", "commit", "-m", "base")

    def git(self, *arguments):
        subprocess.run(["git", *arguments], cwd=self.folder, check=True, capture_output=True)

    def write(self, path, text=""):
        (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / path).write_text(text)

    def write_table(self, table, **commands):
        lines = []
        for line in table.splitlines():
            lines.append(line)
            if line.startswith("name = "):
                name = line.split('"')[1]
                command = commands.get(name, f"echo $SEED >seed; test ! -e break-{name}")
                lines += [f"run = 'echo {name} >>ran; {command}'", f"minutes = {commands.get(name + '_minutes', 5)}"]
        self.write(".ci/steps.toml", "\n".join(lines))

    def start(self, *arguments, script="run", **environment):
        (self.folder / "ran").write_text("")
        inherited = {name: value for name, value in os.environ.items() if name != "SEED"}
        return subprocess.Popen([self.folder / ".ci" / script, *arguments], env=inherited | environment,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def expect(self, ran, *arguments, code=0, **options):
        process = self.start(*arguments, **options)
        output = process.communicate(timeout=300)[0]
        self.assertEqual((code, ran), (process.returncode, " ".join((self.folder / "ran").read_text().split())), output)
        return output

    def test_without_arguments_a_script_runs_its_tier_and_ends_with_the_counts(self):
        self.assertTrue(self.expect("build unit format").endswith("\n3 passed, 0 failed\n"))
        self.expect("build soak", script="nightly")

    def test_the_table_has_the_cpu_time_of_each_step_with_its_orphans(self):
        self.write("busy.py", "import time\nwhile time.process_time() < 1: pass")
        self.write_table(TABLE, unit="(python3 busy.py &) | cat")
        self.assertRegex(self.expect("build unit format"), r" 0  build\n.* [1-9]  unit\n.* 0  format\n")

    def test_a_name_runs_its_step_with_the_prerequisites(self):
        self.expect("build soak", "soak")
        self.expect("pages format", "format", "pages")

    def test_the_list_shows_the_last_verdict_and_runs_nothing(self):
        self.write("break-format")
        self.expect("build unit format", code=1)
        self.assertRegex(self.expect("", "--list"), r"unit +ci +\d+ +passed +build\npages +part of unit\nformat +ci +\d+ +failed\n")

    def test_failed_repeats_only_what_has_failed_until_it_passes(self):
        self.write("break-unit")
        self.assertIn("unit failed, because its exit code is 1.", self.expect("build unit format", code=1))
        self.expect("format", "format")
        self.expect("build unit", "--failed", code=1)
        (self.folder / "break-unit").unlink()
        self.expect("build unit", "--failed")
        self.expect("", "--failed")

    def test_a_step_whose_prerequisite_has_failed_does_not_run_and_counts_as_failed(self):
        self.write("break-build")
        self.assertTrue(self.expect("build format", code=1).endswith("\n1 passed, 2 failed\n"))
        (self.folder / "break-build").unlink()
        self.expect("build unit", "--failed")

    def test_failed_uses_the_seed_of_the_failure_whatever_has_run_in_between(self):
        self.write("break-soak")
        self.expect("build soak", script="nightly", code=1, SEED="77")
        self.write("style/rules")
        self.expect("format", "--changed", "HEAD")
        self.expect("format", "format", script="nightly")
        self.expect("build soak", "--failed", script="nightly", code=1)
        self.assertEqual("77\n", (self.folder / "seed").read_text())

    def test_failed_resumes_a_run_that_was_interrupted_or_killed(self):
        for number in (signal.SIGINT, signal.SIGKILL):
            with self.subTest(number):
                self.write_table(TABLE, unit=f"kill -{number.value} $PPID; " + ("sleep 600" if number == signal.SIGINT else "true"))
                self.expect("build unit", code=1 if number == signal.SIGINT else -number)
                self.write_table(TABLE)
                self.expect("build unit format", "--failed")

    def test_a_step_that_hangs_fails_at_its_time_limit(self):
        self.write_table(TABLE, format="sleep 600", format_minutes=0.02)
        self.assertIn("format failed, because it took longer than 0.02 minutes.", self.expect("format", "format", code=1))

    def test_lanes_run_side_by_side_and_a_step_alone_waits_for_all(self):
        rows = [f'[[step]]\nname = "{lane}"\ntier = "ci"\ninputs = ["src"]\nlane = "{lane}"' for lane in ("main", "side", "idle", "alone")]
        meet = "until [ $(wc -l <ran) -ge 3 ]; do sleep 0.1; done; sleep 0.5; echo >>ended"
        self.write_table("\n".join(rows), main=meet, side=meet, idle=meet + "; test $(nice) = 19", alone="test $(wc -l <ended) = 3")
        self.assertTrue(self.start().communicate(timeout=300)[0].endswith("\n4 passed, 0 failed\n"))

    def test_changed_chooses_the_steps_that_claim_a_path(self):
        for path, ran in [("src/README.md", "pages"), ("style/a b\u00e4", "format"), ("soak/run", ""), ("src/a.conf", "build unit"),
                          ("src/a.cs", "build unit format"), ("other/a.cs", "build unit format"), ("srcs", "build unit format")]:
            with self.subTest(path):
                self.write(path)
                self.expect(ran, "--changed", "HEAD")
                (self.folder / path).unlink()

    def test_changed_also_chooses_a_step_of_another_tier_that_asks_for_it(self):
        self.write_table(TABLE + 'also_in = "ci"')
        self.expect("build unit format", "--changed", "HEAD")
        self.write("soak/run")
        self.expect("build unit format soak", "--changed", "HEAD")
        self.expect("build unit format")

    def test_a_part_does_not_run_beside_the_step_that_includes_it(self):
        self.write("README.md")
        self.write("src/a.conf")
        self.expect("build unit", "--changed", "HEAD")

    def test_a_moved_file_chooses_the_steps_of_its_old_place_too(self):
        self.write("style/rules")
        self.git("mv", "src/old.cs", "style/old.txt")
        self.expect("build unit format", "--changed", "HEAD")

    def test_bad_input_runs_nothing_and_names_the_cause(self):
        self.assertIn("There is no step 'unti'", self.expect("", "unti", code=2))
        self.assertIn("git cannot compare with 'nowhere'", self.expect("", "--changed", "nowhere", code=2))
        self.assertIn("has not run in this folder", self.expect("", "--failed", code=2))
        self.assertIn("SEED must be a number", self.expect("", code=2, SEED="1; ls"))
        for damage in ("{", "[]", '{"unit": 1}'):
            self.write("out/steps/results.json", damage)
            self.assertIn("results.json is damaged", self.expect("", code=2))

    def test_a_second_run_in_the_same_folder_is_refused(self):
        self.write_table(TABLE, format=".ci/nightly 2>second; test $? = 2")
        self.expect("format", "format")
        self.assertIn("Another run uses this folder", (self.folder / "second").read_text())

    def test_a_part_has_passed_when_the_step_that_includes_it_has(self):
        self.write("break-pages")
        self.expect("pages", "pages", code=1)
        self.expect("build unit", "unit")
        self.expect("", "--failed")

    def test_a_wrong_table_runs_nothing_and_names_the_cause(self):
        for old, new, cause in [('"format"', '"unit"', "occurs twice"), ('"nightly"', '"night"', "unknown tier"),
                                ('["build"]', '["soak"]', "not an earlier step"), ("@code", "@cod", "not in [paths]"),
                                ('part_of = "unit"', 'part_of = "build"', "be part of"), ("needs", "need", "'need'"),
                                ('inputs = ["*.md"]', "", "has no inputs")]:
            with self.subTest(cause):
                self.write_table(TABLE.replace(old, new))
                self.assertIn(cause, self.expect("", code=2))


class JudgeTest(unittest.TestCase):
    def test_a_step_passes_only_if_it_exits_with_0_and_has_passed_a_test_and_failed_none(self):
        project = "Passed!  - Failed:     0, Passed:     7, Skipped:     0, Total:     7\n"
        for output, exit_code, expected in [
                ("", 0, (1, 0)), ("", 3, (0, 1)), ("x\n5 passed, 0 failed, 2 skipped\n", 0, (5, 0)), ("5 passed, 2 failed", 0, (5, 2)),
                ("0 passed, 0 failed", 0, (0, 1)), (project * 2, 0, (14, 0)), (project + "The test host has crashed.", 1, (7, 1)),
                ("Test run for a.dll\nNo test matches the given testcase filter", 0, (0, 1))]:
            with self.subTest(output):
                result = judge(output, exit_code, seconds=0)
                self.assertEqual((*expected, expected[1] > 0), (result.passed, result.failed, bool(result.problem)))


class RealTableTest(unittest.TestCase):
    table = Table(ROOT / ".ci/steps.toml")

    def chosen(self, *paths):
        return [step.name for step in self.table.with_prerequisites(self.table.affected("ci", paths))]

    def test_a_change_of_a_page_does_not_build_the_solution(self):
        self.assertEqual(["conventions"], self.chosen(".github/CONTRIBUTING.md"))
        self.assertEqual(["conventions", "examples"], self.chosen("docs/guide/app.md", "docs/internals/design.md"))
        self.assertNotIn("first-tier", self.chosen(*(str(page.relative_to(ROOT)) for page in ROOT.glob("src/*/README.md"))))

    def test_a_change_of_the_build_or_of_the_runner_chooses_all_steps(self):
        for path in ("Directory.Packages.props", "src/Directory.Build.props", "tests/Support/Ports/FreePorts.cs", ".ci/steps.toml"):
            with self.subTest(path):
                self.assertEqual(self.table.of_tier("ci"), self.table.affected("ci", [path]))

    def test_every_change_of_a_project_in_the_solution_runs_the_first_tier(self):
        files = subprocess.run(["git", "ls-files", "*.csproj"], cwd=ROOT, check=True, capture_output=True, text=True).stdout.split()
        self.assertTrue(files)
        for project in files:
            with self.subTest(project):
                self.assertIn("first-tier", self.chosen(str(Path(project).with_name("Any.cs"))))


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len({getattr(test, "test_case", test).id() for test, _ in result.failures + result.errors})
    print(f"{result.testsRun - failed} passed, {failed} failed")
    sys.exit(failed > 0)
