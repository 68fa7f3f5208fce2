import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { files, isText, libraries, read, root } from "./workspace.ts";

describe("documents", () => {
  for (const library of libraries) {
    it(`${library} documents its purpose`, () => {
      expect(files, "a README").to.include(`${library}/README.md`);
      expect(read(`${library}/src/index.ts`), "a doc comment at the top of index.ts").to.match(
        /^\/\*\*\s+(\* )?\w/,
      );
    });
  }

  for (const file of files.filter((name) => name.endsWith(".md"))) {
    it(`${file} has no broken links`, () => {
      const broken = relativeLinks(read(file)).filter((link) => !resolves(file, link));
      expect(broken).to.deep.equal([]);
    });
  }

  const indexes = [
    {
      index: "docs/README.md",
      subindexes: ["docs/reference/resources.md"],
      pages: /^docs\/(?!adr\/\d).*\.md$/,
    },
    { index: "docs/adr/README.md", pages: /^docs\/adr\/\d.*\.md$/ },
  ];
  for (const { index, subindexes = [], pages } of indexes) {
    it(`${index} lists every page`, () => {
      const linked = (file: string) => relativeLinks(read(file)).map((link) => targetOf(file, link));
      const listed = [index, ...[index, ...subindexes].flatMap(linked)];
      expect(files.filter((file) => pages.test(file) && !listed.includes(file))).to.deep.equal([]);
    });
  }

  it("a link needs its file, and its heading if it names one", () => {
    const links = ["glossary.md#glossary", "#slurm", "glossary.md#slurm", "#glossary", "none.md"];
    expect(links.filter((link) => resolves("docs/architecture.md", link))).to.deep.equal(links.slice(0, 2));
  });

  it("headings get GitHub's anchors", () => {
    const text = "# SLURM's `status -o json`\n```sh\n# a comment\n```\n## 1. Start";
    expect(anchorsOf(text)).to.deep.equal(["slurms-status--o-json", "1-start"]);
  });

  it("finds relative links and ignores others", () => {
    const text =
      '[a](b.md#part) ![c](d.png "title") [e](https://x.y/z.md) [f](#here) `[g](h.md)`\n```\n[i](j.md)\n```\n[k]: l/m.md';
    expect(relativeLinks(text)).to.deep.equal(["b.md#part", "d.png", "#here", "l/m.md"]);
  });
});

describe("content that must not be committed", () => {
  const texts = files.filter((file) => file !== "package-lock.json" && isText(file));

  // The patterns are split into pieces so that they do not match this file.
  const forbidden = [
    {
      name: "paths of a development machine",
      pattern: new RegExp(`(^|[^\\w.-])/(${["wo", "rk"].join("")}|${["fa", "rm"].join("")})/`),
    },
    {
      name: "registry hosts",
      pattern: new RegExp(`${["reg", "istry"].join("")}\\.(npmjs|yarnpkg|k8s|access)\\.`),
    },
    { name: "private keys", pattern: new RegExp(`-----BEGIN [A-Z ]*${["PRIVATE", "KEY"].join(" ")}-----`) },
  ];
  for (const { name, pattern } of forbidden) {
    it(name, () => {
      const found = texts.flatMap((file) =>
        read(file)
          .split("\n")
          .flatMap((line, index) =>
            pattern.test(line) ? [`${file}:${index + 1}: ${line.trim().slice(0, 100)}`] : [],
          ),
      );
      expect(found).to.deep.equal([]);
    });
  }

  it("the lock file names only the public npm registry, not a local mirror", () => {
    const hosts = [...read("package-lock.json").matchAll(/"resolved": "https?:\/\/([^/"]+)/g)].map(
      ([, host]) => host,
    );
    expect([...new Set(hosts)].filter((host) => !/^registry\.npmjs\.org$/.test(host ?? ""))).to.deep.equal(
      [],
    );
  });
});

/** Targets of links within the repository. Links inside code are examples, so they are left out. */
function relativeLinks(markdown: string): readonly string[] {
  const prose = withoutCodeBlocks(markdown).replaceAll(/`[^`\n]*`/g, "");
  return [...prose.matchAll(/\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]:\s*(\S+)/gm)]
    .map((match) => match[1] ?? match[2] ?? "")
    .filter((target) => !/^[a-z][a-z+.-]*:/i.test(target));
}

/** The path, from the repository's root, that a link in `file` points to. */
function targetOf(file: string, link: string): string {
  const path = link.replace(/#.*$/, "");
  return path === "" ? file : join(dirname(file), path);
}

/** Whether the linked file exists and, for a Markdown page, has the linked heading. */
function resolves(file: string, link: string): boolean {
  const target = targetOf(file, link);
  if (!existsSync(join(root, target))) return false;
  const [, anchor] = link.split("#");
  return anchor === undefined || !target.endsWith(".md") || anchorsOf(read(target)).includes(anchor);
}

function anchorsOf(markdown: string): readonly string[] {
  return [...withoutCodeBlocks(markdown).matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-"),
  );
}

function withoutCodeBlocks(markdown: string): string {
  return markdown.replaceAll(/^```[\s\S]*?^```/gm, "");
}
