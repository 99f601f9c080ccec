"""Builds the files of a release: for each architecture a tarball, a Debian package, a container image and a bill of
materials, and for all of them the Helm chart, the manual, the list of the libraries' sources and the checksums."""
import argparse
import dataclasses
import functools
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import time

import archives
from bundle import LIBRARIES, bundle, check_http_parser
from common import ARCHITECTURES, DIST, TOP, Architecture, Origin, ReleaseError, output, registry_path, repository_url
from contents import Contents, find_contents
from defenses import missing_defenses
from image import pack_image
from installers import pack_chart, pack_krew
from notices import write_notices
from sbom import write_sbom
from signature import CHECKSUMS, Key, write_checksums
from sysroot import Root, Sysroot
from version import check_tag, check_versions, why_not_a_release

WORK = TOP / "build/release"


@dataclasses.dataclass(frozen=True)
class Build:
    """A finished CMake build, and the root that supplies its libraries."""
    directory: pathlib.Path
    root: Root

    def definition(self, name: str) -> str:
        header = pathlib.Path(f"{self.directory}/gen/version.h")
        value: str = re.findall(rf'LOGSHIP_{name} "(.*)"', header.read_text())[0]
        return value

    @functools.cached_property
    def origin(self) -> Origin:
        """All files carry the version of the Debian package, which also marks a tree with uncommitted changes."""
        version = output("cmake", f"-DCPACK_LOGSHIP_BUILD={self.directory}", "-DPRINT=ON", "-P",
                         TOP / "packaging/package_version.cmake").split()[-1]
        return Origin(version=version, commit=self.definition("COMMIT"), time=self.definition("COMMIT_DATE"))

    @property
    def name(self) -> str:
        return f"logship-{self.origin.version}-linux-{self.root.architecture.name}"

    @property
    def compiler(self) -> list[str]:
        """Returns the compiler with the options that chose how the program's code was generated, which include its
        defenses. Those for profile-guided and link-time optimization are left out."""
        commands = json.loads((self.directory / "compile_commands.json").read_text())
        command, = (entry["command"] for entry in commands if entry["file"].endswith("/src/cli/main.c"))
        wanted = r"-f(?!profile|lto|no-fat-lto)|-m|-[DU]_FORTIFY|-Wformat|-Werror=|-std=|--target="
        compiler, *options = shlex.split(command)
        return [compiler, *(word for word in options if re.match(wanted, word))]

    def stage(self, installed_as: str, prefix: pathlib.Path) -> Contents:
        """Writes to `prefix` the files that belong in the directory `installed_as`."""
        destination = prefix.with_name("destdir")
        output("env", f"DESTDIR={destination}", "cmake", "--install", self.directory, "--strip",
               "--prefix", installed_as)
        (destination / installed_as.lstrip("/")).rename(prefix)
        shutil.rmtree(destination)
        libraries = bundle(prefix, self.root, self.compiler)
        if missing := missing_defenses(prefix / LIBRARIES / "logship"):
            raise ReleaseError(f"The program for {self.root.architecture.name} lacks these defenses: "
                               f"{', '.join(missing)}. See packaging/hardening.cmake.")
        contents = find_contents(self.directory, self.root, libraries)
        write_notices(prefix, self.root, contents, self.origin.sources_name)
        return contents

    def pack_portable(self, work: pathlib.Path, dist: pathlib.Path) -> Contents:
        """Packs one staged tree as the image and as the tarball, and describes it in the bill of materials."""
        prefix = work / self.name
        contents = self.stage("/usr/local", prefix)
        write_sbom(dist / f"{self.name}.cdx.json", prefix, self.root, contents, self.origin)
        pack_image(dist / f"{self.name}.oci.tar", prefix, self.root, self.origin)
        archives.pack_tarball(prefix, dist / f"{self.name}.tar.gz", self.origin.time)
        return contents

    def pack_debian(self, work: pathlib.Path, dist: pathlib.Path) -> None:
        architecture = self.root.architecture
        self.stage("/usr", work / "usr")
        archives.pack_debian(work / "usr", self.directory, architecture,
                             dist / f"logship_{self.origin.version}_{architecture.name}.deb")

    def pack_manual(self, work: pathlib.Path, dist: pathlib.Path, repository: str | None) -> None:
        site = work / f"logship-{self.origin.version}-manual"
        sources = ["--source-url", f"{repository}/blob/{self.origin.commit}"] if repository else []
        program = (self.directory / "packaging/run_program").read_text().split(";")
        run(TOP / "scripts/build-site", "--output", site, *sources, "--", *program)
        archives.pack_directory(site, dist / f"{site.name}.tar.gz", self.origin.time)


def run(*words: object, **variables: str) -> None:
    """Runs a program whose progress the user should see."""
    if subprocess.run([*map(str, words)], env={**os.environ, **variables}).returncode:
        raise ReleaseError(f"{words[0]} failed.")


def install_tools(architectures: list[Architecture]) -> None:
    tools = [name for a in architectures if not a.is_native
             for name in (f"g++-{a.triplet.replace('_', '-')}", "clang-22", "qemu-user-static")]
    (WORK / "tools").write_text("".join(f"{name}\n" for name in tools))
    run(TOP / "scripts/setup", TOP / "scripts/packages", TOP / "scripts/packages-site", WORK / "tools")


def empty_directory(path: pathlib.Path) -> pathlib.Path:
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir(parents=True)
    return path


def compile_for(sysroot: Sysroot, is_release: bool, with_profile: bool) -> Build:
    architecture = sysroot.architecture
    directory = WORK / architecture.name / "objects"
    # Ninja would miss an updated header, because Debian's files keep the time at which they were packaged.
    stamp = directory / "sysroot-archives"
    if not stamp.exists() or stamp.read_text() != sysroot.stamp.read_text():
        empty_directory(directory)
        shutil.copyfile(sysroot.stamp, stamp)
    # The training runs clusters, which would be too slow in an emulator.
    trains = with_profile and architecture.is_native
    script, options = ("build-optimized", []) if trains else ("build", ["-DLOGSHIP_PROFILE=OFF"])
    run(TOP / "scripts" / script, directory, *options, "-DBUILD_TESTING=OFF", "-DCMAKE_SKIP_RPATH=ON",
        f"-DLOGSHIP_RELEASE={'ON' if is_release else 'OFF'}", f"-DCMAKE_TOOLCHAIN_FILE={TOP}/packaging/cross.cmake",
        f"-DCMAKE_SYSROOT={sysroot.path}", f"-DLOGSHIP_PROCESSOR={architecture.processor}",
        TARGET="logship", LOGSHIP_PAGE="required",
        RUN_WITH=f"env LD_PRELOAD={sysroot.path}/usr/lib/{architecture.triplet}/libllhttp.so")
    return Build(directory, sysroot)


def release(architectures: list[Architecture], with_sources: bool, with_profile: bool, repository: str | None,
            registry: str | None) -> None:
    check_versions(TOP)
    objection = why_not_a_release(TOP)
    os.environ["LOGSHIP_BUILD_TIME"] = time.strftime("%Y%m%d.%H%M%S", time.gmtime())
    # The files are collected elsewhere, so that build/dist never holds a part of a release.
    dist = empty_directory(WORK / "dist")
    sources: dict[str, str] = {}
    prefixes = {}
    install_tools(architectures)
    for architecture in architectures:
        print(f"== {architecture.name}: downloading libraries, building and packing", flush=True)
        sysroot = Sysroot(WORK / architecture.name / "sysroot", architecture)
        sysroot.update()
        build = compile_for(sysroot, is_release=not objection, with_profile=with_profile)
        work = empty_directory(WORK / architecture.name / "stage")
        contents = build.pack_portable(work, dist)
        prefixes[architecture.name] = work / build.name
        check_http_parser(contents.library_names)
        build.pack_debian(work, dist)
        sources |= sysroot.source_urls(contents.debian_packages)
        if with_sources:
            sysroot.download_sources(contents.debian_packages, WORK / "sources")
    print("== packing the manual and the chart", flush=True)
    build.pack_manual(work, dist, repository)
    pack_chart(dist, build.origin, registry)
    if repository:
        pack_krew(dist, prefixes, build.origin, repository)
    listing = dist / build.origin.sources_name
    listing.write_text("".join(f"{url}\n" for url in sorted(sources.values())))
    if with_sources:
        archives.pack_sources(WORK / "sources", sorted(sources), listing.with_suffix(".tar"), build.origin.time)
    write_checksums(dist)
    shutil.rmtree(DIST, ignore_errors=True)
    dist.rename(DIST)
    print(*sorted(DIST.iterdir()), sep="\n")
    if objection:
        print(f"These are development builds, because {objection}.")
    if not with_sources:
        print("The libraries' sources are not included, but their licenses require that you offer them with the "
              f"release. Add --with-sources, or download the files in {listing.name}.")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/release", description=f"{__doc__} They replace build/dist.")
    what = parser.add_mutually_exclusive_group()
    what.add_argument("--architecture", action="append", choices=ARCHITECTURES, help="build only this one")
    what.add_argument("--sign-only", action="store_true", help="build nothing, and sign the existing build/dist")
    parser.add_argument("--with-sources", action="store_true", help="also download and pack the libraries' sources")
    parser.add_argument("--no-profile", action="store_true",
                        help="skip profile-guided and link-time optimization, whose result differs from run to run")
    parser.add_argument("--key", type=pathlib.Path, metavar="FILE",
                        help="sign the checksums with this private SSH key, or with this public key through ssh-agent")
    parser.add_argument("--tag", help="stop unless this tree is the release with this tag")
    parser.add_argument("--repository", type=repository_url, metavar="URL",
                        help="the repository that will offer the files; adds those for Krew")
    parser.add_argument("--registry", type=registry_path, metavar="HOST/PATH",
                        help="make HOST/PATH/logship the default image of the Helm chart")
    arguments = parser.parse_args()
    if arguments.sign_only and not arguments.key:
        parser.error("--sign-only requires --key")
    for option in "--with-sources", "--no-profile", "--repository", "--registry":
        if arguments.sign_only and getattr(arguments, option[2:].replace("-", "_")):
            parser.error(f"{option} is an option of the build, so it does not go with --sign-only")
    return arguments


def main() -> None:
    arguments = parse_arguments()
    os.umask(0o022)
    try:
        key = Key(arguments.key) if arguments.key else None
        if arguments.tag is not None:
            check_tag(TOP, arguments.tag)
        if not arguments.sign_only:
            names = dict.fromkeys(arguments.architecture or ARCHITECTURES)
            release([ARCHITECTURES[name] for name in names], arguments.with_sources, not arguments.no_profile,
                    arguments.repository, arguments.registry)
        if key:
            key.sign(DIST)
            if arguments.sign_only:
                print(f"The signature covers these files:\n{(DIST / CHECKSUMS).read_text()}")
            print(f"Signed {CHECKSUMS}, and verified the signature. Users need this line as their file "
                  f"allowed_signers; publish it apart from the release:\n{key.allowed_signer}")
        else:
            print("This release is NOT SIGNED. To sign it, run: scripts/release --sign-only --key FILE")
    except ReleaseError as error:
        sys.exit(f"scripts/release: {error}")


if __name__ == "__main__":
    main()
