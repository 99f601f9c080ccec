"""A small S3 server on loopback, with one bucket in memory. It checks signatures and lists three names per page.
system/s3 repeats the test that uses it with real servers."""
import hashlib
import hmac
import http.server
import re
import threading
import urllib.parse
from xml.sax.saxutils import escape

ACCESS_KEY, SECRET_KEY, BUCKET = "logship-test", "secret/of+the=test", "backups"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *args):
        pass

    def reply(self, status, body=b""):
        self.has_replied = True
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        if self.server.expiration:
            self.send_header("X-Amz-Expiration", self.server.expiration)
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status, code):
        self.reply(status, f"<Error><Code>{code}</Code><Message>It&apos;s refused.</Message></Error>".encode())

    def is_signed(self, url, body):
        scope, names, signature = re.fullmatch(
            rf"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/(\S+), SignedHeaders=(\S+), Signature=(\w+)",
            self.headers["Authorization"]).groups()
        query = urllib.parse.urlencode(sorted(urllib.parse.parse_qsl(url.query, keep_blank_values=True)),
                                       quote_via=urllib.parse.quote)
        headers = "".join(f"{name}:{self.headers[name]}\n" for name in names.split(";"))
        request = "\n".join([self.command, urllib.parse.quote(urllib.parse.unquote(url.path)), query, headers, names,
                             hashlib.sha256(body).hexdigest()])
        text = "\n".join(["AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope,
                          hashlib.sha256(request.encode()).hexdigest()])
        key = f"AWS4{SECRET_KEY}".encode()
        for part in *scope.split("/"), text:
            key = hmac.digest(key, part.encode(), "sha256")
        return key.hex() == signature

    def list_page(self, query):
        prefix, after, size = query["prefix"], query.get("continuation-token", ""), self.server.page_size
        names = sorted({prefix + re.match("[^/]*/?", key[len(prefix):])[0] for key in list(self.server.objects)
                        if key.startswith(prefix)})
        if self.server.lists_empty_folders:
            names = sorted({*names, *(prefix + folder[0] for key in list(self.server.deleted) if key.startswith(prefix)
                                      and (folder := re.match("[^/]*/", key[len(prefix):])))})
        names = [name for name in names if name > after]
        page = [f"<CommonPrefixes><Prefix>{escape(name)}</Prefix></CommonPrefixes>" if name.endswith("/") else
                f"<Contents><Key>{escape(name)}</Key></Contents>" for name in names[:size]]
        more = f"<IsTruncated>{str(len(names) > size).lower()}</IsTruncated>"
        if len(names) > size:
            more += f"<NextContinuationToken>{escape(names[size - 1])}</NextContinuationToken>"
        self.reply(200, f"<ListBucketResult><Prefix>{escape(prefix)}</Prefix>{more}{''.join(page)}"
                        "</ListBucketResult>".encode())

    def serve(self):
        url, objects = urllib.parse.urlsplit(self.path), self.server.objects
        _, bucket, key = (urllib.parse.unquote(url.path).split("/", 2) + [""])[:3]
        if self.command == "PUT" and self.server.stops_at and self.server.stops_at in key:
            self.server.is_stopped = True
        if self.server.is_stopped:
            self.close_connection = True
            return
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.has_replied = False
        self.server.intercept(self, key)
        if self.has_replied or self.close_connection:
            return
        if not self.is_signed(url, body):
            self.refuse(403, "SignatureDoesNotMatch")
        elif bucket != BUCKET:
            self.refuse(404, "NoSuchBucket")
        elif self.command == "PUT":
            objects[key] = body
            self.reply(200)
        elif self.command == "DELETE":
            self.server.deleted.append(key)
            objects.pop(key, None)
            self.reply(204)
        elif not key:
            self.list_page(dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True)))
        elif key in objects and key in self.server.archived:
            self.refuse(403, "InvalidObjectState")
        elif key in objects:
            self.reply(200, objects[key])
        else:
            self.refuse(*self.server.missing)

    do_GET = do_PUT = do_DELETE = serve


class S3Server(http.server.ThreadingHTTPServer):
    """The keys in `archived` are listed but not served, and `missing` is the response for an absent key.
    `intercept(request, key)` sees each request first, and may answer it."""
    request_queue_size = 128
    expiration = None
    page_size = 3
    lists_empty_folders = False  # MinIO does so in a versioned bucket.

    def __init__(self, test, folder, host="127.0.0.1"):
        super().__init__((host, 0), Handler)
        self.objects, self.deleted, self.stops_at, self.is_stopped = {}, [], None, False
        self.archived, self.missing, self.intercept = set(), (404, "NoSuchKey"), lambda request, key: None
        self.options = ["--s3-endpoint", f"http://{host}:{self.server_port}"]
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def handle_error(self, request, client_address):
        """Masters are killed while they are connected."""

    def stop_during_upload(self):
        """Makes the server drop all connections, starting with the next upload of a full backup."""
        self.stops_at = "/full/"

    def start_again(self):
        self.stops_at, self.is_stopped = None, False
