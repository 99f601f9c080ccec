#!/usr/bin/env python3
"""What an admission webhook that allows all pods costs the masters: `logship bench schedule` without one, with a
validating one, and with a mutating one, each in a new cluster.

bench/webhook_cost.py [--logship PROGRAM] [--pods N] [--port N]
"""

import argparse
import asyncio
import base64
import json
import pathlib
import re
import ssl
import subprocess
import tempfile
import threading

TOP = pathlib.Path(__file__).resolve().parent.parent
ALLOWED = b'{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":"%s","allowed":true}}'


def run(*command: object, text: str | None = None) -> str:
    return subprocess.run([str(part) for part in command], check=True, stdout=subprocess.PIPE, text=True,
                          input=text).stdout


async def allow(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Reads no more of a review than its uid, so that the masters set the pace."""
    try:
        while True:
            length = re.findall(rb"(?i)content-length: (\d+)", await reader.readuntil(b"\r\n\r\n"))[0]
            answer = ALLOWED % re.findall(rb'"uid":"([^"]+)"', await reader.readexactly(int(length)))[0]
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(answer), answer))
    except (asyncio.IncompleteReadError, OSError):
        writer.close()


def start_webhook(folder: pathlib.Path) -> dict[str, str]:
    """Returns its clientConfig."""
    certificate, key = folder / "crt", folder / "key"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj",
        "/CN=webhook", "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    loop = asyncio.new_event_loop()
    server = loop.run_until_complete(asyncio.start_server(allow, "127.0.0.1", 0, ssl=context))
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return {"url": f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}/",
            "caBundle": base64.b64encode(certificate.read_bytes()).decode()}


def measure(options: argparse.Namespace, folder: pathlib.Path, kind: str, client: dict[str, str]) -> None:
    webhook = {"name": "all.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
               "clientConfig": client,
               "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}]}
    configuration = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": f"{kind}WebhookConfiguration",
                     "metadata": {"name": "all"}, "webhooks": [webhook]}
    try:
        run(options.logship, "up", "--dir", folder, "--api-port", options.port, "--nodes", 0, "--sim-nodes", 50,
            "--sim-delay-ms", 100000, "--detach")
        if kind != "No":
            run("kubectl", "--kubeconfig", folder / "kubeconfig", "create", "--validate=false", "-f", "-",
                text=json.dumps(configuration))
        figures = run(options.logship, "bench", "schedule", "--dir", folder, "--nodes", 50, "--pods", options.pods)
        print(f"{kind} webhook:\n{figures}")
    finally:
        run(options.logship, "down", "--dir", folder)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--logship", default=TOP / "build/logship")
    parser.add_argument("--pods", type=int, default=3000)
    parser.add_argument("--port", type=int, default=26443)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        client = start_webhook(pathlib.Path(name))
        for kind in ("No", "Validating", "Mutating"):
            measure(options, pathlib.Path(name) / kind, kind, client)


if __name__ == "__main__":
    main()
