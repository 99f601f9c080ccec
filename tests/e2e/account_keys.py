"""The keys of test clusters for signing tokens and for the administrator. Generating an RSA key takes as much CPU time
as the rest of a cluster's start, so a few are generated once and kept in the build folder."""
import itertools
import os
import pathlib
import subprocess
import tempfile

FOLDER = pathlib.Path(__file__).resolve().parents[2] / "build" / "test-keys"
# The clusters of one test have different keys.
NUMBERS = {use: itertools.cycle(range(8)) for use in ("accounts", "admin")}


def next_key(use="accounts"):
    """Returns the text of a key. Tests that run side by side may both generate it, and either result serves."""
    file = FOLDER / f"{use}-{next(NUMBERS[use])}.key"
    if not file.exists():
        FOLDER.mkdir(parents=True, exist_ok=True)
        descriptor, new = tempfile.mkstemp(dir=FOLDER)
        with open(descriptor, "wb") as out:
            subprocess.run(["openssl", "genrsa", "2048"], stdout=out, stderr=subprocess.DEVNULL, check=True)
        os.replace(new, file)
    return file.read_text()


def provide(directory):
    """Puts keys where `logship up` looks for them before it generates its own."""
    (directory / "pki").mkdir(mode=0o700)
    for use in NUMBERS:
        key = directory / "pki" / f"{use}.key"
        key.touch(mode=0o600)
        key.write_text(next_key(use))
