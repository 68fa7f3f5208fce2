import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

const PROGRAM = join(import.meta.dirname, "./graceful-shutdown.ts");

describe("a daemon that is stopped while its child process runs", () => {
  for (const signal of ["SIGTERM", "SIGINT"] as const)
    it(`finishes its cleanup first (${signal})`, async () => {
      const daemon = execa("node", ["--conditions=@cluster-os/source", PROGRAM]);
      for await (const line of daemon.iterable()) if (line === "runs") daemon.kill(signal);
      expect((await daemon).stdout).to.equal("runs\nexited cleanly");
    });
});
