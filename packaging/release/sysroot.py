"""A directory with Debian's current libraries for one architecture.

A release takes its libraries from here, so they have all security updates, however old the build machine's are. APT
runs with a state of its own and only downloads, so the machine's packages do not change.
"""
import dataclasses
import os
import pathlib
import platform
import re
import shutil
from collections.abc import Iterable

from common import TOP, Architecture, ReleaseError, output

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
RUNTIME = ["libc6-dev", "libstdc++6"]
IMAGE_DATA = ["ca-certificates", "tzdata", "tzdata-legacy"]
# Debian 12 has no llhttp. The package of Debian 13 needs only old functions of glibc, so it fits both releases.
WITHOUT_LLHTTP, WITH_LLHTTP, WITH_LLHTTP_NUMBER = "bookworm", "trixie", "13"
ONLY_LLHTTP = f"""\
Package: libllhttp*
Pin: release n={WITH_LLHTTP}*
Pin-Priority: 500

Package: *
Pin: release n={WITH_LLHTTP}*
Pin-Priority: -1
"""


@dataclasses.dataclass(frozen=True, order=True)
class Package:
    name: str
    version: str
    source: str
    source_version: str
    architecture: str


def installed_packages() -> set[str]:
    """Returns the packages of scripts/packages that scripts/setup has chosen for this release of Debian."""
    lines = (TOP / "scripts/packages").read_text().splitlines()
    listed = {name for line in lines for name in re.findall(r"^[\w.+-]+", line)}
    states = output("dpkg-query", "--show", "--showformat=${Package} ${db:Status-Status}\n")
    return listed & set(re.findall(r"^(\S+) installed$", states, re.M))


def borrows_llhttp() -> bool:
    return platform.freedesktop_os_release().get("VERSION_CODENAME") == WITHOUT_LLHTTP


def debian_sources() -> str:
    """Returns a sources.list with the Debian mirrors that this machine uses."""
    query = ["apt-get", "indextargets", "--format", "$(REPO_URI) $(CODENAME)", "Identifier: Packages",
             "Origin: Debian", "Component: main"]
    archives = {(uri, suite) for uri, suite in map(str.split, output(*query).splitlines())}
    if not archives:
        raise ReleaseError("APT knows no Debian archive. Build the release on Debian, after 'apt-get update'.")
    if not any(suite.endswith("-security") for _, suite in archives):
        raise ReleaseError("APT knows no archive of Debian's security updates, so the libraries would lack them. "
                           "Add it to the machine's sources, and run 'apt-get update'.")
    archives |= {(uri, suite.replace(WITHOUT_LLHTTP, WITH_LLHTTP)) for uri, suite in archives}
    return "".join(f"{kind} [signed-by={KEYRING}] {uri} {suite} main\n"
                   for uri, suite in sorted(archives) for kind in ("deb", "deb-src"))


class Root:
    """A tree of Debian packages with their dpkg database: a sysroot, or the machine itself."""

    def __init__(self, path: pathlib.Path, architecture: Architecture):
        self.path, self.architecture = path, architecture
        self.database = path / "var/lib/dpkg"

    def development_packages(self) -> list[str]:
        return sorted(name for name in installed_packages() if name.endswith("-dev"))

    def data_packages(self) -> list[str]:
        """Returns the packages whose data the container image has."""
        return sorted(installed_packages() & set(IMAGE_DATA))

    def library(self, name: str) -> pathlib.Path:
        """Returns the path under which a package installs the library. Debian 12 still uses /lib for some."""
        for directory in ("lib", "usr/lib"):
            path = self.path / directory / self.architecture.triplet / name
            if path.exists():
                return path
        raise ReleaseError(f"{self.path} lacks the library {name}. Add its package to scripts/packages.")

    def query(self, *words: str) -> str:
        return output("dpkg-query", f"--admindir={self.database}", *words)

    def package(self, name: str) -> Package:
        fields = "${Package} ${Version} ${source:Package} ${source:Version} ${Architecture}\n"
        return Package(*self.query("--show", f"--showformat={fields}", name).splitlines()[0].split())

    def owners(self, libraries: list[str]) -> dict[str, Package]:
        """Returns the package of each library."""
        found = self.query("--search", *(f"*/lib/{self.architecture.triplet}/{name}" for name in libraries))
        names = {os.path.basename(path): name for name, path in re.findall(r"^(\S+): (/\S+)$", found, re.M)}
        return {name: self.package(names[name]) for name in libraries}

    def files(self, package: str, directory: str) -> list[str]:
        """Returns what the package has below `directory`. All these paths are relative to the root."""
        return sorted(path[1:] for path in self.query("--listfiles", package).splitlines()
                      if path.startswith(f"/{directory}/"))

    def debian_release(self, package: Package) -> str:
        """Returns the number of the Debian release that supplies the package and its security updates."""
        return platform.freedesktop_os_release()["VERSION_ID"]

    def archive(self, package: Package) -> pathlib.Path | None:
        """Returns the package's .deb file, which a machine does not keep."""
        return None


class Sysroot(Root):
    def __init__(self, directory: pathlib.Path, architecture: Architecture):
        super().__init__(directory / "root", architecture)
        self.state = directory / "apt"
        self.stamp = self.path / "archives"  # This file names the packages that were unpacked.

    def development_packages(self) -> list[str]:
        return sorted({*super().development_packages(), "libllhttp-dev"} - {"libhttp-parser-dev"})

    def debian_release(self, package: Package) -> str:
        is_borrowed = package.name.startswith("libllhttp") and borrows_llhttp()
        return WITH_LLHTTP_NUMBER if is_borrowed else super().debian_release(package)

    def archive(self, package: Package) -> pathlib.Path:
        return self.downloaded(package.name, package.version)

    def downloaded(self, name: str, version: str) -> pathlib.Path:
        return next((self.state / "archives").glob(f"{name}_{version.replace(':', '%3a')}_*.deb"))

    def apt(self, *words: object, cwd: pathlib.Path | None = None) -> str:
        options = {"Dir::State": self.state, "Dir::State::status": self.state / "status", "Dir::Cache": self.state,
                   "Dir::Etc::sourcelist": self.state / "sources.list", "Dir::Etc::sourceparts": "-",
                   "Dir::Etc::preferences": self.state / "preferences", "Dir::Etc::preferencesparts": "-",
                   "APT::Default-Release": "",
                   "APT::Architecture": self.architecture.name, "APT::Architectures": self.architecture.name,
                   "APT::Install-Recommends": "false", "APT::Update::Error-Mode": "any", "Acquire::Languages": "none",
                   "Acquire::GzipIndexes": "false", "Dir::Cache::pkgcache": "pkgcache.bin"}
        return output("apt-get", "--yes", "-qq", *(f"-o{k}={v}" for k, v in options.items()), *words, cwd=cwd)

    def update(self) -> None:
        """Downloads the current packages, and unpacks them unless the sysroot already consists of them."""
        for directory in ("lists/partial", "archives/partial"):
            (self.state / directory).mkdir(parents=True, exist_ok=True)
        (self.state / "status").touch()
        (self.state / "sources.list").write_text(debian_sources())
        (self.state / "preferences").write_text(ONLY_LLHTTP if borrows_llhttp() else "")
        self.apt("update")
        wanted = [*RUNTIME, *self.development_packages(), *self.data_packages()]
        self.apt("install", "--download-only", *wanted)
        chosen = set(re.findall(r"^Inst (\S+) \((\S+) ", self.apt("install", "--simulate", *wanted), re.M))
        archives = [self.downloaded(name, version) for name, version in sorted(chosen)]
        names = "\n".join(archive.name for archive in archives)
        if self.stamp.exists() and self.stamp.read_text() == names:
            return
        shutil.rmtree(self.path, ignore_errors=True)
        self.unpack(archives)
        self.stamp.write_text(names)

    def unpack(self, archives: list[pathlib.Path]) -> None:
        """Extracts the packages without running their scripts, and records them so that dpkg-query can be used."""
        (self.database / "info").mkdir(parents=True)
        status = []
        for archive in archives:
            files = output("dpkg-deb", "--vextract", archive, self.path).splitlines()
            listing = self.database / "info" / f"{archive.name.partition('_')[0]}.list"
            listing.write_text("".join(f"/{os.path.normpath(file)}\n" for file in files))
            control = output("dpkg-deb", "--field", archive, "Package", "Version", "Source", "Architecture",
                             "Maintainer", "Description")
            status.append(f"Status: install ok installed\n{control}")
        (self.database / "status").write_text("\n".join(status))
        # An absolute link would lead out of the sysroot, to a library of the build machine.
        for link in [path for path in self.path.rglob("*") if path.is_symlink()]:
            target = link.readlink()
            if target.is_absolute():
                link.unlink()
                link.symlink_to(os.path.relpath(self.path / target.relative_to("/"), link.parent))
        # Debian 13 expects this link, which no library package contains.
        if not (self.path / "lib").exists():
            (self.path / "lib").symlink_to("usr/lib")

    def apt_source(self, packages: Iterable[Package], option: str, cwd: pathlib.Path) -> str:
        sources = {f"{package.source}={package.source_version}" for package in packages}
        return self.apt("source", "--only-source", option, *sorted(sources), cwd=cwd)

    def source_urls(self, packages: Iterable[Package]) -> dict[str, str]:
        """Returns the URL of each file of the source packages, which some licenses require to be offered."""
        # APT prints no URL for a file that the current directory has.
        listing = self.apt_source(packages, "--print-uris", cwd=self.state)
        return {name: url for url, name in re.findall(r"^'(\S+)' (\S+)", listing, re.M)}

    def download_sources(self, packages: Iterable[Package], directory: pathlib.Path) -> None:
        """APT checks the files against the archive's signature, and keeps those that `directory` already has."""
        directory.mkdir(exist_ok=True)
        self.apt_source(packages, "--download-only", cwd=directory)
