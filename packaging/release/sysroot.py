"""A directory with Debian's current libraries for one architecture.

A release takes its libraries from here, so they have all security updates, however old the build machine's are. APT
runs with a state of its own and only downloads, so the machine's packages do not change.
"""
import dataclasses
import os
import pathlib
import re
import shutil

from common import TOP, Architecture, ReleaseError, output

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
RUNTIME = ["libc6-dev", "libstdc++6"]


@dataclasses.dataclass(frozen=True, order=True)
class Package:
    name: str
    version: str
    source: str
    source_version: str


def development_packages() -> list[str]:
    """Returns the libraries that scripts/setup has chosen for this release of Debian."""
    lines = (TOP / "scripts/packages").read_text().splitlines()
    listed = {name for line in lines for name in re.findall(r"[\w.+-]+-dev\b", line.partition("#")[0])}
    states = output("dpkg-query", "--show", "--showformat=${Package} ${db:Status-Status}\n")
    return sorted(listed & set(re.findall(r"^(\S+) installed$", states, re.M)))


def debian_sources() -> str:
    """Returns a sources.list with the Debian mirrors that this machine uses."""
    query = ["apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE) main", "Identifier: Packages",
             "Origin: Debian", "Component: main"]
    archives = sorted(set(output(*query).splitlines()))
    if not archives:
        raise ReleaseError("APT knows no Debian archive. Build the release on Debian, after 'apt-get update'.")
    return "".join(f"{kind} [signed-by={KEYRING}] {archive}\n" for archive in archives for kind in ("deb", "deb-src"))


class Root:
    """A tree of Debian packages with their dpkg database: a sysroot, or the machine itself."""

    def __init__(self, path: pathlib.Path, architecture: Architecture):
        self.path, self.architecture = path, architecture
        self.database = path / "var/lib/dpkg"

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
        fields = "${Package} ${Version} ${source:Package} ${source:Version}\n"
        return Package(*self.query("--show", f"--showformat={fields}", name).splitlines()[0].split())

    def owners(self, libraries: list[str]) -> dict[str, Package]:
        """Returns the package of each library."""
        found = self.query("--search", *(f"*/lib/{self.architecture.triplet}/{name}" for name in libraries))
        names = {os.path.basename(path): name for name, path in re.findall(r"^(\S+): (/\S+)$", found, re.M)}
        return {name: self.package(names[name]) for name in libraries}


class Sysroot(Root):
    def __init__(self, directory: pathlib.Path, architecture: Architecture):
        super().__init__(directory / "root", architecture)
        self.state = directory / "apt"

    def apt(self, *words: object) -> str:
        options = {"Dir::State": self.state, "Dir::State::status": self.state / "status", "Dir::Cache": self.state,
                   "Dir::Etc::sourcelist": self.state / "sources.list", "Dir::Etc::sourceparts": "-",
                   "APT::Architecture": self.architecture.name, "APT::Architectures": self.architecture.name,
                   "APT::Install-Recommends": "false", "APT::Update::Error-Mode": "any", "Acquire::Languages": "none",
                   "Acquire::GzipIndexes": "false", "Dir::Cache::pkgcache": "pkgcache.bin"}
        return output("apt-get", "--yes", "-qq", *(f"-o{k}={v}" for k, v in options.items()), *words)

    def update(self) -> None:
        """Downloads the current packages, and unpacks them unless the sysroot already consists of them."""
        for directory in ("lists/partial", "archives/partial"):
            (self.state / directory).mkdir(parents=True, exist_ok=True)
        (self.state / "status").touch()
        (self.state / "sources.list").write_text(debian_sources())
        self.apt("update")
        wanted = [*RUNTIME, *development_packages()]
        self.apt("install", "--download-only", *wanted)
        chosen = set(re.findall(r"^Inst (\S+) \((\S+) ", self.apt("install", "--simulate", *wanted), re.M))
        archives = [next((self.state / "archives").glob(f"{name}_{version.replace(':', '%3a')}_*.deb"))
                    for name, version in sorted(chosen)]
        stamp, names = self.path / "archives", "\n".join(archive.name for archive in archives)
        if stamp.exists() and stamp.read_text() == names:
            return
        shutil.rmtree(self.path, ignore_errors=True)
        self.unpack(archives)
        stamp.write_text(names)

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

    def source_urls(self, libraries: list[str]) -> list[str]:
        """Returns the URLs of the libraries' source packages, which some of their licenses require to be offered."""
        sources = {f"{package.source}={package.source_version}" for package in self.owners(libraries).values()}
        listing = self.apt("source", "--print-uris", "--only-source", *sorted(sources))
        return re.findall(r"^'(\S+)'", listing, re.M)
