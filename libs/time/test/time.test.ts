import { expect } from "chai";
import * as fc from "fast-check";
import {
  agreement,
  clockOffset,
  describeOffset,
  evaluateClock,
  parseTracking,
  planTime,
  renderConfig,
  renderSources,
  timeServersOfLease,
  type TimeObserved,
  type DesiredChronyConfig,
} from "../src/index.ts";

const SERVER = { address: "10.86.0.1", network: "10.86.0.0/16", isServer: true };

describe("chrony's rendered files", () => {
  it("a server serves the mesh, and uses orphan mode without an external source", () => {
    const config = renderConfig(SERVER);
    expect(config).to.include("bindaddress 10.86.0.1\nallow 10.86.0.0/16\nlocal stratum 10 orphan\n");
    expect(config).to.include("makestep 1 -1\n").and.not.include("port 0");
  });

  for (const [name, node] of [
    ["a worker", { ...SERVER, isServer: false }],
    ["a host without a cluster", undefined],
  ] as const) {
    it(`${name} serves no time and never uses its own clock as the reference`, () => {
      expect(renderConfig(node))
        .to.include("port 0\n")
        .and.not.match(/^(allow|local|bindaddress) /m);
    });
  }

  it("external sources are preferred, and the servers are still listed", () => {
    expect(renderSources({ outside: ["ntp.example.org"], servers: ["10.86.0.2", "10.86.0.1"] })).to.equal(
      "server ntp.example.org iburst prefer\n" +
        "server 10.86.0.1 iburst minpoll 4 maxpoll 6\nserver 10.86.0.2 iburst minpoll 4 maxpoll 6\n",
    );
  });

  it("is the same text for the same sources in any order", async () => {
    const address = fc.integer({ min: 1, max: 9 }).map((index) => `10.86.0.${index}`);
    await fc.assert(
      fc.property(fc.array(address), fc.array(address), (outside, servers) => {
        const reordered = { outside: [...outside].reverse(), servers: [...servers, ...servers].reverse() };
        expect(renderSources(reordered)).to.equal(renderSources({ outside, servers }));
      }),
    );
  });
});

describe("planTime", () => {
  const desired: DesiredChronyConfig = { config: "c", sources: "s" };
  const cases: readonly [string, TimeObserved, DesiredChronyConfig | undefined, readonly string[]][] = [
    ["nothing to follow", { config: undefined, sources: undefined, isRunning: false }, undefined, []],
    [
      "the first time",
      { config: undefined, sources: undefined, isRunning: false },
      desired,
      ["write-sources", "write-config", "restart"],
    ],
    ["already in the desired state", { ...desired, isRunning: true }, desired, []],
    [
      "changed servers: reloads the sources",
      { ...desired, sources: "", isRunning: true },
      desired,
      ["write-sources", "reload-sources"],
    ],
    [
      "changed configuration: restarts chrony",
      { ...desired, config: "", isRunning: true },
      desired,
      ["write-config", "restart"],
    ],
    ["chrony died", { ...desired, isRunning: false }, desired, ["restart"]],
    [
      "chrony died, and the servers changed",
      { config: "c", sources: "", isRunning: false },
      desired,
      ["write-sources", "restart"],
    ],
  ];
  for (const [name, observed, target, expected] of cases)
    it(name, () => expect(planTime(observed, target).map(({ kind }) => kind)).to.deep.equal(expected));

  it("converges to the desired state from any state", async () => {
    const text = fc.option(fc.constantFrom<string>("", "a", "c", "s"), { nil: undefined });
    await fc.assert(
      fc.property(text, text, fc.boolean(), (config, sources, isRunning) => {
        const chrony = { config, sources, isRunning, follows: isRunning ? `${config} ${sources}` : "" };
        for (const action of planTime(chrony, desired)) {
          if (action.kind === "write-config") chrony.config = action.text;
          else if (action.kind === "write-sources") chrony.sources = action.text;
          else {
            chrony.isRunning = true;
            chrony.follows = `${chrony.config} ${chrony.sources}`;
          }
        }
        expect(planTime(chrony, desired)).to.deep.equal([]);
        expect(chrony).to.deep.include({ ...desired, isRunning: true, follows: "c s" });
      }),
    );
  });
});

// Output of chronyd 4.6: without a source, as the orphan reference, and with -x an hour ahead.
const UNSYNCHRONISED =
  "00000000,,0,0.000000000,0.000000000,0.000000000,0.000000000,0.000,0.000,0.000,1.000000000,1.000000000,0.0,Not synchronised";
const OWN =
  "7F7F0101,,10,1795255116.432402332,0.000000000,0.000000000,0.000000000,0.000,0.000,0.000,0.000000000,0.000000000,0.0,Normal";
const AHEAD =
  "7F000001,127.0.0.1,11,1795255125.838204423,-3600.000000000,-0.000002045,2766.360351562,0.056,-0.034,2.220,0.000023396,0.000005547,1.0,Normal\n";

describe("parseTracking", () => {
  it("reads a node without a source", () =>
    expect(parseTracking(UNSYNCHRONISED)).to.deep.equal({
      source: undefined,
      isOwnClock: false,
      stratum: 0,
      offsetMs: 0,
    }));
  it("reads a server that is the cluster's reference", () =>
    expect(parseTracking(OWN)).to.deep.equal({
      source: undefined,
      isOwnClock: true,
      stratum: 10,
      offsetMs: 0,
    }));
  it("reads a clock that is an hour ahead", () =>
    expect(parseTracking(AHEAD)).to.deep.equal({
      source: "127.0.0.1",
      isOwnClock: false,
      stratum: 11,
      offsetMs: 3_600_000,
    }));
  for (const text of ["", "506 Cannot talk to daemon", AHEAD.replace("-3600", "far"), `${OWN},x`])
    it(`returns undefined for "${text.slice(0, 20)}"`, () => expect(parseTracking(text)).to.equal(undefined));
});

describe("evaluateClock", () => {
  const follows = { source: "10.86.0.1", isOwnClock: false, stratum: 11, offsetMs: 3 };
  const cases: readonly [string, Parameters<typeof evaluateClock>[0], string, string, RegExp][] = [
    [
      "chrony is unresponsive",
      { tracking: undefined, canSetClock: true },
      "Unknown",
      "TimeServiceSilent",
      /chrony/,
    ],
    [
      "no source",
      { tracking: { ...follows, source: undefined }, canSetClock: true },
      "False",
      "NoSource",
      /not synchronized with any/,
    ],
    [
      "the cluster's reference",
      { tracking: { ...follows, source: undefined, isOwnClock: true }, canSetClock: true },
      "True",
      "ReferenceClock",
      /synchronizes with this server/,
    ],
    [
      "close",
      { tracking: follows, canSetClock: true },
      "True",
      "Synchronized",
      /^synchronized with the time sources$/,
    ],
    [
      "far",
      { tracking: { ...follows, offsetMs: -3_600_000 }, canSetClock: true },
      "False",
      "ClockOff",
      /60 min behind 10\.86\.0\.1; chrony/,
    ],
    ["a container", { tracking: follows, canSetClock: false }, "True", "HostClockAgrees", /the host sets/],
    [
      "a container that is far off",
      { tracking: { ...follows, offsetMs: 7_200_000 }, canSetClock: false },
      "False",
      "ClockOff",
      /2 h ahead of 10\.86\.0\.1; correct the clock on this container's host/,
    ],
  ];
  it("another source that agrees changes nothing", () => {
    for (const canSetClock of [true, false]) {
      const of = (source: string) => evaluateClock({ tracking: { ...follows, source }, canSetClock });
      expect(of("10.86.0.2")).to.deep.equal(of("10.86.0.3"));
    }
  });

  for (const [name, observed, status, reason, message] of cases) {
    it(name, () => {
      const condition = evaluateClock(observed);
      expect(condition).to.include({ type: "ClockSynchronized", status, reason });
      expect(condition.message).to.match(message);
    });
  }

  it("returns the same condition while a healthy clock drifts", () => {
    const at = (offsetMs: number) => evaluateClock({ tracking: { ...follows, offsetMs }, canSetClock: true });
    expect(at(-400)).to.deep.equal(at(399));
  });

  const sizes: readonly [number, string][] = [
    [1_500, "some seconds ahead"],
    [-42_000, "42 s behind"],
    [600_000, "10 min ahead"],
    [-86_400_000, "24 h behind"],
  ];
  for (const [offsetMs, text] of sizes)
    it(`${offsetMs} ms is ${text}`, () => expect(describeOffset(offsetMs)).to.equal(text));
});

describe("two clocks", () => {
  it("are compared at the midpoint of the round trip", () =>
    expect(clockOffset({ askedAt: 1_000, answeredAt: 1_200, theirs: 5_100 })).to.equal(-4_000));

  it("an offset's error is at most half the round trip", async () => {
    const ms = fc.integer({ min: 0, max: 3_000 });
    await fc.assert(
      fc.property(ms, ms, fc.integer({ min: -4e6, max: 4e6 }), (there, back, ahead) => {
        // The other's clock reads `1e9 - ahead` at this clock's 1e9.
        const reading = { askedAt: 1e9, answeredAt: 1e9 + there + back, theirs: 1e9 + there - ahead };
        expect(Math.abs(clockOffset(reading) - ahead)).to.be.at.most((there + back) / 2 + 1);
      }),
    );
  });

  it("agree if the largest offset is within the limit", () => {
    expect(agreement([])).to.deep.equal({ isClose: true, worstMs: 0 });
    expect(agreement([200, -9_000])).to.deep.equal({ isClose: true, worstMs: -9_000 });
    expect(agreement([3_600_000, 4])).to.deep.equal({ isClose: false, worstMs: 3_600_000 });
  });
});

describe("timeServersOfLease", () => {
  it("finds what DHCP offered, and only addresses", () => {
    const lease = "ADDRESS=10.0.0.7\nNTP=10.0.0.1 fd00::1 x;y\nDOMAINNAME=lan\n";
    expect(timeServersOfLease(lease)).to.deep.equal(["10.0.0.1", "fd00::1"]);
    expect(timeServersOfLease("ADDRESS=10.0.0.7\n")).to.deep.equal([]);
  });
});
