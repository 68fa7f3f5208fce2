import { readFileSync } from "node:fs";
import { SoftwareEnvironmentSpec } from "@cluster-os/api";
import { expect } from "chai";
import { parse } from "yaml";
import { readEnvironmentFile } from "../../src/index.ts";

describe("the manual's environments", () => {
  for (const name of ["softwareenvironment.yaml", "open-ce.yaml", "pytorch/environment.yml"]) {
    it(`${name} is valid and has a kernel`, () => {
      const text = readFileSync(new URL(`../../../../docs/examples/${name}`, import.meta.url), "utf8");
      const { spec = { file: text } } = parse(text) as { spec?: unknown };
      const reading = readEnvironmentFile(SoftwareEnvironmentSpec.parse(spec).file ?? "");
      expect(reading).to.have.nested.property("request.dependencies").that.includes("ipykernel");
    });
  }
});
