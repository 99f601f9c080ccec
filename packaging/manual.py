#!/usr/bin/env python3
"""Writes the manual page from the program's own help: manual.py VERSION OUTPUT [EMULATOR...] LOGSHIP"""

import re
import subprocess
import sys

FILES = """
.SH FILES
.TP
.I DIR/kubeconfig
the administrator's access to a cluster that \\fBlogship up\\fR made
.TP
.I DIR/pids
a line \\(lqname pid\\(rq for each of its processes
.TP
.I DIR/logs
what each process said
.TP
.I /etc/logship/master, /etc/logship/node
the options of the systemd units logship\\-master and logship\\-node
.SH SEE ALSO
.BR kubectl (1)
"""


def roff(text: str) -> str:
    """Text as roff shows it literally."""
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return re.sub(r"^([.'])", r"\\&\1", text, flags=re.M)


def help_of(program: tuple[str, ...], *verb: str) -> str:
    return subprocess.run([*program, *verb, "--help"], capture_output=True, text=True, check=True).stdout


def section(program: tuple[str, ...], *verb: str) -> str:
    """A verb's description and options."""
    usage, _, rest = help_of(program, *verb).partition("\n\n")
    about, _, options = rest.partition("\noptions:\n")
    out = [f".SS {roff(usage.removeprefix('usage: '))}", ".nf", roff(about.strip()), ".fi"]
    for line in options.splitlines():
        name, _, meaning = line.strip().partition("  ")
        if line.startswith("  -"):
            out += [".TP", f".B {roff(name)}"]
        if meaning.strip():
            out.append(roff(meaning.strip()))
    return "\n".join(out)


def verbs_of(program: tuple[str, ...], *verb: str) -> list[str]:
    return re.findall(r"^  ([a-z][a-z-]*) +\S", help_of(program, *verb), re.M)


def main(version: str, output: str, *program: str) -> None:
    verbs = verbs_of(program)
    if not verbs:
        sys.exit(f"{program[-1]} --help names no verbs")
    page = [
        f'.TH LOGSHIP 1 "" "logship {version}" "User Commands"',
        ".SH NAME\nlogship \\- Kubernetes\\-compatible cluster manager with a replicated event log",
        ".SH SYNOPSIS\n.B logship\n.I VERB\n[options]\n.SH COMMANDS",
    ]
    for verb in verbs:
        page.append(section(program, verb))
        if verb == "master":
            page += [section(program, verb, change) for change in ("list", "add", "remove", "move", "replace")]
        if verb in ("past", "backup", "settings"):
            page += [section(program, verb, question) for question in verbs_of(program, verb)]
    with open(output, "w", encoding="utf-8") as file:
        file.write("\n".join(page) + FILES)


if __name__ == "__main__":
    main(*sys.argv[1:])
