"""Collects the copyright notices and licenses of everything in a release that is not Logship's own."""
import json
import pathlib
import shutil

from common import TOP, ReleaseError
from sysroot import Package, Root, development_packages

COMMON_LICENSES = pathlib.Path("/usr/share/common-licenses")
ONLY_FOR_TESTS = {"libcmocka-dev"}
INTRODUCTION = """\
Logship is licensed under Apache-2.0 (../copyright). This release also contains the software below. Each NAME.copyright
in this directory has its notices and terms. Where they refer to /usr/share/common-licenses, see common-licenses here.

The libraries in lib/logship are unmodified files of Debian's packages, and are linked dynamically. You may replace them
with other builds of the same interface. Some are covered by the GNU LGPL or GPL, among them glibc, libmnl and libraft.
Their complete source code is in the Debian source packages of these versions, which https://snapshot.debian.org keeps.
{sources}, which is published with this release, lists the files.

"""


def debian_notices(root: Root, libraries: list[str], directory: pathlib.Path) -> list[tuple[str, str, str]]:
    owners = root.owners(libraries)
    files: dict[Package, list[str]] = {}
    for name, package in owners.items():
        files.setdefault(package, []).append(name)
    # Some libraries consist of headers only, so their code is part of the program.
    shared = {package.source for package in files}
    for package in map(root.package, set(development_packages()) - ONLY_FOR_TESTS):
        if package.source not in shared:
            files[package] = ["logship"]
    for package in files:
        shutil.copyfile(root.path / "usr/share/doc" / package.name / "copyright",
                        directory / f"{package.name}.copyright")
    return [(package.name, package.version, " ".join(names)) for package, names in sorted(files.items())]


def npm_notices(directory: pathlib.Path) -> list[tuple[str, str, str]]:
    """The web UI is part of the program. esbuild only builds it."""
    rows = []
    for name in json.loads((TOP / "ui/package.json").read_text())["dependencies"]:
        if name == "esbuild":
            continue
        package = TOP / "ui/node_modules" / name
        if not (package / "LICENSE").exists():
            raise ReleaseError(f"{package} has no LICENSE file, which the release must contain.")
        plain = name.lstrip("@").replace("/", "-")
        shutil.copyfile(package / "LICENSE", directory / f"{plain}.copyright")
        rows.append((plain, json.loads((package / "package.json").read_text())["version"], "logship (web UI)"))
    return rows


def write_notices(prefix: pathlib.Path, root: Root, libraries: list[str], sources: str) -> None:
    """`sources` is the name of the file that lists the libraries' source packages."""
    directory = prefix / "share/doc/logship/third-party"
    directory.mkdir()
    rows = [("NAME", "VERSION", "FILES"), *debian_notices(root, libraries, directory), *npm_notices(directory)]
    table = "".join(f"{name:24} {version:26} {files}\n" for name, version, files in rows)
    (directory / "README").write_text(INTRODUCTION.format(sources=sources) + table)
    # All of these texts are copied, because some include others by reference, as the LGPL-3 does with the GPL-3.
    shutil.copytree(COMMON_LICENSES, directory / "common-licenses", symlinks=True)
