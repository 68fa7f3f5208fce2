import { join } from "node:path";
import { execa } from "execa";
import { scenario } from "../../support/scenario.ts";

const PROJECT = join(import.meta.dirname, "../../../libs/netboot");

scenario({ nodes: 0, minutes: 5, diskGib: 1 });

// It needs no lab, but is too slow for a unit test.
describe("the server of network boot", () => {
  it("responds to PXE clients through the firewall, and expires automatically", async function () {
    this.timeout(900_000);
    await execa(process.execPath, ["../../tools/test/mocha.ts", "test/real.suite.ts"], { cwd: PROJECT });
  });
});
