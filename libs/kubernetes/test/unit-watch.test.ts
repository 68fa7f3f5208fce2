import { expect } from "chai";
import { unitWatch } from "../src/drivers/host/unit-watch.ts";

describe("whether a unit runs", () => {
  const UNIT = "kubelet.service";
  let now: number;
  let exitCode: number;
  let links: readonly string[];
  let asked: number;
  let isActive: () => Promise<boolean>;

  beforeEach(() => {
    [now, exitCode, links, asked] = [0, 0, [`invocation:${UNIT}`], 0];
    const host = {
      list: async () => links,
      run: async () => {
        asked += 1;
        return { exitCode, stdout: "", stderr: "" };
      },
    };
    const watch = unitWatch({ host, clock: { now: () => now } });
    isActive = () => watch(UNIT, new AbortController().signal);
  });

  it("is asked of systemd once in a while, as long as it runs", async () => {
    for (; now < 60_000; now += 1000) expect(await isActive()).to.equal(true);
    expect(asked).to.equal(4);
  });

  it("is known at once when it has ended, and when it runs again", async () => {
    await isActive();
    [exitCode, links] = [3, []];
    expect(await isActive()).to.equal(false);
    [exitCode, links] = [0, [`invocation:${UNIT}`]];
    expect(await isActive()).to.equal(true);
  });

  it("is asked at every look while it is on its way", async () => {
    exitCode = 3;
    expect(await isActive()).to.equal(false);
    exitCode = 0;
    expect(await isActive()).to.equal(true);
  });

  it("is asked at every look where systemd leaves no such links", async () => {
    links = [];
    for (const code of [0, 3, 0]) {
      exitCode = code;
      expect(await isActive()).to.equal(code === 0);
    }
  });
});
