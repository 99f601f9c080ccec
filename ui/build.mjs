// Bundles the page and writes its files as C, for src/api/page: node build.mjs OUT.c
// With --test: bundles the unit tests of src, and runs them.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { buildSync } from "esbuild";

const here = import.meta.dirname;
const common = {
  absWorkingDir: here,
  bundle: true,
  write: false,
  legalComments: "none",
  logLevel: "warning",
  jsx: "automatic",
  jsxImportSource: "preact",
  target: "es2022",
};
const types = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".txt": "text/plain; charset=utf-8",
  ".svg": "image/svg+xml",
};

/** Returns the directories of the npm packages whose files esbuild has read for the bundle. */
function packagesOf(metafile) {
  const directories = Object.keys(metafile.inputs).map((path) => path.match(/^.*node_modules\/(@[^/]+\/)?[^/]+/)?.[0]);
  return [...new Set(directories.filter(Boolean))].sort();
}

/** The packages that become part of the program ask that their licences go with them. */
function licences(packages) {
  const read = (path) => `${path.split("node_modules/").pop()}\n\n${readFileSync(join(here, path, "LICENSE"))}`;
  return Buffer.from(packages.map(read).join("\n\n"));
}

function bundle() {
  const { outputFiles, metafile } = buildSync({
    ...common,
    entryPoints: ["src/page.tsx", "src/page.css", "src/shell.ts", "src/shell.css"],
    outdir: "out",
    minify: true,
    metafile: true,
    preserveSymlinks: true,
    format: "esm",
  });
  const built = outputFiles.map((f) => [f.path.split("/").pop(), Buffer.from(f.contents)]);
  const plain = ["index.html", "shell.html", "icon.svg"].map((name) => [name, readFileSync(join(here, "src", name))]);
  const packages = packagesOf(metafile);
  return { files: [...plain, ...built, ["licences.txt", licences(packages)]], packages };
}

function toC(files) {
  const rows = [];
  const arrays = files.map(([name, bytes], i) => {
    const etag = createHash("sha256").update(bytes).digest("hex").slice(0, 32);
    const forms = Object.entries({ [`file${i}`]: bytes, [`packed${i}`]: gzipSync(bytes, { level: 9 }) });
    const places = forms.map(([array, data]) => `(const char *)${array}, ${data.length}`).join(", ");
    rows.push(`    {"${name}", "${types[extname(name)]}", "W/\\"${etag}\\"", ${places}},`);
    return forms.map(([array, data]) => `static const unsigned char ${array}[] = {${data.join(",")}};\n`).join("");
  });
  return `#include "api/page/page_files.h"\n\n${arrays.join("")}const struct page_file page_files[] = {\n${rows.join("\n")}\n    {0},\n};\n`;
}

function test() {
  const dir = mkdtempSync(join(tmpdir(), "logship-ui-"));
  const tests = readdirSync(join(here, "src"), { recursive: true }).filter((f) => f.endsWith(".test.ts"));
  try {
    buildSync({
      ...common,
      write: true,
      stdin: { contents: tests.map((f) => `import "./src/${f}";`).join("\n"), resolveDir: here },
      outfile: join(dir, "tests.mjs"),
      platform: "node",
      format: "esm",
      sourcemap: "inline",
    });
    return spawnSync(process.execPath, ["--enable-source-maps", join(dir, "tests.mjs")], { stdio: "inherit" }).status;
  } finally {
    rmSync(dir, { recursive: true });
  }
}

if (process.argv[2] === "--test") process.exit(test());
const { files, packages } = bundle();
// packaging/release reads the first line, for the notices and the bill of materials.
writeFileSync(process.argv[2], `/* npm packages: ${packages.join(" ")} */\n${toC(files)}`);
