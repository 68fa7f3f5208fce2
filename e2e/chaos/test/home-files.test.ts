import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { FLUSHED_WRITE } from "../../support/flushed-write.ts";
import { describeLostFiles, listCommand, lostFiles, readersOf } from "../home-files.ts";

describe("flushed writes to /home", () => {
  let directory: string;
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "flushed-"))));
  afterEach(() => rm(directory, { recursive: true }));

  const write = async (to: string, name: string): Promise<number | undefined> =>
    (await execa("sh", ["-c", `${FLUSHED_WRITE}\nflushed_write "$@"`, "sh", to, name], { reject: false }))
      .exitCode;

  const list = async (from: string, names?: readonly string[]): Promise<string> => {
    const [command, ...args] = listCommand(from, names);
    return (await execa(command, args, { reject: false, stripFinalNewline: false })).stdout;
  };

  it("finds missing and damaged files, and ignores those that were not acknowledged", async () => {
    for (const name of ["m1-1", "m1-10"]) expect(await write(directory, name)).to.equal(0);
    const damaged = { empty: "", zeros: "\0\0\0\0\0\0", other: "m1-1\n", longer: "longer\nmore\n" };
    for (const [name, text] of Object.entries({ ...damaged, unacknowledged: "unack" }))
      await writeFile(join(directory, name), text);
    const lost = ["absent", ...Object.keys(damaged)];
    const acknowledged = ["m1-1", "m1-10", ...lost];
    expect(lostFiles(acknowledged, await list(directory))).to.deep.equal(lost);
    expect(lostFiles(acknowledged, await list(directory, acknowledged))).to.deep.equal(lost);
  });

  it("reads only the named files, and finds none in a missing directory", async () => {
    for (const name of ["m1-1", "m1-2"]) await write(directory, name);
    expect(await list(directory, ["m1-2"])).to.equal("./m1-2:m1-2\n");
    expect(lostFiles(["m1-1"], await list(join(directory, "absent")))).to.deep.equal(["m1-1"]);
  });

  it("does not acknowledge a write to a missing directory", async () => {
    expect(await write(join(directory, "unmounted"), "m1-1")).to.equal(1);
  });

  it("names the reader and the first lost files", () => {
    expect(describeLostFiles("m2", [])).to.deep.equal([]);
    const lost = Array.from({ length: 23 }, (_, at) => `m1-${at + 1}`);
    expect(describeLostFiles("/home on m2", lost).join()).to.match(
      /in \/home on m2: m1-1, .*, m1-20 and 3 more$/,
    );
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
