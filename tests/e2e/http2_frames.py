"""The frames of HTTP/2 that a client sends (RFC 9113), for tests that stop at any byte. Headers are not compressed."""
import struct

DATA, HEADERS, RESET, SETTINGS, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 7, 8
END_STREAM, END_HEADERS = 1, 4
INITIAL_WINDOW_SIZE, CANCEL = 4, 8
FRAME_MAX = 16384


def frame(kind, flags, stream, payload=b""):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


def preface(window):
    """What a client begins with. It takes `window` bytes of each answer."""
    settings = frame(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, window))
    return b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + settings + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))


def literal(text):
    """A string of RFC 7541: its length as an integer with a prefix of 7 bits, then its bytes."""
    data = text.encode()
    length, rest = [min(len(data), 127)], len(data) - 127
    while rest >= 0:
        length.append(rest % 128 + (128 if rest >= 128 else 0))
        rest = rest // 128 if rest >= 128 else -1
    return bytes(length) + data


def request(stream, method, target, headers, body):
    fields = {":method": method, ":scheme": "https", ":authority": "a", ":path": target, **headers}
    block = b"".join(b"\0" + literal(name.lower()) + literal(value) for name, value in fields.items())
    frames = frame(HEADERS, END_HEADERS | (0 if body else END_STREAM), stream, block)
    for at in range(0, len(body), FRAME_MAX):
        frames += frame(DATA, END_STREAM if at + FRAME_MAX >= len(body) else 0, stream, body[at:at + FRAME_MAX])
    return frames


def reset(stream):
    return frame(RESET, 0, stream, struct.pack(">I", CANCEL))


def goaway():
    return frame(GOAWAY, 0, 0, struct.pack(">II", 0, 0))
