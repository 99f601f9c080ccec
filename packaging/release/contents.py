"""Finds the third-party software in a staged release. The notices and the bill of materials both list these."""
import dataclasses
import json
import pathlib
import re

from common import TOP, ReleaseError
from sysroot import Package, Root

ONLY_FOR_TESTS = {"libcmocka-dev"}


@dataclasses.dataclass(frozen=True)
class NpmPackage:
    name: str
    version: str
    license: str
    integrity: str  # This is the hash of the package's archive, in the form ALGORITHM-BASE64.
    directory: pathlib.Path


@dataclasses.dataclass(frozen=True)
class Contents:
    libraries: dict[Package, list[str]]  # These are the files that each package has in lib/logship.
    headers: list[Package]  # These libraries consist of headers only, so their code is part of the program.
    image_data: list[Package]  # Only the container image has the data of these packages.
    web_ui: list[NpmPackage]

    @property
    def library_names(self) -> list[str]:
        return sorted(name for names in self.libraries.values() for name in names)

    @property
    def debian_packages(self) -> list[Package]:
        return sorted([*self.libraries, *self.headers, *self.image_data])


def web_ui_packages(build: pathlib.Path) -> list[NpmPackage]:
    """ui/build.mjs names the packages that it has bundled in the first line of its output."""
    with open(f"{build}/gen/page_files.c") as page:
        found = re.fullmatch(r"/\* npm packages: (.+) \*/\n", page.readline())
    if not found:
        raise ReleaseError(f"The program in {build} lacks the web UI. Install npm, and build it again.")
    locked = json.loads((TOP / "ui/package-lock.json").read_text())["packages"]
    return [NpmPackage(name=path.rpartition("node_modules/")[2], version=locked[path]["version"],
                       license=locked[path]["license"], integrity=locked[path]["integrity"],
                       directory=TOP / "ui" / path) for path in found[1].split()]


def find_contents(build: pathlib.Path, root: Root, libraries: list[str]) -> Contents:
    files: dict[Package, list[str]] = {}
    for name, package in root.owners(libraries).items():
        files.setdefault(package, []).append(name)
    shared = {package.source for package in files}
    development = map(root.package, sorted(set(root.development_packages()) - ONLY_FOR_TESTS))
    return Contents(libraries=files, headers=[package for package in development if package.source not in shared],
                    image_data=[*map(root.package, root.data_packages())], web_ui=web_ui_packages(build))
