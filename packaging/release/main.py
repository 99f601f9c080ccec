"""Builds the files of a release: a tarball and a Debian package for each architecture, and their checksums."""
import argparse
import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import sys

import archives
from bundle import bundle
from common import ARCHITECTURES, TOP, Architecture, ReleaseError, output
from notices import write_notices
from sysroot import Root, Sysroot
from version import why_not_a_release

WORK = TOP / "build/release"
DIST = TOP / "build/dist"


@dataclasses.dataclass(frozen=True)
class Build:
    """A finished CMake build, and the root that supplies its libraries."""
    directory: pathlib.Path
    root: Root

    def definition(self, name: str) -> str:
        header = pathlib.Path(f"{self.directory}/gen/version.h")
        value: str = re.findall(rf'LOGSHIP_{name} "(.*)"', header.read_text())[0]
        return value

    @property
    def version(self) -> str:
        return self.definition("BUILD_VERSION")

    @property
    def sources_name(self) -> str:
        return f"logship-{self.version}-library-sources.txt"

    def stage(self, installed_as: str, prefix: pathlib.Path) -> list[str]:
        """Writes to `prefix` the files that belong in the directory `installed_as`, and returns the libraries."""
        destination = prefix.with_name("destdir")
        output("env", f"DESTDIR={destination}", "cmake", "--install", self.directory, "--strip",
               "--prefix", installed_as)
        (destination / installed_as.lstrip("/")).rename(prefix)
        shutil.rmtree(destination)
        libraries = bundle(prefix, self.root)
        write_notices(prefix, self.root, libraries, self.sources_name)
        return libraries

    def pack_tarball(self, work: pathlib.Path, dist: pathlib.Path) -> list[str]:
        name = f"logship-{self.version}-linux-{self.root.architecture.name}"
        libraries = self.stage("/usr/local", work / name)
        archives.pack_tarball(work / name, dist / f"{name}.tar.gz", self.definition("COMMIT_DATE"))
        return libraries

    def pack_debian(self, work: pathlib.Path, dist: pathlib.Path) -> None:
        architecture = self.root.architecture
        self.stage("/usr", work / "usr")
        archives.pack_debian(work / "usr", self.directory, architecture,
                             dist / f"logship_{self.version}_{architecture.name}.deb")


def run(*words: object, **variables: str) -> None:
    """Runs a program whose progress the user should see."""
    if subprocess.run([*map(str, words)], env={**os.environ, **variables}).returncode:
        raise ReleaseError(f"{words[0]} failed.")


def install_tools(architectures: list[Architecture]) -> None:
    tools = [name for a in architectures if not a.is_native
             for name in (f"g++-{a.triplet.replace('_', '-')}", "qemu-user-static")]
    (WORK / "tools").write_text("".join(f"{name}\n" for name in tools))
    run(TOP / "scripts/setup", TOP / "scripts/packages", WORK / "tools")


def compile_for(sysroot: Sysroot, is_release: bool) -> Build:
    architecture = sysroot.architecture
    directory = WORK / architecture.name / "objects"
    options = ["-DBUILD_TESTING=OFF", "-DCMAKE_SKIP_RPATH=ON", f"-DLOGSHIP_RELEASE={'ON' if is_release else 'OFF'}"]
    if not architecture.is_native:
        options += [f"-DCMAKE_TOOLCHAIN_FILE={TOP}/packaging/cross.cmake", f"-DCMAKE_SYSROOT={sysroot.path}",
                    f"-DLOGSHIP_PROCESSOR={architecture.processor}"]
    run(TOP / "scripts/build", directory, *options, TARGET="manual", LOGSHIP_PAGE="required")
    return Build(directory, sysroot)


def empty_directory(path: pathlib.Path) -> pathlib.Path:
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir(parents=True)
    return path


def release(architectures: list[Architecture]) -> None:
    objection = why_not_a_release(TOP)
    # The files are collected elsewhere, so that build/dist never holds a part of a release.
    dist = empty_directory(WORK / "dist")
    sources: set[str] = set()
    install_tools(architectures)
    for architecture in architectures:
        print(f"== {architecture.name}: downloading libraries, building and packing", flush=True)
        sysroot = Sysroot(WORK / architecture.name / "sysroot", architecture)
        sysroot.update()
        build = compile_for(sysroot, is_release=not objection)
        work = empty_directory(WORK / architecture.name / "stage")
        libraries = build.pack_tarball(work, dist)
        build.pack_debian(work, dist)
        sources.update(sysroot.source_urls(libraries))
    (dist / build.sources_name).write_text("".join(f"{url}\n" for url in sorted(sources)))
    archives.write_checksums(dist)
    shutil.rmtree(DIST, ignore_errors=True)
    dist.rename(DIST)
    print(*sorted(DIST.iterdir()), sep="\n")
    if objection:
        print(f"These are development builds, because {objection}.")


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/release", description=f"{__doc__} They replace build/dist.")
    parser.add_argument("--architecture", action="append", choices=ARCHITECTURES, help="build only this one")
    names = parser.parse_args().architecture or ARCHITECTURES
    os.umask(0o022)
    try:
        release([ARCHITECTURES[name] for name in dict.fromkeys(names)])
    except ReleaseError as error:
        sys.exit(f"scripts/release: {error}")


if __name__ == "__main__":
    main()
