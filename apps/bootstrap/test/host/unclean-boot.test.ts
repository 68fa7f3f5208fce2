import { existsSync, mkdirSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runProgram } from "@cluster-os/host";
import { expect } from "chai";
import { uncleanBootProblems } from "../../src/host/unclean-boot.ts";

const PROGRAM = join(import.meta.dirname, "../../../../infra/systemd/libexec/boot-record");

describe("an unclean boot", () => {
  it("is one whose predecessor did not stop", async function () {
    this.timeout(60_000);
    using root = mkdtempDisposableSync(join(tmpdir(), "boot-record-"));
    mkdirSync(join(root.path, "run"));
    const marks: boolean[] = [];
    for (const verb of ["start", "stop", "start", "start"]) {
      await runProgram(PROGRAM, [verb, root.path]);
      marks.push(existsSync(join(root.path, "run/cluster-os-unclean-boot")));
    }
    expect(marks).to.deep.equal([false, false, false, true]);
  });

  it("is reported for a day, with the watchdog as its cause only if that is known", () => {
    const messages = (uptimeSeconds: number, watchdogStatus: number): string =>
      uncleanBootProblems({ uptimeSeconds, watchdogStatus })
        .map(({ message }) => message)
        .join();
    expect(messages(60, 0x20)).to.include("its watchdog reset it");
    for (const status of [0, 1, NaN])
      expect(messages(60, status)).to.include("lost power, crashed or was reset");
    expect(messages(86_400, 0x20)).to.equal("");
  });
});
