import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { END_OF_SUPPORT, seriesOf } from "@cluster-os/api/end-of-support";
import { expect } from "chai";
import { REPOSITORY } from "../deb/args.ts";
import { pinWarnings, readPins } from "./pins.ts";

const UPDATE = "update libs/api/src/end-of-support.ts";
const read = (file: string): string => readFileSync(join(REPOSITORY, file), "utf8");

describe("the table of ends of support", () => {
  const pins = readPins(REPOSITORY);

  for (const file of globSync("tools/kube/go*.mod", { cwd: REPOSITORY }))
    it(`has the Kubernetes and etcd of ${file}`, () => {
      const version = /^\tk8s\.io\/kubernetes v(\S+)/m.exec(read(file))?.[1];
      const etcd = /^\tgo\.etcd\.io\/etcd\/server\/v3 v(\S+)/m.exec(read(file))?.[1];
      const entry = END_OF_SUPPORT.kubernetes[seriesOf("kubernetes", version)];
      expect(entry ?? {}, UPDATE).to.include({ version, etcd });
    });

  for (const [pin, component] of [
    ["kubernetes", "kubernetes"],
    ["k3s", "kubernetes"],
    ["node", "node"],
    ["debian", "debian"],
  ] as const)
    it(`has the ${pin} that new clusters get`, () => {
      expect(Object.keys(END_OF_SUPPORT[component]), UPDATE).to.include(seriesOf(component, pins[pin]));
    });

  it("has the Debian that the images are built from", () => {
    const suite = /^ +(\w+) "\$out"/m.exec(read("tools/root-tree/base.sh"))?.[1];
    expect(END_OF_SUPPORT.debian[pins.debian ?? ""] ?? {}, UPDATE).to.include({ codename: suite });
  });
});

describe("the warnings of make release", () => {
  const pins = { kubernetes: "1.37.3", k3s: "v1.35.1+k3s1", node: "24.21.0", debian: "13" };
  const on = (day: string): readonly string[] => pinWarnings(pins, Date.parse(day));

  it("are absent while every version has more than 60 days left", () => {
    expect(on("2026-12-01")).to.deep.equal([]);
  });

  it("treat k3s separately from the default Kubernetes", () => {
    expect(on("2027-02-01")).to.deep.equal([
      'Warning: support for Kubernetes 1.35 and its etcd ends on 2027-02-28, and new k3s clusters get it. See "Raise a version" in CONTRIBUTING.md.',
    ]);
  });

  it("cover every pin", () => {
    expect(on("2029-01-01").join("\n")).to.match(/Kubernetes 1\.37.*\n.*Node\.js 24.*\n.*Debian 13.*\n.*k3s/);
  });
});
