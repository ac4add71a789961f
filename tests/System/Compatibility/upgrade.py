"""Writes the user pages of the last release into a folder, and applies the upgrade steps to them. Prints the names that may be gone."""
import argparse
import io
import re
import subprocess
import sys
import tarfile
import tomllib
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]

# The user pages, the files that their examples need, and the scripts that follow them.
EDITED = [
    'README.md', 'docs/guide', 'docs/operations', 'docs/reference', 'src/*/README.md', 'hocon', 'src/Samples/Orders/*.cs',
    'tests/Integration/Paxos.TestKit.Tests/Changes/Old/Stock.cs', 'tests/External/Manual', 'tests/External/programs.py',
]
# These say what the release has, so no step changes them.
LISTS = ['docs/reference/openapi.json', 'src/*/reference.conf', 'tests/System/Paxos.Packages.Tests/PublicApi/*']
# Pages about still earlier releases name what the release itself lacks.
LEFT_OUT = ['docs/reference/changelog.md', '*/earlier-builds.md', '*.png', '*.svg']


class Invalid(Exception):
    """The release cannot be read, or a step is wrong."""


def git(*arguments: str) -> bytes:
    done = subprocess.run(['git', *arguments], cwd=ROOT, capture_output=True, check=False)
    if done.returncode != 0:
        raise Invalid(f'{done.stderr.decode()}The gate needs the history of the repository. Run git fetch --unshallow.')
    return done.stdout


def read(commit: str, paths: list[str], without: list[str]) -> dict[str, str]:
    archive = git('archive', commit, '--', *paths, *(f':!{path}' for path in without))
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        return {file.name: files.extractfile(file).read().decode() for file in files if file.isfile()}


def version_in(properties: str) -> str:
    return re.search('<VersionPrefix>(.*)</VersionPrefix>', properties)[1]


def check(step: dict, version: str, changelog: str) -> None:
    """Users learn of a step only from the changelog."""
    if 'changelog' not in step or not set(step) <= {'changelog', 'gone', 'edits'} or not (step.get('gone') or step.get('edits')):
        raise Invalid(f'A step needs "changelog" with "gone" or "edits", and has no other key: {step}')
    if not isinstance(step.get('gone', []), list) or any(not isinstance(edit, list) or len(edit) != 2 for edit in step.get('edits', [])):
        raise Invalid(f'"gone" must be a list of names, and "edits" a list of pairs: {step}')
    section = ' '.join(changelog.partition(f'\n## {version}')[2].partition('\n## ')[0].split())
    if not (words := ' '.join(step['changelog'].split())) or words not in section:
        raise Invalid(f'The changelog has no entry for {version} with the words "{words}". Write the entry, or correct the step.')
    code = ' | '.join(section.split('`')[1::2])
    for name in step.get('gone', []):
        if not re.search(rf'(?<![\w-]){re.escape(name)}(?![\w-]|\.\w)', code):
            raise Invalid(f'The changelog does not name `{name}` in its section for {version}. Say there what replaces it.')


def edit(files: dict[str, str], pattern: str, replacement: str) -> dict[str, str]:
    try:
        edited = {name: re.sub(pattern, replacement, text) for name, text in files.items()}
    except re.error as error:
        raise Invalid(f'The edit {pattern!r} is malformed: {error}') from error
    if edited == files:
        raise Invalid(f'The edit {pattern!r} changes nothing in the pages of the release. Correct it, or delete it.')
    return edited


def upgrade(folder: Path, steps: list[dict], changelog: str) -> None:
    commit = (HERE / 'release').read_text().strip()
    released = version_in(git('show', f'{commit}:Directory.Build.props').decode())
    version = version_in((ROOT / 'Directory.Build.props').read_text(encoding='utf-8'))
    files = read(commit, EDITED, LISTS + LEFT_OUT)
    files = {name: text.replace(f'--version {released}', f'--version {version}') for name, text in files.items()}
    for step in steps:
        check(step, version, changelog)
        for pattern, replacement in step.get('edits', []):
            files = edit(files, pattern, replacement)
    for name, text in (files | read(commit, LISTS, [])).items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text.encode())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('folder', type=Path)
    parser.add_argument('--steps', type=Path, default=HERE / 'upgrade-steps.toml')
    parser.add_argument('--changelog', type=Path, default=ROOT / 'docs/reference/changelog.md')
    options = parser.parse_args()
    try:
        steps = tomllib.loads(options.steps.read_text(encoding='utf-8')).get('step', [])
        upgrade(options.folder, steps, options.changelog.read_text(encoding='utf-8'))
    except (Invalid, tomllib.TOMLDecodeError) as error:
        print(f'{options.steps}: {error}', file=sys.stderr)
        return 1
    for step in steps:
        for name in step.get('gone', []):
            print(name)
    return 0


if __name__ == '__main__':
    sys.exit(main())
