"""Collects the copyright notices and licenses of everything in a release that is not Logship's own."""
import pathlib
import shutil

from common import ReleaseError
from contents import Contents
from sysroot import Root

COMMON_LICENSES = pathlib.Path("/usr/share/common-licenses")
INTRODUCTION = """\
Logship is licensed under Apache-2.0 (../copyright). This release also contains the software below. Each NAME.copyright
in this directory has its notices and terms. Where they refer to /usr/share/common-licenses, see common-licenses here.

The libraries in lib/logship are unmodified files of Debian's packages, and are linked dynamically. You may replace them
with other builds of the same interface. Some are covered by the GNU LGPL or GPL, among them glibc, libmnl and libraft.
Their complete source code is in the Debian source packages of these versions, which https://snapshot.debian.org keeps.
{sources}, which is published with this release, lists the files.

"""


def debian_notices(root: Root, contents: Contents, directory: pathlib.Path) -> list[tuple[str, str, str]]:
    files = {**contents.libraries, **{package: ["logship"] for package in contents.headers},
             **{package: ["(only in the container image)"] for package in contents.image_data}}
    for package in files:
        shutil.copyfile(root.path / "usr/share/doc" / package.name / "copyright",
                        directory / f"{package.name}.copyright")
    return [(package.name, package.version, " ".join(names)) for package, names in sorted(files.items())]


def npm_notices(contents: Contents, directory: pathlib.Path) -> list[tuple[str, str, str]]:
    rows = []
    for package in contents.web_ui:
        if not (package.directory / "LICENSE").exists():
            raise ReleaseError(f"{package.directory} has no LICENSE file, which the release must contain.")
        plain = package.name.lstrip("@").replace("/", "-")
        shutil.copyfile(package.directory / "LICENSE", directory / f"{plain}.copyright")
        rows.append((plain, package.version, "logship (web UI)"))
    return rows


def write_notices(prefix: pathlib.Path, root: Root, contents: Contents, sources: str) -> None:
    """`sources` is the name of the file that lists the libraries' source packages."""
    directory = prefix / "share/doc/logship/third-party"
    directory.mkdir()
    rows = [("NAME", "VERSION", "FILES"), *debian_notices(root, contents, directory),
            *npm_notices(contents, directory)]
    table = "".join(f"{name:24} {version:36} {files}\n" for name, version, files in rows)
    (directory / "README").write_text(INTRODUCTION.format(sources=sources) + table)
    # All of these texts are copied, because some include others by reference, as the LGPL-3 does with the GPL-3.
    shutil.copytree(COMMON_LICENSES, directory / "common-licenses", symlinks=True)
