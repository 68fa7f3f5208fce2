import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { RESOURCE_DEFINITIONS, SlurmToken } from "@cluster-os/api";
import { expect } from "chai";
import { parse } from "yaml";
import { GENERATE_COMMAND, generatedFiles } from "../generate/generated.ts";

const root = resolve(import.meta.dirname, "../..");

describe("generated files", () => {
  for (const [path, content] of generatedFiles()) {
    it(`${path} is up to date with the schemas`, async () => {
      const found = await readFile(join(root, path), "utf8").catch(() => "");
      expect(found === content, `${path} is stale: run ${GENERATE_COMMAND}`).to.equal(true);
    });
  }

  it("every field on a reference page has a description", () => {
    const undocumented = [...generatedFiles()]
      .filter(([path]) => path.endsWith(".md"))
      .flatMap(([path, content]) =>
        content
          .split("\n")
          .filter((line) => /^\| `.*\|\s+\|$/.test(line))
          .map((line) => `${path}: ${line}`),
      );
    expect(undocumented).to.deep.equal([]);
  });

  it("a new resource gets a CRD, a page and a link from its definition alone", () => {
    const { page: _page, ...token } = SlurmToken;
    const widget = { ...token, kind: "Widget", singular: "widget", plural: "widgets" };
    const files = generatedFiles([...RESOURCE_DEFINITIONS, widget]);
    expect(files.get("infra/crds/widgets.yaml")).to.include("kind: Widget\n");
    expect(files.get("docs/reference/widget.md")?.match(/^#.*/gm)).to.deep.equal([
      "# Widget",
      "## Columns",
      "## spec",
      "## status",
    ]);
    expect(files.get("docs/reference/resources.md")).to.include("[Widget](widget.md)");
  });

  it("the CRD's YAML can be parsed back", () => {
    const text = generatedFiles().get("infra/crds/clusternodes.yaml") ?? "";
    expect((parse(text) as { metadata: { name: string } }).metadata.name).to.equal(
      "clusternodes.cluster-os.dev",
    );
  });
});
