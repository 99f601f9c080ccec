"""Asks a copy of a kept recording about its cluster's incidents."""
import json
import pathlib
import re
import shutil
import ssl
import tempfile
from datetime import datetime, timezone
from typing import Iterator

import noise
import stage
from api import Json, User
from recording import as_recorded
from worker import ask, ways_to_ask

from .authors import Authors
from .clusters import WITHOUT_AUDIT, service

PERSON = re.compile(rf"\bby ((?:{'|'.join(stage.PEOPLE + noise.PEOPLE)})-\d+)")


def judge(question: Json, answers: Json, authors: Authors, anonymous: bool) -> Json:
    """Returns a result that can be scored by names. An `anonymous` answer gets the true author of each cause added."""
    truth, wrong = question["truth"], set()
    for way in ways_to_ask(question):
        for line, author in authors.of_causes(answers[way]).items():
            if author not in (named := PERSON.findall(line)):
                wrong.update(named)
            if anonymous and author:
                answers[way] = answers[way].replace(f"{line}\n", f"{line} [in truth by {author}]\n")
        strangers = {who for who in PERSON.findall(answers[way]) if not who.endswith(f"-{question['tenant']}")}
        truth["innocents"] += sorted(strangers - set(truth["innocents"]))
    return {**question, "answers": answers, "misattributed": sorted(wrong)}


def ask_recording(logship: str, kept: pathlib.Path, cluster: str, recording: str,
                  names: list[str]) -> Iterator[tuple[str, Json]]:
    """Yields the name and result of each of these incidents, which were staged in the cluster."""
    with tempfile.TemporaryDirectory(prefix="recording-") as scratch:
        source, directory = kept / "clusters" / cluster, pathlib.Path(scratch) / recording
        shutil.copytree(source / recording, directory)
        with service([logship, "record", "--offline", f"--dir={directory}"], directory.with_suffix(".log"),
                     "Recording"):
            port = int(re.findall(r"https://127\.0\.0\.1:(\d+)", (directory / "kubeconfig").read_text())[0])
            tls = ssl.create_default_context(cafile=directory / "pki/ca.crt")
            tls.load_cert_chain(directory / "pki/admin.crt", directory / "pki/admin.key")
            authors = Authors(User("admin", port, tls), sorted((source / "writes").iterdir()))
            for name in names:
                question, logs = (json.loads((kept / name / file).read_text())
                                  for file in ("question.json", "logs.json"))
                moment = f"{datetime.fromtimestamp(question['time'], timezone.utc):%Y-%m-%dT%H:%M:%S.%f}"[:-3] + "Z"
                with as_recorded(directory, port, moment, logs) as kubeconfig:
                    answers = ask(logship, kubeconfig, question)
                yield name, judge(question, answers, authors, recording == WITHOUT_AUDIT)
