import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ConfigCheckReport } from "@cluster-os/config";
import { expect } from "chai";
import { expectGolden, type } from "./support.ts";

const KEY = Buffer.alloc(32, 7).toString("base64");
const VALID = `joinKey: ${KEY}\r\nExpect: "3"\r\nseeds: a:1\r\nwifi:\r\n\tssid: 007\r\n\tpassword: hunter2345\r\n`;
const INVALID = "expct: 3\nwifi:\n  ssid: Home\n  password: hunter2\n";

describe("cluster-os config check", () => {
  let directory: string;
  before(() => void (directory = mkdtempSync(join(tmpdir(), "config-check-"))));
  after(() => rmSync(directory, { recursive: true }));

  async function check(text: string, flags = "") {
    writeFileSync(join(directory, "cluster-os.yaml"), `\uFEFF${text}`, "utf16le");
    const { exitCode, stdout, stderr } = await type(`config check ${directory}/cluster-os.yaml ${flags}`);
    return {
      exitCode,
      stdout: stdout.replace(`${directory}/`, ""),
      stderr: stderr.replace(`${directory}/`, ""),
    };
  }

  it("prints the values without secrets", async () => {
    const { exitCode, stdout } = await check(VALID);
    expect(exitCode).to.equal(0);
    expectGolden("config-check.txt", stdout);
    expect(JSON.parse((await check(VALID, "-o json")).stdout)).to.deep.equal({
      isValid: true,
      problems: [],
      config: { joinKey: "(hidden)", expect: 3, seeds: ["a:1"], wifi: { ssid: "007", password: "(hidden)" } },
    });
  });

  it("lists the problems with their lines and exits with 1", async () => {
    const text = await check(INVALID);
    expect(text).to.include({ exitCode: 1, stdout: "" });
    expectGolden("config-check-invalid.txt", text.stderr);
    const json = await check(INVALID, "-o json");
    expect(json.exitCode).to.equal(1);
    expect(ConfigCheckReport.parse(JSON.parse(json.stdout)).problems.map(({ line }) => line)).to.deep.equal([
      1, 4,
    ]);
  });

  it("explains a file that cannot be read or has no end", async () => {
    for (const [path, reason] of [
      [`${directory}/absent`, "there is no such file"],
      [directory, "it is a directory"],
      ["/dev/zero", "larger than the limit"],
    ] as const) {
      const { exitCode, stderr } = await type(`config check ${path}`);
      expect(exitCode).to.equal(1);
      expect(stderr).to.contain(reason);
    }
  });

  it("exits with 2 for a usage error", async () => {
    for (const line of [
      "config",
      "config check",
      "config show a",
      "config check a b",
      "config check a -o yaml",
    ])
      expect((await type(line)).exitCode, line).to.equal(2);
  });
});
