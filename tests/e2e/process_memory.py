"""What the memory of a process holds, read as a debugger does. Only for processes that the test has started."""
import os

PIECE = 4 << 20


def can_read(pid):
    try:
        os.close(os.open(f"/proc/{pid}/mem", os.O_RDONLY))
    except PermissionError:
        return False
    return True


def places(pid, texts):
    """For each of these byte strings that it holds: the name of the mapping, and what stands around it."""
    found = []
    with open(f"/proc/{pid}/maps") as maps, open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
        for span, rights, *_, name in (line.split(None, 5) for line in maps.readlines()):
            if rights[:2] != "rw" and rights != "r--s":  # code and constants, or nothing
                continue
            at, end = (int(n, 16) for n in span.split("-"))
            while at < end:
                try:
                    piece = os.pread(memory.fileno(), min(PIECE + 100, end - at), at)
                except OSError:  # behind the end of a mapped file
                    break
                found += [(name.strip(), hex(at + i), piece[max(i - 60, 0):i + 60])
                          for i in map(piece.find, texts) if i >= 0]
                at += PIECE
    return found
