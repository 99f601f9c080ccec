"""Makes an installed tree independent of the machine's libraries. docs/internals/packaging.md explains the layout."""
import pathlib
import re
import shutil

from common import TOP, ReleaseError, output
from sysroot import Root

PORTABLE = TOP / "packaging/portable"
LIBRARIES = "lib/logship"
# glibc loads this library by name, to unwind a thread's stack.
LOADED_LATER = ["libgcc_s.so.1"]


def elf_report(file: pathlib.Path, option: str) -> str:
    return output("env", "LC_ALL=C", "readelf", "--wide", option, file)


def needed_by(file: pathlib.Path) -> list[str]:
    return re.findall(r"\(NEEDED\).*\[(.+)\]", elf_report(file, "--dynamic"))


def all_needed_by(program: pathlib.Path, root: Root) -> list[str]:
    """Returns the libraries that the program needs, directly or through others."""
    found: set[str] = set()
    pending = needed_by(program) + LOADED_LATER
    while pending:
        name = pending.pop()
        if name not in found:
            found.add(name)
            pending += needed_by(root.library(name))
    return sorted(found)


def check_http_parser(libraries: list[str]) -> None:
    """CMake accepts no llhttp before 9.2.1, but it falls back to the unmaintained http_parser."""
    stems = {name.partition(".so")[0] for name in libraries}
    if "libhttp_parser" in stems or "libllhttp" not in stems:
        raise ReleaseError("A release must parse HTTP with llhttp, and must not need http_parser. Check that the "
                           f"sysroot has libllhttp-dev 9.2.1 or later. The program needs: {' '.join(libraries)}")


def compile_helpers(prefix: pathlib.Path, root: Root, compiler: list[str]) -> None:
    """`compiler` has the options of the program, so that the helpers get the same defenses."""
    compiler = [*compiler, f"--sysroot={root.path}", "-D_GNU_SOURCE", "-Os", "-s", "-Wall", "-Wextra", "-Werror",
                "-Wl,-z,noexecstack,-z,relro,-z,now,-z,separate-code"]
    launcher = prefix / "bin/logship"
    # The stack protector and the checked functions need the C library. The launcher calls none of those functions, and
    # its only array on the stack is in a function that never returns, so no canary would ever be checked.
    output(*compiler, "-static-pie", "-fPIE", "-nostdlib", "-ffreestanding", "-fno-stack-protector",
           "-U_FORTIFY_SOURCE", "-o", launcher, PORTABLE / "launcher.c")
    if "no relocations" not in elf_report(launcher, "--relocs"):
        raise ReleaseError("launcher.c contains an initialized pointer, which nothing would relocate.")
    output(*compiler, "-shared", "-fPIC", "-o", prefix / LIBRARIES / "libisolate.so", PORTABLE / "isolate.c",
           "-lcrypto")


def check_alignment(file: pathlib.Path, page: int) -> None:
    alignments = re.findall(r"^ +LOAD .* (0x\w+)$", elf_report(file, "--program-headers"), re.M)
    if min(int(alignment, 16) for alignment in alignments) < page:
        raise ReleaseError(f"{file.name} cannot be loaded by a kernel with pages of {page} bytes.")


def check_symbols(prefix: pathlib.Path, root: Root) -> None:
    """Starts the program with all symbols resolved, which fails if a library is older than its headers were."""
    output("env", "LD_BIND_NOW=1", *root.architecture.emulator, prefix / "bin/logship", "--version")


def bundle(prefix: pathlib.Path, root: Root, compiler: list[str]) -> list[str]:
    """Moves bin/logship next to copies of its libraries, puts the launcher in its place, and returns the libraries."""
    directory = prefix / LIBRARIES
    directory.mkdir(parents=True)
    program = (prefix / "bin/logship").rename(directory / "logship")
    libraries = all_needed_by(program, root)
    for name in libraries:
        shutil.copyfile(root.library(name), directory / name)
    loader, = (name for name in libraries if name.startswith("ld-linux"))
    (directory / loader).chmod(0o755)
    (directory / "ld.so").symlink_to(loader)
    compile_helpers(prefix, root, compiler)
    for file in prefix / "bin/logship", *directory.iterdir():
        check_alignment(file, root.architecture.largest_page)
    check_symbols(prefix, root)
    return libraries
