import { once } from "node:events";
import { expect } from "chai";
import { execa } from "execa";

const SCRIPT = `
  import "node:process";
  import { readFileStart } from "${new URL("../src/drivers/files.ts", import.meta.url).href}";
  setImmediate(() => console.error("reading"));
  process.stdout.write(await readFileStart("-", 5));`;

describe("standard input as a file", function () {
  this.timeout(120_000);

  for (const input of ["abc", "abcdefgh"])
    it(`waits for a slow pipe, and reads at most 5 of ${input.length} bytes`, async () => {
      const flags = ["--conditions=@cluster-os/source", "--input-type=module"];
      const child = execa(process.execPath, [...flags, "--eval", SCRIPT], { reject: false });
      await once(child.stderr, "data");
      child.stdin.end(input);
      const { stdout, stderr } = await child;
      expect(stdout, stderr).to.equal(input.slice(0, 5));
    });
});
