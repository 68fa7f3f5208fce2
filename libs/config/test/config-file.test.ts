import { ClusterConfigFile, ConfigFileError, parseConfigFile } from "@cluster-os/config";
import { expect } from "chai";
import * as fc from "fast-check";

const KEY = Buffer.alloc(32, 7).toString("base64");

function problemsOf(text: string): readonly string[] {
  try {
    parseConfigFile(text);
  } catch (error) {
    if (error instanceof ConfigFileError) {
      return error.problems.map(({ line, message }) =>
        line === undefined ? message : `${line}: ${message}`,
      );
    }
    throw error;
  }
  return [];
}

describe("the config file", () => {
  it("is read with all its fields", () => {
    const text = `# by hand\njoinKey: ${KEY}\nexpect: 3\nseeds: ["10.0.0.7:8686", "[fe80::1%eth0]:8686", "node.example.org:1"]\nlabel: rack4-node7\ngossipPort: 9000\nwireguardPort: 9001\nlogLevel: debug\n`;
    expect(parseConfigFile(text)).to.deep.equal({
      joinKey: KEY,
      expect: 3,
      seeds: ["10.0.0.7:8686", "[fe80::1%eth0]:8686", "node.example.org:1"],
      label: "rack4-node7",
      gossipPort: 9000,
      wireguardPort: 9001,
      logLevel: "debug",
    });
  });

  it("is read with a single value for a list, a tab, or no space after a colon", () => {
    expect(parseConfigFile("seeds: 10.0.0.7:8686")).to.deep.equal({ seeds: ["10.0.0.7:8686"] });
    expect(parseConfigFile("seeds:\n\t- a:1")).to.deep.equal({ seeds: ["a:1"] });
    expect(parseConfigFile("expect:3")).to.deep.equal({ expect: 3 });
  });

  for (const text of ["", "\n", "# nothing\n", "---\n", "{}"]) {
    it(`may be empty: ${JSON.stringify(text)}`, () => expect(parseConfigFile(text)).to.deep.equal({}));
  }

  const cases: readonly {
    readonly name: string;
    readonly text: string;
    readonly problems: readonly (string | RegExp)[];
  }[] = [
    {
      name: "a misspelled name",
      text: "expct: 3",
      problems: ["1: there is no field expct; did you mean expect?"],
    },
    {
      name: "another case",
      text: "# x\njoin_key: a",
      problems: ["2: there is no field join_key; did you mean joinKey?"],
    },
    {
      name: "an unknown name",
      text: "nodes: 3",
      problems: [/^1: there is no field nodes; the fields are joinKey, expect,/],
    },
    {
      name: "a word for a number",
      text: "expect: three",
      problems: ["1: expect is a string; write a whole number from 1 to 4096, for example 3"],
    },
    { name: "a fraction", text: "expect: 2.5", problems: [/^1: expect is a number/] },
    {
      name: "too many",
      text: "expect: 5000",
      problems: [/^1: expect is out of range; write a whole number from 1/],
    },
    { name: "none", text: "expect: 0", problems: [/^1: expect is/] },
    {
      name: "a field without a value",
      text: "label:",
      problems: [/^1: label is empty; write 1 to 63 letters/],
    },
    {
      name: "a short key",
      text: "joinKey: YWJj",
      problems: [/^1: joinKey has an invalid value; write 32 bytes/],
    },
    { name: "a list for a word", text: "logLevel: [debug]", problems: [/^1: logLevel has an invalid value/] },
    { name: "an unknown level", text: "logLevel: loud", problems: [/; write debug, info, warn or error$/] },
    {
      name: "a seed without a port",
      text: "expect: 1\nseeds: [10.0.0.7]",
      problems: [/^2: seeds has an invalid entry at position 1/],
    },
    { name: "a mapping for a list", text: "seeds: { a: 1 }", problems: [/^1: seeds has an invalid entry/] },
    {
      name: "a field twice",
      text: "expect: 1\nexpect: 2",
      problems: ["2: expect is set twice, here and on line 1; remove one"],
    },
    {
      name: "an open quote",
      text: `label: "x\nexpect: 1`,
      problems: [/a quote, bracket, comma or colon is missing/],
    },
    {
      name: "a list as the whole",
      text: "- expect",
      problems: [/^1: the file is not a YAML mapping; write each field/],
    },
    {
      name: "no colon",
      text: "expect 3",
      problems: [/^1: the file is not a YAML mapping; write each field/],
    },
    { name: "an alias", text: "label: *x", problems: [/^1: a value that starts with \* is an alias/] },
    {
      name: "all at once",
      text: "expct: 1\nlabel: _\nlogLevel: 3",
      problems: [/^1: there is no field/, /^2: /, /^3: logLevel has an invalid value/],
    },
  ];
  for (const { name, text, problems } of cases) {
    it(`rejects ${name}`, () => {
      const found = problemsOf(text);
      expect(found, found.join("\n")).to.have.length(problems.length);
      problems.forEach((problem, index) => {
        if (typeof problem === "string") expect(found[index]).to.equal(problem);
        else expect(found[index]).to.match(problem);
      });
    });
  }

  it("reads timeoutScale and patience as one setting", () => {
    for (const text of ["timeoutScale: 3", "patience: 3", "timeoutScale: 3\npatience: 3"])
      expect(parseConfigFile(text)).to.deep.equal({ patience: 3 });
    expect(problemsOf("timeoutScale: 3\npatience: 2").join()).to.match(/^2: .* have different values/);
    expect(problemsOf("timeoutScale: 21").join()).to.match(/^1: timeoutScale is out of range/);
  });

  const addressPlan = { mesh: "172.20.0.0/20", services: "172.21.0.0/24", pods: "10.16.0.0/12" };
  it("reads an address plan", () => {
    expect(parseConfigFile(`addressPlan: ${JSON.stringify(addressPlan)}`)).to.deep.equal({ addressPlan });
  });

  for (const [change, problem] of [
    [{ mesh: "172.20.0.0/24" }, "addressPlan.mesh is too small; use a prefix length from /8 to /20"],
    [{ pods: "10.16.0.0/16" }, "addressPlan.pods is too small"],
    [{ services: "11.0.0.0/8" }, "addressPlan.services is too large"],
    [{ pods: "10.17.0.0/12" }, "addressPlan.pods has host bits set"],
    [{ mesh: "10.20.0.0/16" }, "addressPlan.mesh overlaps addressPlan.pods"],
    [{ mesh: "127.1.0.0/16" }, "addressPlan.mesh overlaps a reserved range"],
    [{ mesh: "fd00::/16" }, "addressPlan.mesh is not an IPv4 network"],
    [{ mesh: "172.020.0.0/16" }, "addressPlan.mesh is not an IPv4 network"],
    [{ mesh: "172.20.0.0" }, "addressPlan.mesh is not an IPv4 network"],
    [{ pods: undefined }, "addressPlan needs a string for pods; write three networks"],
    [{ nodes: "10.0.0.0/8" }, "addressPlan has an unknown field; write three networks"],
  ] as const) {
    it(`rejects an address plan with ${Object.entries(change).join()}`, () => {
      const found = problemsOf(`addressPlan: ${JSON.stringify({ ...addressPlan, ...change })}`);
      expect(found).to.have.length(1);
      expect(found[0]).to.contain(`1: ${problem}`);
    });
  }

  it("names the file and lists all problems in its error", () => {
    expect(() => parseConfigFile("expct: 1\nlabel: _", "/somewhere/x.yaml"))
      .to.throw(ConfigFileError)
      .with.property("message")
      .that.matches(/^\/somewhere\/x\.yaml cannot be used: .*expct.*label has an invalid value/);
  });

  it("never quotes the join key, wherever it was put", async () => {
    const places = [
      (key: string) => `joinKey: ${key}x`,
      (key: string) => `${key}: 1`,
      (key: string) => `${key}`,
      (key: string) => `joinKey:${key}`,
      (key: string) => `joinKey: "${key}`,
      (key: string) => `joinKey: [${key}, 1`,
      (key: string) => `expect: ${key}`,
      (key: string) => `expect: 1\n  joinKey: ${key}`,
      (key: string) => `joinKey: ${key}\njoinKey: ${key}`,
      (key: string) => `seeds: [${key}]`,
      (key: string) => `? ${key}\n: 1`,
      (key: string) => `*${key}`,
      (key: string) => `joinKey: !${key} a`,
    ];
    const bytes = fc.uint8Array({ minLength: 32, maxLength: 32 });
    await fc.assert(
      fc.property(bytes, fc.constantFrom(...places), (key, place) => {
        const text = Buffer.from(key).toString("base64");
        expect(problemsOf(place(text)).join()).not.to.contain(text.slice(0, 12));
      }),
    );
  });

  it("either parses any text or throws a ConfigFileError", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom(..."expct joinKey:3-[]{}\"'\n\t#&*!|>%@`") }), (text) => {
        problemsOf(text);
      }),
      { numRuns: 2000 },
    );
  });

  it("has a description and valid values for every field", () => {
    for (const [name, schema] of Object.entries(ClusterConfigFile.shape)) {
      expect(schema.meta(), name).to.include.keys("description", "write");
    }
  });
});
