import { expect } from "chai";
import { END_OF_SUPPORT, supportWarnings, type Versions } from "../src/end-of-support.ts";

function messagesAt(time: string, versions: Versions): readonly string[] {
  return supportWarnings(versions, Date.parse(time)).map(({ message }) => message);
}

describe("ends of support", () => {
  for (const [time, expected] of [
    ["2028-02-29T23:59:59Z", []],
    ["2028-03-01T00:00:00Z", ["support for Node.js 24 ends on 2028-04-30"]],
    ["2028-04-30T23:59:59Z", ["support for Node.js 24 ends on 2028-04-30"]],
    ["2028-05-01T00:00:00Z", ["support for Node.js 24 ended on 2028-04-30"]],
  ] as const)
    it(`are announced 60 days ahead, and include their last day: ${time}`, () => {
      expect(messagesAt(time, { node: "v24.21.0" })).to.deep.equal(expected);
    });

  it("apply to every patch version, and to k3s", () => {
    for (const kubernetes of ["1.34.0", "v1.34.4", "v1.34.9+k3s1"])
      expect(messagesAt("2027-01-01", { kubernetes })).to.deep.equal([
        "support for Kubernetes 1.34 and its etcd ended on 2026-10-27",
      ]);
  });

  it("name Debian's long-term support", () => {
    expect(messagesAt("2028-07-01", { debian: "13" })).to.deep.equal([
      "support for Debian 13 ends on 2028-08-09 (LTS until 2030-06-30)",
    ]);
  });

  it("are unknown for a version that is unlisted or unreadable", () => {
    expect(messagesAt("2099-01-01", { kubernetes: "v1.340.1", node: "v2.4.0", debian: "12" })).to.deep.equal(
      [],
    );
    expect(messagesAt("2099-01-01", { kubernetes: "", node: "constructor" })).to.deep.equal([]);
  });

  it("are valid days", () => {
    const { kubernetes, node, debian } = END_OF_SUPPORT;
    const days = [
      ...[...Object.values(kubernetes), ...Object.values(node)].map(({ ends }) => ends),
      ...Object.values(debian).flatMap(({ ends, ltsEnds }) => [ends, ltsEnds]),
    ];
    expect(days.map((day) => new Date(day).toISOString().slice(0, 10))).to.deep.equal(days);
  });
});
