import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { FLUSHED_WRITE } from "../../support/flushed-write.ts";
import { describeLostFiles, LIST_FILES, lostFiles, readersOf } from "../home-files.ts";

describe("flushed writes to /home", () => {
  let directory: string;
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "flushed-"))));
  afterEach(() => rm(directory, { recursive: true }));

  const write = async (to: string, name: string): Promise<number | undefined> =>
    (await execa("sh", ["-c", `${FLUSHED_WRITE}\nflushed_write "$@"`, "sh", to, name], { reject: false }))
      .exitCode;

  it("finds missing and damaged files, and ignores those that were not acknowledged", async () => {
    for (const name of ["m1-1", "m1-10"]) expect(await write(directory, name)).to.equal(0);
    const damaged = { empty: "", zeros: "\0\0\0\0\0\0", other: "m1-1\n", longer: "longer\nmore\n" };
    for (const [name, text] of Object.entries({ ...damaged, unacknowledged: "unack" }))
      await writeFile(join(directory, name), text);
    const [program, ...args] = LIST_FILES;
    const { stdout } = await execa(program, args, { cwd: directory, stripFinalNewline: false });
    const lost = ["absent", ...Object.keys(damaged)];
    expect(lostFiles(["m1-1", "m1-10", ...lost], stdout)).to.deep.equal(lost);
  });

  it("does not acknowledge a write to a missing directory", async () => {
    expect(await write(join(directory, "unmounted"), "m1-1")).to.equal(1);
  });

  it("names the reader and the first lost files", () => {
    expect(describeLostFiles("m2", [])).to.deep.equal([]);
    const lost = Array.from({ length: 23 }, (_, at) => `m1-${at + 1}`);
    expect(describeLostFiles("m2", lost).join()).to.match(/on m2: m1-1, .*, m1-20 and 3 more$/);
  });

  it("reads on two different machines, and on all of them in turn", () => {
    for (const machines of [
      [1, 2, 3],
      [1, 2, 3, 4],
      [1, 2, 3, 4, 5],
    ]) {
      const rounds = [1, 2, 3].map((round) => readersOf(machines, round));
      for (const readers of rounds) expect(new Set(readers).size).to.equal(2);
      expect([...new Set(rounds.flat())]).to.have.members(machines);
    }
  });
});
