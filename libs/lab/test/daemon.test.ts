import { once } from "node:events";
import { mkdtempDisposable, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { startDaemon } from "../src/drivers/daemon.ts";

describe("startDaemon", () => {
  it("writes a log without colors, even if the caller's environment forces them", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "daemon-"));
    const log = join(directory.path, "log");
    const env = { FORCE_COLOR: "true", ANSWER: "42" };
    const child = await startDaemon([process.execPath, "--print", "Number(process.env.ANSWER)"], {
      log,
      env,
    });
    child.ref();
    if (child.exitCode === null) await once(child, "exit");
    expect(await readFile(log, "utf8")).to.equal("42\n");
  });
});
