"""A clock for processes that the test moves forward, so that it need not wait for what takes minutes or days."""
import glob

FAKETIME = next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), None)
# To fake the times of files, libfaketime takes a semaphore that a process shares with its children. If a test killed
# or paused a master during stat(), the other masters would wait for that semaphore forever.
PRELOAD = {"LD_PRELOAD": FAKETIME, "NO_FAKE_STAT": "1"}


def wall_clock_ahead(offset):
    """The variables that move only a process's wall clock, by an offset such as "+3600" (seconds) or "+250d"."""
    # Without the last variable, libfaketime ends each timed wait for a condition at once, and threads spin.
    return {**PRELOAD, "FAKETIME": offset, "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}


class FakeClock:
    """Moves both the wall clock and the monotonic clock of each command that begins with `prefix`."""

    def __init__(self, folder):
        self.file, self.ahead = folder / "fake-clock", 0
        self.variables = {**PRELOAD, "FAKETIME_TIMESTAMP_FILE": str(self.file), "FAKETIME_NO_CACHE": "1",
                          "FAKETIME_DONT_FAKE_MONOTONIC": "0"}
        self.prefix = ["env", *(f"{name}={value}" for name, value in self.variables.items())]
        self.advance(0)

    def advance(self, seconds):
        """Replaces the file in one step, because the processes read it whenever they ask for the time."""
        self.ahead += seconds
        new = self.file.with_suffix(".new")
        new.write_text(f"+{self.ahead}\n")
        new.replace(self.file)


class JumpingClock:
    """Moves only the wall clock of the processes that have `variables`, within a second of each call of `set`."""

    def __init__(self, folder):
        self.file = folder / "jumping-clock"
        self.variables = {**wall_clock_ahead(""), "FAKETIME_TIMESTAMP_FILE": str(self.file),
                          "FAKETIME_CACHE_DURATION": "1"}
        del self.variables["FAKETIME"]
        self.prefix = ["env", *(f"{name}={value}" for name, value in self.variables.items())]
        self.set("+0")

    def set(self, offset):
        new = self.file.with_suffix(".new")
        new.write_text(f"{offset}\n")
        new.replace(self.file)
