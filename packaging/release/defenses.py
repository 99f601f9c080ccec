"""Reads from a program which of the defenses of packaging/hardening.cmake it was built with."""
import pathlib
import re
import subprocess

BRANCH_MARKS = {"Advanced Micro Devices X86-64": "f30f1efa", "AArch64": "3f2303d5"}  # endbr64 and paciasp
# Only the option -fstack-clash-protection makes a compiler touch each page of a large frame with these instructions.
# The first of each pair are those of GCC, and the second those of clang.
STACK_PROBES = {"Advanced Micro Devices X86-64": ("4881ec00100000800c2400", "48c7042400000000"),
                "AArch64": ("ff0302f9", "ff0740d1ff6329ebff0300f9")}
MANY = 1000  # The C library's startup code has a few of each mark, whatever the options are.


def missing_defenses(program: pathlib.Path) -> list[str]:
    report = subprocess.run(["env", "LC_ALL=C", "readelf", "--wide", "--file-header", "--program-headers", "--dynamic",
                             "--dyn-syms", program], check=True, stdout=subprocess.PIPE, text=True).stdout
    machine = re.findall(r"^ +Machine: +(.+)$", report, re.M)[0]
    segments = re.findall(r"^ +(\w+) +(?:0x\w+ +){5}([RWE ]{3}) ", report, re.M)
    checked = set(re.findall(r"\b__(\w+)_chk@", report))
    code = program.read_bytes()
    defenses = {
        "position-independent code": re.search(r"\(FLAGS_1\).* PIE\b", report) and "TEXTREL" not in report,
        "a stack that is not executable": ("GNU_STACK", "RW ") in segments,
        "no segment that is writable and executable": all(flags[1:] != "WE" for _, flags in segments),
        "full RELRO": "GNU_RELRO" in dict(segments) and re.search(r"\(FLAGS_1\).* NOW\b", report),
        "the stack protector": "__stack_chk_fail@" in report,
        "_FORTIFY_SOURCE": {"memcpy", "snprintf"} <= checked,
        "stack clash protection": any(bytes.fromhex(probe) in code for probe in STACK_PROBES[machine]),
        "control-flow protection": code.count(bytes.fromhex(BRANCH_MARKS[machine])) > MANY,
    }
    return [name for name, is_present in defenses.items() if not is_present]
