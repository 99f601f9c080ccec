"""The recording of the samples. To keep it small, each object is written as its changes to the last of its kind."""
from collections.abc import Iterator, Mapping

import compare
import data
import kind_steps
from compare import ABSENT
from data import Error, Json
from kind_rules import OBJECTS, PHASES

PATH = kind_steps.SAMPLES.with_name("recording.yaml")
COMMAND = "tests/differential/run record-kinds"


def changes(before: Json, after: Json) -> Json:
    """Returns a merge patch in which ABSENT removes a key, and a map of indexes changes the items of a list."""
    if isinstance(before, list) and isinstance(after, list) and before:
        before, after = ({str(index): item for index, item in enumerate(items)} for items in (before, after))
    if not isinstance(before, dict) or not isinstance(after, dict):
        return after
    return {key: changes(before.get(key), after.get(key, ABSENT)) for key in sorted(before.keys() | after.keys())
            if any(compare.values(before.get(key, ABSENT), after.get(key, ABSENT)))}


def changed(before: Json, patch: Json) -> Json:
    if not isinstance(patch, dict) or not isinstance(before, (dict, list)):
        return patch
    if isinstance(before, list):
        return list(changed({str(index): item for index, item in enumerate(before)},
                            dict(sorted(patch.items(), key=lambda pair: int(pair[0])))).values())
    result = {**before, **{key: changed(before.get(key), value) for key, value in patch.items()}}
    return {key: value for key, value in result.items() if value != ABSENT}


def parts_of(answer: Json) -> Iterator[tuple[str, str, Json]]:
    """Yields the place, kind and value of each part of an answer, in the order in which they came about."""
    for phase in filter(answer.get, PHASES):
        yield phase, "request", {**answer[phase], **dict.fromkeys(OBJECTS)}
    for key in OBJECTS:
        for phase in filter(answer.get, PHASES):
            if answer[phase][key]:
                yield f"{phase}.{key}", answer[phase][key]["kind"], answer[phase][key]
    if "body" in answer:
        yield "body", answer["body"]["kind"], answer["body"]


def encode(answers: Mapping[str, Json]) -> str:
    """Writes a line for each step. It has the code, the warnings, and the kind and changes of each part."""
    last: dict[str, Json] = {}
    lines = []
    for step, answer in answers.items():
        parts = {}
        for place, kind, value in parts_of(answer):
            parts[place], last[kind] = [kind, changes(last.get(kind), value)], value
        lines.append(f"  '{step}': {data.dump_line([answer['code'], answer['warnings'], parts])}")
    return "".join(lines)


def decode(steps: Mapping[str, Json]) -> dict[str, Json]:
    last: dict[str, Json] = {}
    answers = {}
    for step, (code, warnings, parts) in steps.items():
        answers[step] = answer = {"code": code, "warnings": warnings}
        for place, (kind, patch) in parts.items():
            last[kind] = changed(last.get(kind), patch)
            outer, _, inner = place.partition(".")
            answer[outer] = {**answer[outer], inner: last[kind]} if inner else last[kind]
    return answers


def save(samples: Json, version: str, answers: Mapping[str, Json]) -> None:
    head = data.dump({"kubernetes": version, "samplesDigest": kind_steps.digest(samples)})
    text = f"# Written by `{COMMAND}`. Do not edit.\n{head}steps:\n{encode(answers)}"
    if lost := compare.answers(kind_steps.NAME, answers, decode(data.parse(text, PATH.name)["steps"])):
        raise Error("\n".join(["the recording cannot express these answers:", *compare.report(lost)]))
    PATH.write_text(text, encoding="utf-8")


def load(samples: Json) -> dict[str, Json]:
    recording = data.read(PATH)
    if recording["samplesDigest"] != kind_steps.digest(samples):
        raise Error(f"{PATH.name} no longer matches {kind_steps.SAMPLES.name}; run `{COMMAND}`")
    return decode(recording["steps"])
