"""Reads the commands and the code of a page of the manual."""
import re
import textwrap
from dataclasses import dataclass
from pathlib import Path

# The shell for each language of a block. If a block names none, bash also notices a failure within a pipeline.
SHELLS = {'sh': 'sh', 'bash': 'bash', '': 'bash', 'shell': 'bash', 'console': 'bash'}
FENCE = re.compile(r'^ *(```+|~~~+) *(?P<language>\S*)[^\n]*\n(?P<code>.*?)^ *\1', re.MULTILINE | re.DOTALL)


class Mismatch(Exception):
    """The manual cannot be followed."""


@dataclass(frozen=True)
class Command:
    line: str
    # All that the command prints. None: the page does not say.
    answer: str | None = None
    shell: str = 'bash'


@dataclass(frozen=True)
class Page:
    name: str
    text: str

    @staticmethod
    def read(clone: Path, name: str) -> 'Page':
        return Page(name, (clone / name).read_text(encoding='utf-8'))

    def section(self, heading: str) -> 'Page':
        """Returns the text from this heading to the next one of the second level."""
        start = self.text.index(self.quote(f'# {heading}\n'))
        return Page(self.name, self.text[start:].partition('\n## ')[0])

    def without(self, heading: str) -> 'Page':
        return Page(self.name, self.text.replace(self.section(heading).text, ''))

    def blocks(self, *languages: str) -> list[str]:
        return [textwrap.dedent(block['code']) for block in FENCE.finditer(self.text) if block['language'] in languages]

    def commands(self) -> list[Command]:
        """In a block that begins with a prompt, each command is followed by its answer. In other blocks, each line is a command."""
        commands = []
        for fence in FENCE.finditer(self.text):
            if not (shell := SHELLS.get(fence['language'])):
                continue
            block = textwrap.dedent(fence['code']).replace('\\\n', '')
            if block.startswith('$ '):
                exchanges = (exchange.partition('\n') for exchange in f'\n{block}'.split('\n$ ')[1:])
                commands += [Command(line, answer.strip(), shell) for line, _, answer in exchanges]
            else:
                commands += [Command(line, shell=shell) for line in block.splitlines() if line.strip()]
        if not commands:
            raise Mismatch(f'{self.name} has no commands.')
        return commands

    def inline(self, pattern: str) -> Command:
        """Returns the first command within a sentence that matches the pattern."""
        if not (found := re.search(f'`({pattern})`', self.text)):
            raise Mismatch(f'{self.name} has no command like `{pattern}`.')
        return Command(found[1])

    def quote(self, words: str) -> str:
        """Returns the words, and fails if the page does not have them."""
        if words not in self.text:
            raise Mismatch(f'{self.name} does not say {words!r}.')
        return words
