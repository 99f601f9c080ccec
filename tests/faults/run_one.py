"""One run of one fault; `run` starts it inside the sandbox. Writes its figures to a file, as one JSON object."""
import json
import pathlib
import sys
import time
import traceback

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parent / "e2e")]

import faults_watch  # noqa: E402,F401  (each import registers its faults; the slowest come first)
import faults_mixed  # noqa: E402,F401
import faults_network  # noqa: E402,F401
import faults_process  # noqa: E402,F401
import faults_operator  # noqa: E402,F401
import faults_erase  # noqa: E402,F401
import faults_disk  # noqa: E402,F401
from fault_run import FaultRun  # noqa: E402
from registry import FAULTS  # noqa: E402


def run_one(name, seed, dir, sandboxed, export):
    function, _, needs = FAULTS[name]
    began = time.monotonic()
    run, result = None, {"fault": name, "seed": seed}
    try:
        run = FaultRun(seed, dir, sandboxed and not needs.get("loopback"), sandboxed,
                       needs.get("options", ()), needs.get("disks"), **needs.get("load", {}))
        result.update(run.execute(function))
        violations = ("lost", "linearizability", "watch", "broken")
        result["passed"] = not any(result[v] for v in violations)
    except Exception as e:  # any error fails this run only; the runs of other faults go on
        result.update(passed=False, trouble=f"{type(e).__name__}: {e}",
                      trace=traceback.format_exc(), notes=run.notes if run else [])
    finally:
        if run:
            run.close()
        if run and export:
            run.export(f"{export}/{name}.{seed}")
    return {**result, "seconds": round(time.monotonic() - began, 1)}


if __name__ == "__main__":
    name, seed, dir, network, out, export = sys.argv[1:]
    figures = run_one(name, int(seed), pathlib.Path(dir), network == "namespaces", export)
    pathlib.Path(out).write_text(json.dumps(figures) + "\n")
