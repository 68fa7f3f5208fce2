import { decodeConfigFile } from "@cluster-os/config";
import { expect } from "chai";
import * as fc from "fast-check";
import { conda, pip, read, rejection } from "./support.ts";

const FILE = `name: lab
channels:
  - https://example.org/open-ce/current/
  - conda-forge
  - nodefaults
dependencies:
  - python=3.10 # not 3.1
  - pip:
      - tqdm>=4
  - pytorch 2.1.* *cpu*
  - bioconda::SAMtools>=1.2=*_0
variables:
  VERSION: 3.10
  PLACE: "Zürich ]] '\`id\`'"
prefix: C:\\Users\\ada\\envs\\lab
`;

const channel = (name: string) => `channels:\n  - ${name}\n${conda("python")}`;
const variable = (line: string) => `variables:\n  ${line}\n${conda("python")}`;

describe("environment.yml", () => {
  it("keeps the order of channels, and the text of specs and variables", () => {
    expect(read(FILE)).to.deep.equal({
      channels: ["https://example.org/open-ce/current", "conda-forge", "bioconda"],
      dependencies: ["python=3.10", "pytorch 2.1.* *cpu*", "bioconda::SAMtools>=1.2=*_0", "pip"],
      pip: { requirements: ["tqdm>=4"], extraIndexUrls: [], findLinks: [], pre: false },
      variables: { PLACE: "Zürich ]] '`id`'", VERSION: "3.10" },
      notes: [],
    });
  });

  const windows = `\uFEFF${FILE.replaceAll("\n", "\r\n")}`;
  for (const [form, bytes] of Object.entries({
    "a byte order mark and CRLF": Buffer.from(windows),
    "UTF-16LE": Buffer.from(windows, "utf16le"),
    "UTF-16BE": Buffer.from(windows, "utf16le").swap16(),
    "Windows-1252": Buffer.from(FILE, "latin1"),
    tabs: Buffer.from(FILE.replaceAll("  ", "\t")),
    "a web page's spaces and dashes": Buffer.from(FILE.replaceAll("  - ", "\u00A0\u00A0–\u00A0")),
  })) {
    it(`reads the same request with ${form}`, () => {
      expect(read(decodeConfigFile(bytes))).to.deep.equal(read(FILE));
    });
  }

  it("removes the platform of any node from a channel", () => {
    for (const platform of ["linux-64", "linux-aarch64", "noarch"])
      expect(read(conda(`nvidia/${platform}::cuda`)).channels).to.deep.equal(["conda-forge", "nvidia"]);
  });

  it("uses conda-forge if no channel is listed", () => {
    expect(read(conda("nvidia/linux-64::cuda")).channels).to.deep.equal(["conda-forge", "nvidia"]);
    expect(read(channel("nodefaults")).channels).to.deep.equal(["conda-forge"]);
  });

  it("replaces defaults with the configured channels, or with conda-forge and a note", () => {
    const text = `channels: [pytorch, defaults, nvidia]\n${conda("defaults::numpy")}`;
    expect(read(text, { defaultChannels: ["a", "b"] })).to.deep.include({
      channels: ["pytorch", "a", "b", "nvidia"],
      dependencies: ["numpy"],
      notes: [],
    });
    expect(read(text).channels).to.deep.equal(["pytorch", "conda-forge", "nvidia"]);
    expect(read(text).notes.join()).to.include('in place of "defaults"');
  });

  it("separates pip's options from its requirements", () => {
    const [a, b, c] = ["https://example.org/a", "https://example.org/b", "https://example.org/c"];
    const requirements = ["jax[cpu] ~= 0.4", `x @ ${a}/x-1-py3-none-any.whl`, "pywin32; os_name == 'nt'"];
    const text = pip(`-i ${a}`, `--extra-index-url=${b}`, `-f ${c}`, "--pre", "-U", ...requirements);
    expect(read(text).pip).to.deep.equal({
      requirements,
      indexUrl: a,
      extraIndexUrls: [b],
      findLinks: [c],
      pre: true,
    });
  });

  it("keeps the pins of a Linux export, and follows platform selectors", () => {
    const pins = ["_libgcc_mutex=0.1=main", "libcxx=14.0.6=h1_0"];
    const text = conda(...pins, "sel(win): pywin32", "sel(linux): gdb");
    expect(read(text).dependencies).to.deep.equal([...pins, "gdb"]);
  });

  it("notes what it ignores or does not expand", () => {
    expect(read(`platforms: [osx-64]\n${variable("DATA: $HOME/data")}`).notes.join()).to.match(
      /"platforms" is ignored.*DATA is used as written/,
    );
  });

  for (const [text, expected] of [
    [conda("numpy scipy"), /^line 2: .*one on each line/],
    [conda("numpy: 2.1"), /^line 2: .*NAME=VERSION/],
    [conda("pip\n    - tqdm"), /^line 2: .*with a colon/],
    [conda("pip:", "tqdm"), /^line 2: .*indent/],
    [conda("a") + conda("b"), /^line 3: .*already on line 1/],
    [`${conda("a")}pip: [b]`, /^line 3: .*belongs in/],
    [pip("git+https://secret@example.org/x.git"), /^line 3: .*credentials/],
    [pip("-e git+ssh://git@example.org/x.git#egg=x"), /^line 3: only public Git/],
    [pip("git@example.org:x.git"), /^line 3: only public Git/],
    [pip("https://example.org/x.git"), /^line 3: .*write git\+/],
    [pip("submodules/knn"), /^line 3: no wheel.*with -f/],
    [pip("x @ file:///build/x"), /^line 3: no wheel/],
    [pip("-r requirements.txt"), /^line 3: .*not found/],
    [pip("-r https://secret@example.org/x.txt"), /^line 3: .*download/],
    [pip("tqdm=4"), /^line 3: .*two equals/],
    [pip("--no-deps"), /^line 3: .*not supported/],
    [pip("--pre torch"), /^line 3: .*line of its own/],
    [pip("torch -i https://example.org"), /^line 3: .*line of its own/],
    [pip('"a\\n--no-deps"'), /^line 3: .*line break/],
    [pip("-i https://ada:secret@example.org"), /^line 3: .*credentials/],
    [channel("https://example.org/t/secret/lab"), /^line 2: .*credentials/],
    [channel("file://home/ada/condabuild"), /^line 2: .*three slashes/],
    [variable("A;B: 1"), /^line 2: .*not a variable name/],
    [variable("PATH: /x:$PATH"), /^line 2: .*reserved/],
    [variable('A: "1\\n2"'), /^line 2: .*one line/],
    [variable("- A=1"), /^line 1: .*without a dash/],
    ["{% if cuda %}\npackages:\n  - feedstock : pytorch\n{% endif %}", /^line 3: .*Open-CE build recipe/],
    ["variables:\n\tA: 1\n  B: 2", /^line 2: .*tabs/],
    ["apiVersion: v1", /kubectl apply/],
    ["", /no packages/],
    ["dependancies: [a]", /did you mean "dependencies"/],
    ["name: a\ndependencies: [a,\n", /^line 2: .*bracket/],
    [`a: ${"[".repeat(60_000)}`, /nested too deeply/],
    ["- ".repeat(30_000), /nested too deeply/],
    ["#".repeat(70_000), /64 KiB/],
  ] as const) {
    it(`explains ${JSON.stringify(text.slice(0, 70))}`, () => {
      expect(rejection(text)).to.match(expected).and.not.include("secret");
    });
  }

  it("never throws on a damaged file", async () => {
    await fc.assert(
      fc.property(fc.nat(FILE.length), fc.nat(20), fc.string(), (at, removed, inserted) => {
        expect(rejection(FILE.slice(0, at) + inserted + FILE.slice(at + removed))).to.match(
          /^(accepted|line \d)/,
        );
      }),
      { seed: 1, numRuns: 300 },
    );
  });
});
