"""Image layers with the programs that are installed on this machine.

Each cluster unpacks the layers that it uses, so they are uncompressed and have only the files that are needed."""
import fcntl
import glob
import hashlib
import io
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile
from typing import Callable

from api import Json
from images import Images

SERVICES = pathlib.Path(__file__).resolve().parent / "services"
NOBODY = 65534
PYTHON_FILES = """
import sys, encodings.idna, encodings.ascii, http.server, json, logging, urllib.request, psycopg2, redis
for m in list(sys.modules.values()): print(getattr(m, '__file__', None) or '', getattr(m, '__cached__', None) or '')"""


def run(*command: str | pathlib.Path, user: int = 0) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, user=user, cwd="/").stdout


def libraries(*files: str) -> list[str]:
    output = subprocess.run(["ldd", *files], capture_output=True, text=True).stdout
    return re.findall(r"\s(/\S+) \(0x", output)


def copy(root: pathlib.Path, *files: str) -> None:
    """Copies files to the same paths below `root`, with the libraries that they load."""
    for file in files:
        (root / file[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(file, root / file[1:])
    copy_libraries(root, *(file for file in files if "bin/" in file or file.endswith(".so")))


def copy_libraries(root: pathlib.Path, *programs: str) -> None:
    """An image has no ld.so.conf, so a library from outside the default directories goes to /usr/lib."""
    for file in set(libraries(*programs)):
        if not file.startswith(str(root)):
            target = root / (file[1:] if re.match("/(usr/)?lib", file) else f"usr/lib/{os.path.basename(file)}")
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(file, target)


def postgres_program(name: str) -> str:
    return max(glob.glob(f"/usr/lib/postgresql/*/bin/{name}"))


def build_python(root: pathlib.Path) -> None:
    copy(root, "/usr/bin/python3", *filter(os.path.isfile, run("/usr/bin/python3", "-Ic", PYTHON_FILES).split()))
    shutil.copy(SERVICES / "serve.py", root / "app")


def build_node(root: pathlib.Path) -> None:
    # Debian's Node.js loads some of its built-in modules from files.
    parts = [file for name in ("acorn*", "cjs-module-lexer", "undici")
             for file in glob.glob(f"/usr/share/nodejs/{name}/**/*.js", recursive=True)]
    copy(root, "/usr/bin/node", *parts)
    shutil.copy(SERVICES / "server.js", root / "app")


def build_go(root: pathlib.Path) -> None:
    run("go", "build", "-ldflags=-s -w", "-o", root / "app/server", shutil.copy(SERVICES / "main.go", root / "app"))
    copy_libraries(root, str(root / "app/server"))


def build_java(root: pathlib.Path) -> None:
    quickly = "-J-XX:TieredStopAtLevel=1"
    run("jlink", quickly, "--add-modules", "java.logging,jdk.httpserver", "--output", root / "opt/java")
    run("javac", quickly, "-g", "-d", root / "app", SERVICES / "Application.java")
    copy_libraries(root, *map(str, root.rglob("*.so")), str(root / "opt/java/bin/java"))


def build_nginx(root: pathlib.Path) -> None:
    copy(root, "/usr/sbin/nginx")
    (root / "var/lib/nginx").mkdir(parents=True)


def build_postgres(root: pathlib.Path) -> None:
    """The layer has an empty database in /app/empty, because initdb would take seconds in each pod."""
    copy(root, postgres_program("postgres"), *glob.glob("/usr/share/postgresql/*/timezonesets/Default"),
         *glob.glob("/usr/lib/postgresql/*/lib/plpgsql.so"), "/usr/share/zoneinfo/UTC")
    os.chown(root / "app", NOBODY, NOBODY)
    data = root / "app/empty"
    run("env", "TZ=UTC", postgres_program("initdb"), "-N", "-U", "postgres", "-A", "trust", "--no-locale", "-E", "UTF8",
        "--wal-segsize=1", data, user=NOBODY)
    for template in "1", "4":
        shutil.rmtree(data / "base" / template)
    (data / "pg_hba.conf").write_text("host all all all md5\n")
    (data / "postgresql.conf").write_text("listen_addresses='*'\nunix_socket_directories=''\nshared_buffers=8MB\n"
                                          "fsync=off\njit=off\nautovacuum=off\npassword_encryption=md5\n")


BUILDERS: dict[str, Callable[[pathlib.Path], None]] = {
    "python": build_python, "node": build_node, "go": build_go, "java": build_java, "nginx": build_nginx,
    "postgres": build_postgres, "psql": lambda root: copy(root, postgres_program("psql")),
    "redis": lambda root: copy(root, "/usr/bin/redis-server"), "curl": lambda root: copy(root, "/usr/bin/curl"),
}


def descriptor(blob: pathlib.Path) -> Json:
    return {"mediaType": "application/vnd.oci.image.layer.v1.tar", "digest": f"sha256:{blob.name}",
            "size": blob.stat().st_size}


def program_layer(images: Images, program: str) -> Json:
    """Adds a program's layer to the layout. The first incident that needs it builds it."""
    images.cache.mkdir(exist_ok=True)
    link = images.cache / program
    with link.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not link.exists():
            archive = link.with_suffix(".tar")
            with tempfile.TemporaryDirectory(prefix="build-") as root:
                os.chmod(root, 0o755)
                pathlib.Path(root, "app").mkdir()
                BUILDERS[program](pathlib.Path(root))
                run("tar", "-cf", archive, "-C", root, *os.listdir(root))
            link.symlink_to(archive.rename(images.cache / hashlib.sha256(archive.read_bytes()).hexdigest()))
        blob = images.layout / "blobs/sha256" / link.resolve().name
        if not blob.exists():
            same_disk = blob.parent.stat().st_dev == link.stat().st_dev
            run("ln" if same_disk else "cp", link.resolve(), blob)
    return descriptor(blob)


def file_layer(images: Images, path: str, text: str) -> Json:
    data, entry = io.BytesIO(), tarfile.TarInfo(path)
    entry.size = len(text.encode())
    with tarfile.open(fileobj=data, mode="w") as archive:
        archive.addfile(entry, io.BytesIO(text.encode()))
    blob = images.layout / "blobs/sha256" / hashlib.sha256(data.getvalue()).hexdigest()
    if not blob.exists():
        blob.write_bytes(data.getvalue())
    return descriptor(blob)
