"""The preset `editor` tells clangd how to compile every source file, before anything is built."""
import json
import pathlib
import subprocess
import unittest

import yaml

TOP = pathlib.Path(__file__).resolve().parents[2]


class Editor(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = yaml.safe_load((TOP / ".clangd").read_text())["CompileFlags"]["CompilationDatabase"]
        cls.entries = json.loads((TOP / folder / "compile_commands.json").read_text())
        cls.files = [str(pathlib.Path(entry["file"]).resolve().relative_to(TOP)) for entry in cls.entries]

    def test_every_source_file_is_named(self):
        sources = subprocess.check_output(["git", "ls-files", "*.c", "*.cpp"], cwd=TOP, text=True).split()
        self.assertEqual(set(sources) - set(self.files), set())

    def test_no_source_of_the_product_is_named_twice(self):
        """clang-tidy would analyze it twice."""
        sources = [file for file in self.files if file.startswith("src/")]
        self.assertEqual(len(sources), len(set(sources)))

    def test_files_that_include_generated_headers_compile(self):
        for file in "src/api/auth/oidc/provider_client.c", "src/node/cri/cri.c", "src/node/csi/csi.c":
            entry = self.entries[self.files.index(file)]
            options = entry["command"].partition(" -o ")[0]
            subprocess.run(f"{options} -fsyntax-only {entry['file']}", shell=True, cwd=entry["directory"], check=True)
