import { join } from "node:path";
import { execa } from "execa";

const CLI = join(import.meta.dirname, "../../../apps/cli");

// It needs no lab, but is too slow for a unit test.
describe("the server of network boot", () => {
  it("responds to PXE clients through the firewall, and expires automatically", async function () {
    this.timeout(900_000);
    await execa(process.execPath, ["../../tools/test/mocha.ts", "test/netboot/real.suite.ts"], { cwd: CLI });
  });
});
