"""Damages a master's files in place, and works out which log entries that may cost."""
import dataclasses
import os
import pathlib
import random
import re
import signal
import struct

from cluster import Cluster

PAGE = 4096
# A record begins with a checksum, the format 1, a type, no flags, an index, a term, a revision, a time and a length.
RECORD = struct.Struct("<4xBB2xQQQqQ32x")
RECORD_START = re.compile(rb"(?s)(?=....\x01[\x01-\x7f]\0\0...\0\0\0\0\0..\0\0\0\0\0\0)")
NO_END = 1 << 20
# A sector of the write-ahead log begins with a header, of which these are the generation and the size of the data.
WAL_SECTOR = struct.Struct("<12xI16xH")


def segments(master: pathlib.Path) -> list[pathlib.Path]:
    return sorted((master / "log").glob("*.mdb"))


def overwrite(file: pathlib.Path, offset: int, data: bytes) -> None:
    with open(file, "r+b") as opened:
        opened.seek(offset)
        opened.write(data)


def wal_records(master: pathlib.Path, with_older: bool = False) -> tuple[bytes, list[int]]:
    """Returns the records of the newest generation in the write-ahead log, and where in the file each byte is."""
    try:
        data = (master / "wal").read_bytes()
    except FileNotFoundError:
        data = b""
    sectors = [(at + WAL_SECTOR.size, *WAL_SECTOR.unpack_from(data, at)) for at in range(0, len(data) - 511, 512)]
    parts = [range(at, at + min(used, 470)) for at, generation, used in sectors
             if with_older or generation == sectors[0][1]]
    return b"".join(data[part.start:part.stop] for part in parts), [at for part in parts for at in part]


def content(file: pathlib.Path) -> bytes:
    """Returns the bytes of a file, but without the headers that divide the records of a write-ahead log."""
    return wal_records(file.parent, with_older=True)[0] if file.name == "wal" else file.read_bytes()


def history_files(directory: pathlib.Path) -> list[pathlib.Path]:
    """The write-ahead logs come first, because their entries may move into a segment while a test reads them."""
    return [*directory.rglob("wal"), *directory.rglob("*.mdb")]


def checkpoint(cluster: Cluster) -> None:
    """Restarts all masters cleanly, which moves the entries of `wal` into the newest segment."""
    cluster.wait_for_agreement()
    cluster.kill([f"m{k + 1}" for k in range(cluster.masters)], signal.SIGTERM)
    cluster.up()
    cluster.wait_for_agreement()


def cut_before_text(master: pathlib.Path, text: str) -> None:
    """Cuts the end of the log off, in whichever files have it."""
    (logged, places), segment = wal_records(master), segments(master)[-1]
    assert text.encode() in logged or text.encode() in segment.read_bytes(), f"{master} does not have {text}"
    if text.encode() in logged:
        os.truncate(master / "wal", places[logged.index(text.encode())])
    if text.encode() in segment.read_bytes():
        os.truncate(segment, segment.read_bytes().index(text.encode()))


def flip_text(master: pathlib.Path, text: str) -> pathlib.Path:
    """Flips a bit in every copy of the text, because LMDB leaves old pages in a file. Returns the segment, which is the
    newest one for an entry in the write-ahead log."""
    logged, places = wal_records(master)
    for found in re.finditer(re.escape(text.encode()), logged):
        overwrite(master / "wal", places[found.start()], bytes([found[0][0] ^ 1]))
    holders = [file for file in segments(master) if text.encode() in file.read_bytes()]
    assert holders or text.encode() in logged, f"{master} does not have {text}"
    segment = holders[0] if holders else segments(master)[-1]
    for found in re.finditer(re.escape(text.encode()), segment.read_bytes()):
        overwrite(segment, found.start(), bytes([found[0][0] ^ 1]))
    return segment


def records(data: bytes) -> list[tuple[int, int, int]]:
    """Returns the index, the start and the end of each record in an uncompressed segment."""
    found = []
    for start in (match.start() for match in RECORD_START.finditer(data[:-RECORD.size])):
        _, _, index, _, _, _, length = RECORD.unpack_from(data, start)
        if length < len(data):
            found.append((index, start, start + RECORD.size + length))
    return found


@dataclasses.dataclass
class Damage:
    file: pathlib.Path
    kind: str  # One of KINDS.
    offset: int
    entries: set[int]  # The entries that may be unreadable afterwards.

    KINDS = "flip", "zero", "cut", "delete"

    @classmethod
    def choose(cls, chance: random.Random, master: pathlib.Path, with_keyframes: bool) -> "Damage":
        """Prefers the newest segment and the write-ahead log, which a start needs."""
        if (master / "wal").exists() and chance.random() < 0.25:
            return cls.choose_in_wal(chance, master)
        log, keyframes = segments(master), sorted((master / "keyframes").glob("*.mdb"))
        file = chance.choice(chance.choice([log, log, log[-1:], keyframes if with_keyframes and keyframes else log]))
        data, kind = file.read_bytes(), chance.choice(cls.KINDS)
        # The first pages belong to LMDB itself, and the end of a file is unused.
        offset = chance.randrange(min(len(data), chance.choice([2 * PAGE] + 4 * [len(data.rstrip(b"\0"))])))
        offset -= offset % PAGE if kind == "zero" else 0
        if file not in log:
            return cls(file, kind, offset, set())
        later = log[log.index(file) + 1:]
        whole = set(range(int(file.stem), int(later[0].stem) if later else NO_END))
        found = records(data)
        is_compressed = len(found) < min(len(whole), 2)
        if kind == "delete" or is_compressed:
            return cls(file, kind, offset, whole)
        end = {"flip": offset + 1, "zero": offset + PAGE, "cut": len(data)}[kind]
        return cls(file, kind, offset, {index for index, start, stop in found if start < end and stop > offset})

    @classmethod
    def choose_in_wal(cls, chance: random.Random, master: pathlib.Path) -> "Damage":
        (logged, places), kind = wal_records(master), chance.choice(cls.KINDS)
        offset = chance.choice(places) if places and chance.random() < 0.7 else chance.randrange(
            max(places, default=0) + 3 * PAGE)
        offset -= offset % PAGE if kind == "zero" else 0
        found = [(index, places[start], places[stop - 1]) for index, start, stop in records(logged)
                 if stop <= len(places)]
        begin = 0 if kind == "delete" else offset - offset % 512
        end = {"flip": begin + 512, "zero": offset + PAGE}.get(kind, 1 << 30)
        entries = {index for index, first, last in found if first < end and last >= begin}
        later = range(max((index for index, _, _ in found), default=1), NO_END) if end == 1 << 30 else ()
        return cls(master / "wal", kind, offset, entries.union(later))

    def apply(self) -> None:
        """Does nothing if an earlier damage, or the running master, has already removed the place."""
        data = self.file.read_bytes() if self.file.exists() else b""
        if self.offset >= len(data):
            return
        if self.kind == "delete":
            self.file.unlink()
        elif self.kind == "cut":
            os.truncate(self.file, self.offset)
        elif self.kind == "zero":
            overwrite(self.file, self.offset, bytes(min(PAGE, len(data) - self.offset)))
        else:
            overwrite(self.file, self.offset, bytes([data[self.offset] ^ 1 << self.offset % 8]))

    def __str__(self) -> str:
        return f"{self.kind} {'/'.join(self.file.parts[-3:])} at {self.offset}"


def plan(chance: random.Random, masters: list[pathlib.Path]) -> list[Damage]:
    """Chooses one to three damages for each master, such that each entry and the base keyframe keep a good copy."""
    while True:
        keeps_keyframes = chance.choice(masters)
        chosen = [[Damage.choose(chance, master, master != keeps_keyframes) for _ in range(chance.randint(1, 3))]
                  for master in masters]
        if not set.intersection(*(set().union(*(damage.entries for damage in one)) for one in chosen)):
            return [damage for one in chosen for damage in one]
