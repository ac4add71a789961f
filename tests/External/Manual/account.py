"""A newcomer's home directory, with a fresh clone. The sources, tools and packages that the manual installs stay in it."""
import os
import re
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

from pages import Mismatch, Page

CHECKOUT = Path(__file__).resolve().parents[3]
# The part "first-steps" leaves the packages here, for the other tests.
PACKED = CHECKOUT / 'out/packages'

# The variables of CI, of the runner and of other tests. MSBuild reads each variable as a property.
TEST_VARIABLES = re.compile(r'CI|NO_BUILD|PUBLISHED|SEED|PAXOS.*|RunAnalyzers|NoWarn|DOTNET_(Tiered|TC_|GC|EnableWriteXor).*')


def output_of(*command: str | Path, folder: Path = CHECKOUT) -> str:
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Mismatch(f'{" ".join(map(str, command))} exited with {done.returncode}:\n{done.stdout}{done.stderr}')
    return done.stdout


def nuget_folder(name: str) -> Path:
    return Path(output_of('dotnet', 'nuget', 'locals', name, '--list').rpartition(f'{name}: ')[2].strip())


class Account:
    def __init__(self, home: Path, commit: str | None) -> None:
        self.home, self.commit, self.clone = home, commit, home / 'paxos'
        self.environment = {name: value for name, value in os.environ.items() if not TEST_VARIABLES.fullmatch(name)}

    def page(self, name: str) -> Page:
        return Page.read(self.clone, name)

    def create(self) -> None:
        self._clone()
        self._copy_sources()
        # curl shows a progress meter unless its output is a terminal.
        (self.home / '.curlrc').write_text('no-progress-meter\n')
        self.environment |= {
            'HOME': str(self.home),
            'TMPDIR': str(self.home),
            'DOTNET_CLI_HOME': str(self.home),
            'NUGET_PACKAGES': str(self._link_packages()),
            'NUGET_HTTP_CACHE_PATH': str(nuget_folder('http-cache')),
            # The machine's own tools may include paxos.
            'PATH': ':'.join(folder for folder in os.get_exec_path() if '.dotnet/tools' not in folder),
            # A worker of MSBuild remembers its home directory, so other builds must not share workers with these.
            'MSBUILDNODEHANDSHAKESALT': self.home.name,
        }

    def _clone(self) -> None:
        commit = output_of('git', 'rev-parse', '--verify', f'{self.commit or "HEAD"}^{{commit}}').strip()
        output_of('git', 'clone', '--no-checkout', CHECKOUT, self.clone)
        output_of('git', 'checkout', commit, folder=self.clone)
        if self.commit:
            return
        changed = output_of('git', 'diff', '--name-only', '--no-renames', '-z', 'HEAD')
        added = output_of('git', 'ls-files', '--others', '--exclude-standard', '-z')
        for name in filter(None, (changed + added).split('\0')):
            (self.clone / name).unlink(missing_ok=True)
            if (CHECKOUT / name).is_file():
                (self.clone / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(CHECKOUT / name, self.clone / name)

    def _copy_sources(self) -> None:
        """Copies the user's NuGet settings, except the sources with earlier packages of ours."""
        original = Path(os.environ.get('DOTNET_CLI_HOME') or Path.home()) / '.nuget/NuGet'
        for file in original.rglob('*.[Cc]onfig'):
            settings = ElementTree.parse(file)
            for sources in settings.findall('packageSources'):
                for source in sources.findall('add'):
                    if not re.match(r'\w+://|%', source.attrib['value']):
                        source.set('value', str(file.parent / source.attrib['value']))
                    if source.attrib['key'].lower() == 'paxos' or any(Path(source.attrib['value']).glob('[Pp]axos.*')):
                        sources.remove(source)
            for mapping in settings.findall('packageSourceMapping[packageSource]'):
                mapping.append(ElementTree.fromstring('<packageSource key="paxos"><package pattern="Paxos.*" /></packageSource>'))
            copy = self.home / '.nuget/NuGet' / file.relative_to(original)
            # The settings may hold credentials.
            copy.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            settings.write(copy)

    def _link_packages(self) -> Path:
        """Returns a cache with the packages of others. A cached package of ours would hide the fresh one of the same version."""
        original, cache = nuget_folder('global-packages'), self.home / '.nuget/packages'
        for marker in original.glob('*/*/.nupkg.metadata'):
            link = cache / marker.parent.relative_to(original)
            if not link.parent.name.startswith('paxos.'):
                link.parent.mkdir(parents=True, exist_ok=True)
                link.symlink_to(marker.parent)
        return cache
