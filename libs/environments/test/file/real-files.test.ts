import { expect } from "chai";
import { readEnvironmentFile } from "../../src/index.ts";
import { conda, pip, read, rejection } from "./support.ts";

const GIT = "git+https://example.org/org/tool.git@v1";
const ARCHIVE = "https://example.org/tool/archive/v1.tar.gz";
const UPLOAD = { sha256: "a".repeat(64), fileName: "tool.tar.gz" };
const UPLOAD_URL = `upload:///${UPLOAD.sha256}/tool.tar.gz`;

const including = (files: Record<string, string>) => ({
  includes: Object.entries(files).map(([path, text]) => ({ path, text })),
});

describe("pip's sources", () => {
  const uploads = [".", "third party/tool"].map((path) => ({ path, ...UPLOAD }));

  for (const [line, expected] of [
    [`${GIT}#egg=tool`, GIT],
    [`-e ${GIT}#egg=tool`, GIT],
    [`tool @ ${GIT}`, `tool @ ${GIT}`],
    [`tool[a]@${GIT}; os_name == "posix"`, `tool[a] @ ${GIT} ; os_name == "posix"`],
    [`${GIT}#egg=tool[a,b]&subdirectory=py`, `${GIT}#subdirectory=py&extras=a,b`],
    [ARCHIVE, ARCHIVE],
    [`${ARCHIVE}#sha256=12`, `${ARCHIVE}#sha256=12`],
    ["-e .", UPLOAD_URL],
    ['--editable "./[a, b]"', `${UPLOAD_URL}#extras=a,b`],
    [".\\third party\\tool\\", UPLOAD_URL],
    ["tool @ file:third%20party/tool", `tool @ ${UPLOAD_URL}`],
    ["six @ file:///tmp/build/1/six_1600000000000/work", "six"],
    ["tensorflow-macos==2.13", "tensorflow==2.13"],
  ] as const) {
    it(`reads ${line}`, () => {
      for (const text of [pip(line), line])
        expect(read(text, { uploads }).pip.requirements).to.deep.equal([expected]);
    });
  }

  it("skips an editable directory that was not sent, and gives the command", () => {
    const result = read(pip("-e .", "tqdm"));
    expect(result.pip.requirements).to.deep.equal(["tqdm"]);
    expect(result.notes.join()).to.match(/skipped.*pip install -e \./);
  });
});

describe("requirements.txt", () => {
  it("gives Python and the packages", () => {
    const result = read(
      "# Usage: pip install\r\n--pre --extra-index-url https://example.org/cpu\n--no-binary :all:\n\n" +
        "torch == 2.3+cpu\t# why: speed\nsix==1.16 \\\n  --hash=sha256:12 \\\n  --hash=sha256:34\n  # via x\npywin32==306",
    );
    expect(result.dependencies).to.deep.equal(["python=3.12", "pip"]);
    expect(result.pip).to.deep.include({
      requirements: ["torch == 2.3+cpu", "six==1.16"],
      extraIndexUrls: ["https://example.org/cpu"],
      pre: true,
    });
    expect(result.notes.join()).to.match(/pywin32.*--hash is ignored.*--no-binary is ignored/);
  });

  it("can choose Python's version", () => {
    expect(read("python == 3.10\npython-dateutil").dependencies).to.deep.equal(["python=3.10", "pip"]);
  });

  it("includes each file once, relative to the file that names it", () => {
    const files = including({
      "requirements.txt": "-r more/dev.txt\na",
      "more/dev.txt": "-r ../requirements.txt\n-c pins.txt\nb",
      "more/pins.txt": "c[x]<2",
    });
    for (const line of [
      "-r requirements.txt",
      "-r file:requirements.txt",
      "--requirement=./requirements.txt",
    ])
      expect(read(pip(line), files).pip).to.deep.include({ requirements: ["b", "a"], constraints: ["c<2"] });
  });

  it("names the bad line of an included file, and counts that file towards the limit", () => {
    expect(rejection(pip("-r a.txt"), including({ "a.txt": "a\nb=1" }))).to.match(
      /^line 3: a.txt, line 2: .*two equals/,
    );
    expect(rejection("-c a.txt", including({ "a.txt": GIT }))).to.include("only limit versions");
    expect(rejection("-r a.txt", including({ "a.txt": "#".repeat(65_536) }))).to.include("64 KiB");
  });
});

describe("exports from other systems", () => {
  const numpy = "numpy=1.26.4=py311h0b4df5a_0";

  for (const [text, notes] of [
    [
      conda(numpy, "vs2015_runtime=14.27=h5_2", "win_inet_pton=1.1=py_0"),
      /Windows.*: vs2015_runtime, win_inet_pton$/,
    ],
    [conda(numpy, "appnope"), /build strings.*macOS.*: appnope$/],
    [conda(numpy, "libcxx=19.1=h1_0", "libgfortran=5.0.0=h2_3"), /macOS.*: libcxx, libgfortran$/],
    [conda(numpy, "ld_impl_linux-aarch64=2.40=h1_0"), /another CPU architecture/],
    [`${conda(numpy)}prefix: /Users/ada/envs/lab`, /macOS/],
    [`# platform: win-64\n${numpy}`, /Windows/],
  ] as const) {
    it(`keeps the versions, and notes ${notes.source}`, () => {
      expect(read(text).dependencies).to.deep.equal(["numpy=1.26.4"]);
      expect(read(text).notes.join()).to.match(notes);
    });
  }

  it("gives pip the packages that it had installed", () => {
    expect(read(`${numpy}\ntqdm=4.1=pypi_0`)).to.deep.nested.include({
      dependencies: [numpy, "pip"],
      "pip.requirements": ["tqdm==4.1"],
    });
  });
});

describe("the default channel", () => {
  const listing = (channels: string) => `channels: [${channels}]\n${conda("python>=3.9")}`;

  it("follows the listed channels", () => {
    expect(read(listing("pytorch, nvidia"))).to.deep.include({
      channels: ["pytorch", "nvidia", "conda-forge"],
      addedChannels: ["conda-forge"],
      replacementChannel: "conda-forge",
    });
    expect(read(listing("pytorch"), { defaultChannels: ["a"] }).channels).to.deep.equal(["pytorch", "a"]);
    expect(read("tqdm", { defaultChannels: ["a"] }).channels).to.deep.equal(["a"]);
  });

  it("is left out with nodefaults", () => {
    expect(read(listing("pytorch, nodefaults")).channels).to.deep.equal(["pytorch"]);
  });
});

describe("an export from Linux, read for ARM64", () => {
  const read = (...specs: string[]) => {
    const reading = readEnvironmentFile(`dependencies: [${specs.join(", ")}]`, { architecture: "arm64" });
    return reading.ok ? reading.request.dependencies : reading.message;
  };

  it("loses the build strings and packages of x86-64", () => {
    const x86 = ["_libgcc_mutex=0.1=conda_forge", "ld_impl_linux-64=2.40=h1_0"];
    expect(read(...x86, "numpy=2.1.0=py312h58c1407_0")).to.deep.equal(["numpy=2.1.0"]);
  });

  it("is unchanged if it is from ARM64", () => {
    const specs = ["ld_impl_linux-aarch64=2.40=h1_0", "numpy=2.1.0=py312h2eb110b_0"];
    expect(read(...specs)).to.deep.equal(specs);
  });
});
