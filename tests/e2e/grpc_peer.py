"""A small gRPC client and server on Unix sockets. Messages are given by their field numbers, as in protobuf_client.
There is no flow control, so a connection carries at most 64 KiB."""
import contextlib
import ctypes
import pathlib
import socket
import struct
import threading
import urllib.parse
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from http2_frames import DATA, END_HEADERS, END_STREAM, HEADERS, SETTINGS, frame, literal, preface, request
from protobuf_client import pack, unpack

Message = dict[int, Any]
NGHTTP2 = ctypes.CDLL("libnghttp2.so.14")
PREFACE_BYTES, PREFIX_BYTES = 24, 5


class Status(Exception):
    """A failed call. The arguments are the gRPC status and its message."""


class Header(ctypes.Structure):
    _fields_ = [("name", ctypes.c_char_p), ("value", ctypes.c_char_p), ("rest", ctypes.c_size_t * 3)]


def decode_headers(blocks: list[bytes]) -> dict[str, str]:
    inflater, header, flags, found = ctypes.c_void_p(), Header(), ctypes.c_int(), {}
    NGHTTP2.nghttp2_hd_inflate_new(ctypes.byref(inflater))
    for block in blocks:
        while block:
            used = NGHTTP2.nghttp2_hd_inflate_hd2(inflater, ctypes.byref(header), ctypes.byref(flags), block,
                                                  ctypes.c_size_t(len(block)), 1)
            assert used > 0, block
            found[header.name.decode()], block = header.value.decode(), block[used:]
        NGHTTP2.nghttp2_hd_inflate_end_headers(inflater)
    NGHTTP2.nghttp2_hd_inflate_del(inflater)
    return found


def read_stream(connection: socket.socket, skip: int = 0) -> tuple[dict[str, str], Message]:
    """Returns the headers and the message of a connection's only stream."""
    parts: dict[int, list[bytes]] = {HEADERS: [], DATA: []}
    with connection.makefile("rb") as file:
        file.read(skip)
        while len(head := file.read(9)) == 9:
            parts.get(head[3], []).append(file.read(int.from_bytes(head[:3], "big")))
            if head[3] in parts and head[4] & END_STREAM:
                return decode_headers(parts[HEADERS]), unpack(b"".join(parts[DATA])[PREFIX_BYTES:])
    raise ConnectionResetError


def framed(message: Message) -> bytes:
    return struct.pack(">BI", 0, len(pack(message))) + pack(message)


def call(path: pathlib.Path, method: str, message: Message) -> Message:
    """Like older versions of grpc-go, this sends the socket's path as the authority."""
    headers = {":scheme": "http", ":authority": str(path), "content-type": "application/grpc", "te": "trailers"}
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(60)
        connection.connect(str(path))
        connection.sendall(preface(1 << 20) + request(1, "POST", method, headers, framed(message)))
        trailers, answer = read_stream(connection)
    if trailers["grpc-status"] != "0":
        raise Status(int(trailers["grpc-status"]), urllib.parse.unquote(trailers["grpc-message"]))
    return answer


def header_frame(flags: int, fields: dict[str, str]) -> bytes:
    return frame(HEADERS, END_HEADERS | flags, 1, b"".join(b"\0" + literal(k) + literal(v) for k, v in fields.items()))


class Server:
    """Takes one call on each connection. `handle` gets the method's name and the request, and yields responses."""

    def __init__(self, path: pathlib.Path, handle: Callable[[str, Message], Iterable[Message]]) -> None:
        self.handle = handle
        self.sockets = [socket.socket(socket.AF_UNIX)]
        path.unlink(missing_ok=True)
        self.sockets[0].bind(str(path))
        self.sockets[0].listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError), self.sockets[0] as listener:
            while True:
                self.sockets.append(listener.accept()[0])
                threading.Thread(target=self.serve, args=[self.sockets[-1]], daemon=True).start()

    def respond(self, headers: dict[str, str], message: Message) -> Iterator[bytes]:
        yield frame(SETTINGS, 0, 0) + header_frame(0, {":status": "200", "content-type": "application/grpc"})
        try:
            for answer in self.handle(headers[":path"].rpartition("/")[2], message):
                yield frame(DATA, 0, 1, framed(answer))
            yield header_frame(END_STREAM, {"grpc-status": "0"})
        except Status as status:
            yield header_frame(END_STREAM, {"grpc-status": str(status.args[0]), "grpc-message": status.args[1]})

    def serve(self, connection: socket.socket) -> None:
        with contextlib.suppress(OSError), connection:
            for data in self.respond(*read_stream(connection, PREFACE_BYTES)):
                connection.sendall(data)
            while connection.recv(4096):
                pass

    def kill(self) -> None:
        """Ends all connections, and leaves the socket's file behind."""
        for one in self.sockets:
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
