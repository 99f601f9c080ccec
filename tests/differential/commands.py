"""Compares a cluster with the recorded answers of real Kubernetes. See tests/differential/README.md."""
import argparse
import collections
import contextlib
import pathlib
import signal
import sys
from collections.abc import Sequence

import accepted
import compare
import control_plane
import kind_player
import kind_recording
import kind_steps
import player
import recordings
import scenarios
import sequences
from api_client import Client, read_kubeconfig
from data import Error
from scenarios import Scenario
from sequence_player import SequencePlayer, read_manifests


def chosen(options: argparse.Namespace) -> list[Scenario]:
    names = dict.fromkeys(options.names or scenarios.names(options.dir))
    if not names:
        raise Error(f"there are no scenarios in {options.dir / 'scenarios'}")
    return [scenarios.load(name, options.dir) for name in names]


def show(lines: Sequence[str]) -> None:
    for line in lines:
        print(line, flush=True)


def run_compare(options: argparse.Namespace) -> bool:
    server = read_kubeconfig(options.kubeconfig, options.context)
    known = accepted.Accepted() if options.all_differences else accepted.load()
    todo = [(scenario, recordings.load(scenario, options.dir)) for scenario in chosen(options)]
    differences, finished, failed = [], [], 0
    for scenario, recorded in todo:
        outcome = player.play(server, scenario, options.timeout)
        found = compare.answers(scenario.name, recorded, outcome.answers)
        lines = compare.report(known.unexplained(found)) + outcome.problems
        show([f"{'FAILED' if lines else 'ok':6} {scenario.name}", *lines])
        differences += found
        failed += bool(lines)
        if not outcome.problems:
            finished.append(scenario)
    for scenario in finished:
        player.wait_for_cleanup(server, scenario, options.timeout)
    not_played = {*scenarios.names(), kind_steps.NAME} - {scenario.name for scenario in finished}
    stale = known.stale(differences, not_played) if options.dir == scenarios.HERE else []
    show([*stale, f"{len(todo) - failed} passed, {failed + len(stale)} failed"])
    return not failed and not stale


def run_record(options: argparse.Namespace) -> bool:
    """Plays each scenario twice, and writes only recordings that were the same both times."""
    todo, failed = chosen(options), 0
    with control_plane.running() as plane:
        earlier = [player.play(plane.server, scenario, options.timeout) for scenario in todo]
        for scenario, first in zip(todo, earlier):
            lines = first.problems + first.surprises
            if not lines:
                second = player.play(plane.server, scenario, options.timeout)
                lines = compare.report(compare.answers(scenario.name, first.answers, second.answers))
                if lines:
                    lines.append("Two runs differ. Wait for the late state with `until`, or `omit` what is random.")
                lines += second.problems
            plane.check_running()
            if not lines:
                recordings.save(scenario, plane.version, first.answers, options.dir)
            show([f"{'FAILED' if lines else 'ok':6} {scenario.name}", *lines])
            failed += bool(lines)
        show([f"recorded {len(todo) - failed} of {len(todo)} scenarios with Kubernetes {plane.version}"])
    for path in [] if options.names else recordings.without_scenario(options.dir):
        path.unlink()
        show([f"removed {path}, which has no scenario"])
    return not failed


def run_record_kinds(options: argparse.Namespace) -> bool:
    """Plays the samples twice, each time in a new cluster. Kubernetes itself does not keep all of kind_rules."""
    samples, outcomes = kind_steps.load(), []
    for _ in range(2):
        with control_plane.running(controllers=False) as plane:
            outcomes.append(kind_player.play(plane.server, samples))
    first, second = outcomes
    lines = first.problems + second.problems or compare.report(
        compare.answers(kind_steps.NAME, first.answers, second.answers))
    if not lines:
        kind_recording.save(samples, plane.version, first.answers)
    show(lines or [f"recorded {len(first.answers)} steps with Kubernetes {plane.version}"])
    return not lines


def run_sequences(options: argparse.Namespace) -> bool:
    manifests, failed = read_manifests(options.manifests), 0
    codes: list[int] = []
    with contextlib.ExitStack() as stack:
        reference = options.reference or stack.enter_context(control_plane.running(controllers=False)).kubeconfig
        clients = [stack.enter_context(contextlib.closing(Client(read_kubeconfig(path))))
                   for path in (reference, options.kubeconfig)]
        sequence_player = SequencePlayer(clients, player.WAIT_SECONDS)
        manifests = sequence_player.prepare(manifests)
        if not manifests:
            raise Error("the files have no manifest that can be played")
        for seed in range(options.seed, options.seed + options.count):
            found = sequence_player.play(seed, sequences.generate(manifests, seed), codes)
            show(compare.report(found))
            failed += bool(found)
    answers = ", ".join(f"{count} times {code}" for code, count in sorted(collections.Counter(codes).items()))
    show([f"{len(manifests)} manifests; Kubernetes answered {answers}",
          f"{options.count - failed} passed ({sequence_player.cut_short} of them cut short), {failed} failed"])
    return not failed


def run_serve(options: argparse.Namespace) -> bool:
    with control_plane.running() as plane:
        show([f"Kubernetes {plane.version} runs until Ctrl-C. Its kubeconfig is {plane.kubeconfig}"])
        signal.pause()
    return True


def run_docs(options: argparse.Namespace) -> bool:
    accepted.PAGE.write_text(accepted.load().page(accepted.PAGE.read_text(encoding="utf-8")), encoding="utf-8")
    return True


def parse_arguments(arguments: Sequence[str]) -> argparse.Namespace:
    playing = argparse.ArgumentParser(add_help=False)
    playing.add_argument("names", nargs="*", metavar="SCENARIO", help="default: all")
    playing.add_argument("--dir", type=lambda text: pathlib.Path(text).resolve(), default=scenarios.HERE,
                         help="the folder that has scenarios/ and recordings/ (default: tests/differential)")
    playing.add_argument("--timeout", type=float, default=player.WAIT_SECONDS, metavar="SECONDS",
                         help="how long a step waits for its condition (default: %(default)g)")
    parser = argparse.ArgumentParser(prog="tests/differential/run", description=__doc__)
    commands = parser.add_subparsers(required=True, dest="command")
    comparing = commands.add_parser("compare", parents=[playing], help="compare a cluster with the recordings")
    comparing.add_argument("--kubeconfig", type=pathlib.Path, required=True, help="of an administrator")
    comparing.add_argument("--context", help="default: the current context")
    comparing.add_argument("--all-differences", action="store_true", help="ignore the list of accepted differences")
    comparing.set_defaults(run=run_compare)
    commands.add_parser("record", parents=[playing], help="start Kubernetes from PATH and record its answers"
                        ).set_defaults(run=run_record)
    commands.add_parser("record-kinds", help="record what the webhooks of Kubernetes get for every kind"
                        ).set_defaults(run=run_record_kinds)
    generating = commands.add_parser("sequences", help="send random writes to a cluster and to Kubernetes, and compare")
    generating.add_argument("manifests", nargs="+", type=pathlib.Path, metavar="FILE", help="such as rendered charts")
    generating.add_argument("--kubeconfig", type=pathlib.Path, required=True, help="of a cluster without controllers")
    generating.add_argument("--reference", type=pathlib.Path, metavar="KUBECONFIG",
                            help="of a Kubernetes API server without controllers (default: start one from PATH)")
    generating.add_argument("--seed", type=int, default=1, help="of the first sequence (default: %(default)s)")
    generating.add_argument("--count", type=int, default=1000, help="of sequences (default: %(default)s)")
    generating.set_defaults(run=run_sequences)
    commands.add_parser("serve", help="run that Kubernetes until Ctrl-C, to try requests").set_defaults(run=run_serve)
    commands.add_parser("docs", help="regenerate docs/reference/differences.md").set_defaults(run=run_docs)
    return parser.parse_args(arguments)


def main(arguments: Sequence[str]) -> int:
    options = parse_arguments(arguments)
    try:
        return 0 if options.run(options) else 1
    except Error as error:
        print(f"error: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # SIGTERM cleans up and stops Kubernetes, like Ctrl-C.
    sys.exit(main(sys.argv[1:]))
