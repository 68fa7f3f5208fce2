import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { operatorSettings, operatorUsage } from "../src/manager/operator-settings.ts";

const DEFAULTS = { port: 8080, logLevel: "info", timeouts: Timeouts.DEFAULT, candidate: "some-operator" };

describe("operatorSettings", () => {
  const valid: readonly {
    readonly name: string;
    readonly args?: readonly string[];
    readonly environment?: Readonly<Record<string, string>>;
    readonly expected: object;
  }[] = [
    { name: "no arguments", expected: DEFAULTS },
    {
      name: "a pod on a slow node",
      environment: { POD_NAME: "some-operator-7c9", NODE_NAME: "n-a", CLUSTER_OS_PATIENCE: "2.5" },
      expected: { ...DEFAULTS, timeouts: new Timeouts(2.5), candidate: "some-operator-7c9", node: "n-a" },
    },
    {
      name: "outside a cluster, on a free port",
      args: ["--kubeconfig", "/etc/admin.conf", "--port", "0", "--log-level", "debug"],
      expected: { ...DEFAULTS, kubeconfig: "/etc/admin.conf", port: 0, logLevel: "debug" },
    },
  ];
  for (const { name, args = [], environment = {}, expected } of valid) {
    it(`reads: ${name}`, () => {
      expect(operatorSettings("some-operator", args, environment)).to.deep.equal(expected);
    });
  }

  const invalid: readonly (readonly [string, readonly string[], Readonly<Record<string, string>>, string])[] =
    [
      ["a timeout scale below 1", [], { CLUSTER_OS_PATIENCE: "0.5" }, "at least 1"],
      ["an infinite timeout scale", [], { CLUSTER_OS_PATIENCE: "Infinity" }, "at least 1"],
      ["a timeout scale that is not a number", [], { CLUSTER_OS_PATIENCE: "much" }, '"much"'],
      ["a port that is not a number", ["--port", "http"], {}, '"http"'],
      ["a port above 65535", ["--port", "70000"], {}, "65535"],
      ["an unknown log level", ["--log-level", "loud"], {}, '"loud"'],
      ["an unknown option", ["--verbose"], {}, "--verbose"],
    ];
  for (const [name, args, environment, reason] of invalid) {
    it(`rejects ${name}`, () => {
      expect(() => operatorSettings("some-operator", args, environment)).to.throw(reason);
    });
  }

  it("shows usage with the operator's name", () => {
    expect(operatorSettings("some-operator", ["--help"], {})).to.equal("help");
    expect(operatorUsage("some-operator")).to.match(/^usage: some-operator \[/);
  });
});
