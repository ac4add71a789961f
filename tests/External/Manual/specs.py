"""Makes a project from testkit.md. Its specs must find the page's two bugs, and pass with the page's fixes."""
import re
import shutil
from pathlib import Path

from account import PACKED, Account
from pages import Command, Mismatch, Page
from terminal import Terminal

# The other examples need the order service, or are no whole file. Paxos.Examples.Tests compiles them.
NAMESPACE = 'namespace Paxos.TestKit.Tests.Clusters;'


def follow(account: Account, terminal: Terminal) -> None:
    add_packed_source(account, terminal)
    run_specs(account.page('docs/guide/testkit.md'), account, terminal)
    run_cluster_spec(account.page('docs/guide/test-akka-cluster.md'), account, terminal)
    use_another_version(account.page('docs/guide/packages.md'), account, terminal)


def add_packed_source(account: Account, terminal: Terminal) -> None:
    """Continues where the part "first-steps" has packed."""
    if account.commit:
        raise Mismatch('This part uses the packages of the checkout, so it takes no commit.')
    if not PACKED.exists():
        raise Mismatch(f'{PACKED} is missing. Run .ci/run manual.')
    shutil.copytree(PACKED, account.clone / 'packages')
    packages = account.page('docs/guide/packages.md')
    terminal.run(next(command for command in packages.commands() if 'add source' in command.line))


def run_specs(page: Page, account: Account, terminal: Terminal) -> None:
    terminal.open(account.home)
    for command in page.section('Test your app').commands():
        terminal.run(command)
    examples = [block for block in page.blocks('csharp') if NAMESPACE in block]
    write(examples, account.home / 'specs')
    printed = terminal.run(page.inline('dotnet test'), exit_code=1)
    failures = re.findall(r'^Seed \d+ failed: .*', page.text, re.MULTILINE)
    terminal.check(re.search(rf'Failed: +{len(failures)},', printed), f'{len(failures)} specs fail', printed)
    for failure in failures:
        terminal.check(failure in printed, f'a report says "{failure}"', printed)

    for diff in page.blocks('diff'):
        old, new = (line[1:].strip() for line in diff.splitlines())
        examples = [example.replace(old, new) for example in examples]
    write(examples, account.home / 'specs')
    printed = terminal.run(page.inline('dotnet test'))
    # The template has one test of its own.
    count = 1 + sum(example.count('[Fact]') for example in examples)
    terminal.check(re.search(rf'Passed: +{count},', printed), f'all {count} tests pass with the fixes', printed)


def run_cluster_spec(page: Page, account: Account, terminal: Terminal) -> None:
    terminal.open(account.home)
    terminal.run(Command('dotnet new xunit -o cluster-specs'))
    terminal.open(account.home / 'cluster-specs')
    for command in page.section('Test an Akka.Cluster app').commands():
        terminal.run(command)
    write(page.blocks('csharp'), terminal.folder)
    printed = terminal.run(Command('dotnet test'))
    terminal.check(re.search(r'Passed: +3,', printed), "the specs and the template's test pass", printed)


def write(examples: list[str], project: Path) -> None:
    for number, example in enumerate(examples):
        (project / f'Example{number}.cs').write_text(example, encoding='utf-8')


def use_another_version(page: Page, account: Account, terminal: Terminal) -> None:
    # The Dockerfile also builds without the history, and so does a download of the sources.
    shutil.rmtree(account.clone / '.git')
    terminal.open(account.clone)
    terminal.run(page.inline('dotnet pack [^`]*VersionSuffix[^`]*'))
    terminal.open(account.home)
    terminal.run(Command('dotnet new web -o app'))
    terminal.open(account.home / 'app')
    terminal.run(page.inline('dotnet add package [^`]*--version[^`]*'))
    cached = {folder.name for folder in (account.home / '.nuget/packages/paxos.actors').iterdir()}
    terminal.check(len(cached) == 2, 'the app also gets the dependencies of the second version', str(cached))
    terminal.run(page.inline('dotnet nuget remove source [^`]*'))
