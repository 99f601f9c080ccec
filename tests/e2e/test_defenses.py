"""The program has the compiler's and the linker's defenses."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

from cluster import HERE, LOGSHIP

sys.path.append(str(HERE.parent.parent / "packaging/release"))
from defenses import missing_defenses  # noqa: E402

SOURCE = "#include <stdio.h>\nint main(void) { char line[9000]; return !fgets(line, 9, stdin); }"
WITHOUT = ("-fno-pie", "-no-pie", "-fno-stack-protector", "-fno-stack-clash-protection", "-U_FORTIFY_SOURCE",
           "-Wl,-z,lazy,-z,norelro,-z,execstack")


class Defenses(unittest.TestCase):
    def test_the_program_has_all(self):
        self.assertEqual(missing_defenses(pathlib.Path(LOGSHIP)), [])

    def test_a_program_without_them_is_recognized(self):
        with tempfile.TemporaryDirectory() as folder:
            program = pathlib.Path(folder) / "plain"
            subprocess.run(["cc", "-O2", *WITHOUT, "-o", program, "-x", "c", "-"], text=True, check=True,
                           input=SOURCE)
            self.assertEqual(missing_defenses(program), [
                "position-independent code", "a stack that is not executable",
                "no segment that is writable and executable", "full RELRO", "the stack protector", "_FORTIFY_SOURCE",
                "stack clash protection", "control-flow protection"])
