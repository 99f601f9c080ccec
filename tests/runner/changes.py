"""Finds out from git what a change touches: files, functions of src, and the files that use a changed one."""
import collections
import difflib
import pathlib
import re
import subprocess
from collections.abc import Iterator

import c_source
from job import TOP

# A name that occurs in more sources is a common word, or is so widely used that any test of the header will do.
USERS_MAX = 12
NO_USERS = "tests/runner", "tests/fuzz/corpus", "*.md", "*.tsv", "*.txt", "*.yaml"


class UnknownCommit(Exception):
    pass


def git(*arguments: str) -> str | None:
    """Returns None for git's answer that there is no such thing."""
    done = subprocess.run(["git", *arguments], cwd=TOP, capture_output=True, text=True, errors="replace")
    return None if done.returncode else done.stdout


def git_paths(command: str, *arguments: str) -> list[str]:
    done = subprocess.run(["git", command, "-z", *arguments], cwd=TOP, stdout=subprocess.PIPE, text=True)
    if done.returncode and (command, done.returncode) != ("grep", 1):
        raise RuntimeError(f"git {command} failed")
    return done.stdout.split("\0")[:-1]


def files_since(commit: str) -> list[str]:
    """The files that differ from the commit, also by changes that are not committed."""
    return sorted({*git_paths("diff", "--name-only", "--no-renames", commit, "--"),
                   *git_paths("ls-files", "--others", "--exclude-standard")})


def base(given: str | None) -> str:
    """By default, the change is all that the upstream branch lacks. If that is nothing, it is the last commit."""
    if not given:
        given = (git("merge-base", "HEAD", "@{upstream}") or "HEAD").strip()
        given = given if git("rev-parse", "--verify", "HEAD~1") is None or files_since(given) else "HEAD~1"
    if not (commit := git("rev-parse", "--short", "--verify", "--end-of-options", f"{given}^{{commit}}")):
        raise UnknownCommit(f"git knows no commit {given} here. Name the one before your change with --since.")
    return commit.strip()


def text_of(path: str) -> str:
    return (TOP / path).read_text(errors="replace") if (TOP / path).is_file() else ""


def difference(old: str, new: str) -> tuple[set[str], list[str]]:
    """Returns the functions that differ between two versions of a source, and the other declarations that do."""
    (old_functions, old_rest), (new_functions, new_rest) = c_source.parts(old), c_source.parts(new)
    others = [piece for tag, a, b, c, d in difflib.SequenceMatcher(None, old_rest, new_rest).get_opcodes()
              if tag != "equal" for piece in (*old_rest[a:b], *new_rest[c:d])]
    return {name for name, _ in old_functions.items() ^ new_functions.items()}, others


def functions_naming(words: set[str]) -> Iterator[tuple[str, str]]:
    users = collections.defaultdict(set)
    patterns = [f"-e{word}" for word in words]
    for line in ((words and git("grep", "--untracked", "-owF", *patterns, "--", "src/*.[ch]")) or "").splitlines():
        path, _, word = line.rpartition(":")
        users[word].add(path)
    rare = {word for word, paths in users.items() if len(paths) <= USERS_MAX}
    for path in sorted({path for word in rare for path in users[word]}):
        for name, code in c_source.parts(text_of(path))[0].items():
            if not rare.isdisjoint(re.findall(r"\w+", code)):
                yield path, name


def functions_since(commit: str, paths: list[str]) -> set[tuple[str, str | None]]:
    """A change to a type, a constant or a table counts for its file as a whole, which None stands for, and for the
    functions that name what it declares. A file in another language counts for its directory and its includers."""
    changed: set[tuple[str, str | None]] = set()
    words: set[str] = set()
    for path in paths:
        if not path.endswith((".c", ".h")):
            includers = git_paths("grep", "--untracked", "-lF", f'{pathlib.PurePath(path).name}"', "--", "src/*.[ch]")
            changed |= {(re.sub(r"\.h$", ".c", each), None) for each in (path, *includers)}
            continue
        functions, others = difference(git("show", f"{commit}:{path}") or "", text_of(path))
        changed |= {(path, name) for name in functions}
        if others:
            changed.add((re.sub(r"\.h$", ".c", path), None))
            words |= set(re.findall(r"[A-Za-z]\w{3,}", c_source.without_literals("\n".join(others).replace("#", ""))))
    return changed | set(functions_naming(words))


def mention_of(path: str) -> str:
    """Returns a pattern for the ways in which another file refers to this one."""
    file = pathlib.PurePath(path)
    if file.suffix in (".c", ".h"):
        return rf'#include "(.*/)?{re.escape(file.stem)}\.[ch]"'
    if file.suffix == ".py":
        return rf"^\s*(from|import) (.*[ .])?{re.escape(file.stem)}\b|\b{re.escape(file.name)}"
    name = re.escape(path if file.name == "README.md" or not file.suffix else file.name)
    siblings = re.escape(f"{file.parent.name}/*{file.suffix}")
    return rf'{name}|{re.escape(str(file.parent))}"|["/]{siblings}"' if len(file.parts) > 3 else name


def users_of(path: str) -> Iterator[set[str]]:
    """Yields the files below tests that include, import or name this one, then those that use these, and so on."""
    found, latest = {path}, {path}
    while latest := set(git_paths("grep", "--untracked", "-lP", *(f"-e{mention_of(each)}" for each in latest), "--",
                                  "tests", *(f":!{each}" for each in NO_USERS))) - found:
        found |= latest
        yield latest
