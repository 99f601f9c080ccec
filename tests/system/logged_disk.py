"""A disk image that logs every write and flush of the filesystem on it, so that a test can build what a power failure
at any moment would have left. It is a single FUSE file, because the device mapper's log-writes target is often not
available. The manual page fuse(4) describes the messages."""
import ctypes
import errno
import itertools
import os
import pathlib
import random
import stat
import struct
import subprocess
import threading

SECTOR = 512
# The superblock of ext4 has two sectors and one checksum. Linux does not mount it torn, so it is only written whole.
INSIDE_SUPERBLOCK = 1024 + SECTOR
REQUEST = struct.Struct("<IIQ24x")  # The length, the operation and the request's ID.
REPLY = struct.Struct("<IiQ")
TRANSFER = struct.Struct("<8xQI20x")  # The offset and size of a read or write.
GETATTR, OPEN, READ, WRITE, STATFS, RELEASE, FSYNC, FLUSH, INIT = 3, 14, 15, 16, 17, 18, 20, 25, 26
UNANSWERED = 2, 36, 42  # The kernel expects no reply when it forgets an inode or interrupts a request.
WRITE_MAX = 128 << 10

Write = tuple[int, bytes]


class LoggedDisk:
    """`epochs` has the writes between each two flushes. The last one is still open."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.initial = path.read_bytes()
        self.content = bytearray(self.initial)
        self.epochs: list[list[Write]] = [[]]
        self.device = os.open("/dev/fuse", os.O_RDWR)
        options = f"fd={self.device},rootmode={stat.S_IFREG:o},user_id=0,group_id=0"
        if ctypes.CDLL(None, use_errno=True).mount(b"disk", bytes(path), b"fuse", 0, options.encode()):
            raise OSError(ctypes.get_errno(), "cannot mount a FUSE file")
        threading.Thread(target=self.serve, daemon=True).start()

    def close(self) -> None:
        subprocess.run(["umount", "--lazy", self.path], check=True)

    def answer(self, operation: int, body: bytes) -> bytes | None:
        if operation == READ:
            offset, size = TRANSFER.unpack_from(body)
            return bytes(self.content[offset:offset + size])
        if operation == WRITE:
            offset, size = TRANSFER.unpack_from(body)
            self.content[offset:offset + size] = body[TRANSFER.size:]
            self.epochs[-1].append((offset, body[TRANSFER.size:]))
            return struct.pack("<I4x", size)
        if operation == FSYNC and self.epochs[-1]:
            self.epochs.append([])
        return {INIT: struct.pack("<IIII4xI40x", 7, 31, 0, 1 << 5, WRITE_MAX),  # The flag allows large writes.
                GETATTR: struct.pack("<Q8xQQ44xII20x", 3600, 1, len(self.content), stat.S_IFREG | 0o600, 1),
                OPEN: struct.pack("<8xI4x", 1),  # The flag bypasses the page cache.
                STATFS: bytes(80), RELEASE: b"", FSYNC: b"", FLUSH: b""}.get(operation)

    def serve(self) -> None:
        try:
            while request := os.read(self.device, 2 * WRITE_MAX):
                _, operation, number = REQUEST.unpack_from(request)
                reply = self.answer(operation, request[REQUEST.size:])
                if operation not in UNANSWERED:
                    error = -errno.ENOSYS if reply is None else 0
                    os.write(self.device, REPLY.pack(REPLY.size + len(reply or b""), error, number) + (reply or b""))
        except OSError as ended:
            if ended.errno != errno.ENODEV:
                raise
        finally:
            os.close(self.device)


def apply_writes(image: bytearray, writes: list[Write]) -> None:
    for offset, data in writes:
        image[offset:offset + len(data)] = data


def torn(writes: list[Write], chance: random.Random) -> list[Write]:
    """Returns some sectors of the writes: those before a random one, or a random selection."""
    sectors = []
    for offset, data in writes:
        starts = [at for at in range(0, len(data), SECTOR) if offset + at != INSIDE_SUPERBLOCK]
        sectors += [(offset + at, data[at:end]) for at, end in itertools.pairwise([*starts, len(data)])]
    if chance.random() < 0.3:
        return sectors[:chance.randrange(1, len(sectors) + 1)]
    share = chance.choice([0.2, 0.5, 0.9])
    return [sector for sector in sectors if chance.random() < share]
