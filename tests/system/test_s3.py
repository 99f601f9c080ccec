"""Tests scheduled backups with real S3 servers on loopback: MinIO and SeaweedFS."""
import base64
import json
import os
import signal
import socket
import subprocess
import threading
import time

import test_scheduled_backups as scheduled
from advice import advised, until_well
from cluster import Cluster, config_map, eventually
from s3_server import ACCESS_KEY, BUCKET, SECRET_KEY
from writers import Writers


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as free:
        return free.getsockname()[1]


class RealServer:
    """An S3 server behind a relay, which kills the server when half of an upload has passed."""
    scheme, bucket_options = "http", ()

    def __init__(self, test, folder):
        self.folder, self.port, self.is_armed = folder / "s3", free_port(), False
        self.folder.mkdir(exist_ok=True)
        self.relay = test.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.options = ["--s3-endpoint", f"{self.scheme}://localhost:{self.relay.getsockname()[1]}"]
        threading.Thread(target=self.accept, daemon=True).start()
        test.addCleanup(self.kill)
        self.start()
        eventually(lambda: self.curl("-X", "PUT", *self.bucket_options), every=0.5)

    def curl(self, *options):
        done = subprocess.run(["curl", "-sSfk", "--aws-sigv4", "aws:amz:us-east-1:s3",
                               "-u", f"{ACCESS_KEY}:{SECRET_KEY}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                               *options, f"{self.scheme}://127.0.0.1:{self.port}/{BUCKET}"],
                              capture_output=True, text=True, timeout=60)
        assert done.returncode == 0, done.stderr
        return True

    def launch(self, *words, **variables):
        self.process = subprocess.Popen(map(str, words), env={**os.environ, "HOME": str(self.folder), **variables},
                                        cwd=self.folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def accept(self):
        while True:
            try:
                client = self.relay.accept()[0]
            except OSError:
                return
            try:
                server = socket.create_connection(("127.0.0.1", self.port))
            except OSError:
                client.close()
                continue
            for ends in (client, server), (server, client):
                threading.Thread(target=self.forward, args=ends, daemon=True).start()

    def forward(self, source, target):
        try:
            while data := source.recv(1 << 16):
                if self.is_armed and data.startswith(b"PUT") and b"/full/" in data[:500]:
                    self.is_armed = False
                    target.sendall(data[:len(data) // 2])
                    self.kill()
                    break
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass
        source.close()

    def stop_during_upload(self):
        self.is_armed = True

    def start_again(self):
        self.start()
        eventually(lambda: self.curl("-I"), every=0.5)


class MinIO(RealServer):
    def start(self):
        self.launch("minio", "server", "--address", f"127.0.0.1:{self.port}", "--certs-dir", self.folder / "certs",
                    self.folder / "data", MINIO_ROOT_USER=ACCESS_KEY, MINIO_ROOT_PASSWORD=SECRET_KEY,
                    MINIO_UPDATE="off", MINIO_BROWSER="off", MINIO_CALLHOME_ENABLE="off")


class LockedMinIO(MinIO):
    """MinIO with TLS from a private CA, and a bucket with object lock."""
    scheme, bucket_options = "https", ("-H", "x-amz-bucket-object-lock-enabled: true")

    def __init__(self, test, folder):
        certs = folder / "s3/certs"
        certs.mkdir(parents=True)
        subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=s3 -addext "
                       "subjectAltName=DNS:localhost -keyout private.key -out public.crt".split(), cwd=certs,
                       check=True, capture_output=True)
        super().__init__(test, folder)
        self.options += ["--s3-ca", certs / "public.crt"]


class SeaweedFS(RealServer):
    def start(self):
        identity = {"name": "test", "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}],
                    "actions": ["Admin", "Read", "List", "Write"]}
        (self.folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        self.ports = getattr(self, "ports", None) or [f"-{name}={free_port()}" for name in (
            "master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc",
            "s3.port.grpc")]
        self.launch("weed", "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-dir=.", "-master.telemetry=false",
                    "-master.volumeSizeLimitMB=64", "-s3", "-s3.config=s3.json", f"-s3.port={self.port}",
                    "-s3.port.iceberg=0", *self.ports)


class RestoreFromMinIO(scheduled.Bucket):
    server_class = MinIO


class RestoreFromSeaweedFS(scheduled.Bucket):
    server_class = SeaweedFS


class Load(scheduled.Story):
    def start_proxy(self):
        port, settings = free_port(), self.folder / "tinyproxy.conf"
        settings.write_text(f"Port {port}\nListen 127.0.0.1\nTimeout 600\nBasicAuth ann secret\n")
        proxy = subprocess.Popen(["tinyproxy", "-d", "-c", settings], stdout=subprocess.DEVNULL)
        self.addCleanup(lambda: (proxy.kill(), proxy.wait()))
        eventually(lambda: socket.create_connection(("127.0.0.1", port)).close() is None)
        return f"127.0.0.1:{port}"

    def test_a_hanging_server_delays_no_write(self):
        s3 = LockedMinIO(self, self.folder)
        c = Cluster("--nodes", "0")
        self.addCleanup(c.close)
        os.environ.update(AWS_ACCESS_KEY_ID=ACCESS_KEY, AWS_SECRET_ACCESS_KEY=SECRET_KEY)
        location = "s3://backups", "--passphrase-file", self.passphrase, *s3.options
        schedule = "backup", "schedule", "--to"
        self.assert_refused(scheduled.logship(c, *schedule, *location[:-2], check=False), "certificate")
        proxy = self.start_proxy()
        self.assert_refused(scheduled.logship(c, *schedule, *location, "--s3-proxy", proxy, check=False), "status 407")
        location += "--s3-proxy", f"http://ann:secret@{proxy}"
        for n in range(60):
            c.create(config_map(f"large-{n}", value=base64.b64encode(os.urandom(600_000)).decode()))
        scheduled.logship(c, "backup", "schedule", "--to", *location, "--log-interval", "100ms", "--keep", "1")

        def measure(state):
            began = time.monotonic()
            writers.wait_for_writes(1500)
            print(f"{state}: {1500 / (time.monotonic() - began):.0f} writes/s, longest gap "
                  f"{writers.longest_gap(began) * 1000:.0f} ms")
            self.assertLess(writers.longest_gap(began), 10)  # A write that waited for S3 would take its timeout, 20 s.
        writers = Writers(c)
        self.addCleanup(writers.stop)
        measure("S3 works")
        s3.process.send_signal(signal.SIGSTOP)
        measure("S3 hangs")
        advised(c, "REPAIR_BACKUPS", "no answer from")
        s3.process.send_signal(signal.SIGCONT)
        until_well(c)
        scheduled.logship(c, "backup", "now")
        writers.stop()
        last = max(revision for revision, _ in writers.acknowledged.values())
        scheduled.wait_until_copied(c, last)
        eventually(lambda: len(json.loads(scheduled.logship(c, "backup", "list", "-o", "json").stdout)["backups"]) == 1)

        c.kill(["m1", "m2", "m3"])
        print(c.logship("restore", "--from", *location, "--dir", c.dir).stdout)
        c.up()
        writers.check(self, 1)
