"""Decides whether a source tree is a release, or a development state on the way to one."""
import pathlib
import re

from common import output


def version_of(source: pathlib.Path) -> str:
    version: str = re.findall(r"^project\(logship VERSION (\S+)", (source / "CMakeLists.txt").read_text(), re.M)[0]
    return version


def why_not_a_release(source: pathlib.Path) -> str | None:
    """Returns None if builds of this tree may carry the plain version number."""
    version = version_of(source)
    newest = re.findall(r"^## (\S+)", (source / "CHANGELOG.md").read_text(), re.M)[0]
    if newest != version:
        return f"the first section of CHANGELOG.md is '{newest}', not '{version}'"
    if not (source / ".git").exists():
        return None
    if output("git", "status", "--porcelain", cwd=source):
        return "the tree has uncommitted changes"
    tag = ["git", "tag", "--list", f"v{version}"]
    if output(*tag, cwd=source) and not output(*tag, "--points-at", "HEAD", cwd=source):
        return f"another commit is tagged v{version}; raise the version in CMakeLists.txt"
    return None
