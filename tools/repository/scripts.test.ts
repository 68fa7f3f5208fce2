import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { lintScripts } from "./scripts.ts";

describe("scripts", function () {
  // The first run installs ruff.
  this.timeout(600_000);

  it("pass ShellCheck and ruff", async () => {
    const exempt = await readFile(join(import.meta.dirname, "scripts-exempt.txt"), "utf8");
    const reports = await lintScripts(join(import.meta.dirname, "../.."), exempt.split("\n"));
    expect(reports, reports).to.equal("");
  });

  it("are found by name or first line without a Git repository, unless they are exempt or ignored", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "scripts-"));
    const shell = "#!/bin/sh\nls $1\n";
    const faulty = {
      "a.sh": "ls $1\n",
      b: shell,
      "c.py": "import os\n",
      d: "#!/usr/bin/env python3\nimport os\n",
    };
    const others = { old: shell, built: shell, ".gitignore": "built\n", good: '#!/bin/sh\nls "$1"\n' };
    for (const [name, text] of Object.entries({ ...faulty, ...others }))
      await writeFile(join(directory.path, name), text);
    const reports = await lintScripts(directory.path, ["old"]);
    expect([...new Set(reports.match(/^\S+?(?=:\d)/gm))]).to.have.members(Object.keys(faulty));
  });
});
