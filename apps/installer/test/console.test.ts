import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "chai";
import type { Facts } from "../src/console/facts.ts";
import { networkProblem, wifiFailureOf } from "../src/console/network.ts";
import { renderChanges, renderScreen } from "../src/console/render.ts";
import { reportOf } from "../src/console/report.ts";
import { CABLE, factsOf, SEARCHING, SERVING } from "./console-facts.ts";

const UNPLUGGED = { ...CABLE, hasLink: false, addresses: [] };
const RADIO = { ...UNPLUGGED, name: "wlan0", isWifi: true };
const FOREIGN = "Caf\u00e9 \x1b[2J\x9b\x07\u202e\u65e5\u{1f600}\r\nend";

const JUPYTER = {
  url: "https://cluster-os.local",
  caFingerprint: Array.from({ length: 32 }, (_, index) => (index + 160).toString(16).toUpperCase()).join(":"),
  setupCode: "7K2M-Q9XD-04TB-HW5E",
};

const SCREENS: Record<string, Facts> = {
  jupyter: factsOf(SERVING, { jupyter: JUPYTER }),
  ready: factsOf(SERVING),
  searching: factsOf(SEARCHING, { isRescueShellOpen: true }),
  "wrong-wifi-key": factsOf(SEARCHING, {
    nics: [UNPLUGGED, RADIO],
    wifi: { ssid: "Lab", failure: "wrong-key" },
  }),
  "invalid-config": factsOf(SERVING, {
    bootstrap: { state: "stopped" },
    configProblems: [{ line: 4, message: "there is no field expct; did you mean expect?" }],
  }),
  overfull: factsOf(
    {
      ...SERVING,
      label: FOREIGN,
      leaving: "x".repeat(400),
      problems: Array.from({ length: 9 }, () => ({ kind: "any", message: `${FOREIGN} `.repeat(40) })),
    },
    {
      nics: [{ ...CABLE, name: "wlan0", isWifi: true }, ...Array.from({ length: 2 }, () => CABLE)],
      wifi: { ssid: FOREIGN },
    },
  ),
};

describe("console: the screen", () => {
  it("shows the setup code even when it is full, and never sends it to the serial port", () => {
    const report = reportOf({ ...SCREENS["overfull"]!, jupyter: JUPYTER });
    expect(renderScreen(report)).to.have.length(25);
    expect(renderScreen(report).join("\n")).to.include(JUPYTER.setupCode);
    expect(renderChanges(undefined, report).join("\n")).to.include(JUPYTER.url).and.not.include("7K2M");
  });

  for (const [name, facts] of Object.entries(SCREENS)) {
    it(`${name}: is 25 lines of printable ASCII, as in its golden file`, () => {
      const lines = renderScreen(reportOf(facts));
      expect(lines).to.have.length(25);
      for (const line of lines) expect(line).to.match(/^[ -~]{0,79}$/);
      const path = join(import.meta.dirname, `golden/console/${name}.txt`);
      if (process.env["UPDATE_GOLDEN"] === "1") {
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, `${lines.join("\n")}\n`);
      }
      expect(`${lines.join("\n")}\n`).to.equal(readFileSync(path, "utf8"));
    });
  }

  const down = { index: 2, name: "n-b", healthy: false };
  for (const [text, facts] of [
    [
      "cluster-os approve n-k3v7q2m9xa",
      factsOf({ ...SEARCHING, discovery: { ...SEARCHING.discovery, stage: "pending" } }),
    ],
    ["the cluster that clusterId", factsOf(SEARCHING, { isJoinOnly: true })],
    ["0 of 1 are healthy", factsOf({ ...SERVING, controlPlane: { voters: [down], learners: [] } })],
    ["services on this node", factsOf({ ...SERVING, kubernetes: { state: "starting", epoch: 0 } })],
    ["has left its cluster", factsOf(SERVING, { bootstrap: { state: "left" } })],
    ["a response from", factsOf(SERVING, { bootstrap: { state: "unresponsive" } })],
    ["stopped: a damaged key", factsOf(SERVING, { bootstrap: { state: "stopped", error: "a damaged key" } })],
  ] as const) {
    it(`shows "${text}" instead of Ready`, () => {
      expect(renderChanges(undefined, reportOf(facts)).join("\n"))
        .to.include(text)
        .and.not.include("Ready");
    });
  }
});

describe("console: lines for the serial port", () => {
  it("are only what has changed", () => {
    const before = reportOf(factsOf({ ...SERVING, problems: [{ kind: "any", message: "a problem" }] }));
    const now = reportOf(factsOf({ ...SERVING, members: { alive: 2, suspect: 0, failed: 1, left: 0 } }));
    expect(renderChanges(before, before)).to.deep.equal([]);
    expect(renderChanges(before, now)).to.deep.equal([
      "cluster-os: Members: 2 alive, 1 failed",
      "cluster-os: Problems: none",
    ]);
  });

  it("have no control characters", () => {
    for (const facts of Object.values(SCREENS))
      for (const line of renderChanges(undefined, reportOf(facts)))
        expect(line).to.match(/^cluster-os: [ -~]+$/);
  });
});

describe("console: network problems", () => {
  it("are not reported while one NIC has an address", () => {
    expect(networkProblem({ nics: [RADIO, CABLE], wifi: { ssid: "Lab" } })).to.equal(undefined);
  });

  for (const [text, facts] of [
    ["No network card", { nics: [] }],
    ["there is no WiFi card", { nics: [UNPLUGGED], wifi: { ssid: "Lab" } }],
    ["no WiFi network is set", { nics: [RADIO] }],
    ['"Lab" was not found', { nics: [RADIO], wifi: { ssid: "Lab", failure: "not-found" } }],
    ["no DHCP server", { nics: [{ ...CABLE, addresses: ["fe80::1"] }] }],
  ] as const) {
    it(text, () => expect(networkProblem(facts)).to.include(text));
  }

  const attempt = "event: connect-info, ssid: Lab, bss: 02:00:00:00:00:00, signal: -30, load: 0/255";
  const rejected = "event: connect-failed, reason: 15";
  for (const [failure, log] of [
    ["not-found", ["event: state, old: disconnected, new: autoconnect_full"]],
    ["connecting", [attempt]],
    ["wrong-key", [attempt, rejected, attempt, "event: connect-failed, status: 1"]],
    ["wrong-key", [attempt, "4-Way handshake failed for ifindex: 3, reason: 2"]],
    ["refused", [attempt, "event: authentication-timeout, ", "event: connect-failed, status: 1"]],
    [
      "not-found",
      [
        attempt,
        rejected,
        "event: state, old: connecting, new: connected",
        "event: disconnect-info, reason: 2",
      ],
    ],
  ] as const) {
    it(`${failure} after "${log.at(-1)}"`, () => expect(wifiFailureOf(log)).to.equal(failure));
  }
});

describe("the cluster at a glance", () => {
  const overview = {
    at: 0,
    storage: "ready, 1Gi of 9Gi used",
    slurm: "ready",
    hub: "ready",
    alerts: ["NodeDown: n-b"],
  };
  const jupyter = { url: "https://cluster-os.local", caFingerprint: "AB:".repeat(32), setupCode: "1234" };
  const screen = (change: Partial<Facts>) =>
    renderScreen(reportOf(factsOf(SERVING, { overview, jupyter, nics: [CABLE, CABLE, CABLE], ...change })));

  it("fits on the fullest screen", () => {
    expect(screen({})).to.have.length(25);
    expect(screen({}).join("\n")).to.include("1Gi of 9Gi used").and.include("NodeDown: n-b");
  });

  it("makes room for the node's own problems", () => {
    const text = screen({ configProblems: [{ message: "bad key" }] }).join("\n");
    expect(text).to.include("bad key").and.include("NodeDown").and.not.include("1Gi");
  });
});
