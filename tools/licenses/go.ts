/** The modules in a Go program, with the license texts of their sources. */
import { tmpdir } from "node:os";
import { execa } from "execa";
import { goComponents, type Component, type Licensed } from "./components.ts";
import { LicenseError } from "./error.ts";
import { textsBelow } from "./texts.ts";

/** A module declares no license, so copyleft is recognized by the title in its texts. */
const COPYLEFT =
  /(Mozilla|Eclipse|GNU (\w+ )?General) Public License|Common Development and Distribution License/i;

export interface GoModule {
  readonly Path: string;
  readonly Version: string;
  /** The unpacked source in the module cache. */
  readonly Dir: string;
  readonly Zip: string;
  readonly Sum: string;
}

/** The standard library and the modules in a program, or none if Go did not build it. */
export async function modulesOf(program: string): Promise<Component[]> {
  const { stdout, exitCode } = await execa("go", ["version", "-m", program], { reject: false });
  if (exitCode === undefined) throw new LicenseError("Go is not installed. Run: make deps");
  return goComponents(stdout);
}

export async function withGoTexts(
  components: readonly Component[],
  moduleCache?: string,
): Promise<Licensed[]> {
  const modules = await downloadModules(
    components.filter(({ name }) => name !== "stdlib"),
    moduleCache,
  );
  const licensed: Licensed[] = [];
  for (const component of components) {
    const directory = modules.get(component)?.Dir;
    const texts = directory === undefined ? [] : await textsBelow(directory);
    licensed.push({
      ...component,
      texts,
      ...(texts.some((text) => COPYLEFT.test(text)) && { copyleft: true }),
    });
  }
  return licensed;
}

/** Downloads the modules that are not in the module cache, which can be empty although the program is in our own cache. */
export async function downloadModules(
  components: readonly Component[],
  moduleCache?: string,
): Promise<Map<Component, GoModule>> {
  if (components.length === 0) return new Map();
  const idOf = ({ name, version }: Component): string => `${name}@${version}`;
  const { stdout, stderr } = await execa("go", ["mod", "download", "-json", ...components.map(idOf)], {
    cwd: tmpdir(),
    // The checksums come from the program, as they came from go.sum when it was built.
    env: {
      GOSUMDB: "off",
      GOTOOLCHAIN: "local",
      GOWORK: "off",
      ...(moduleCache !== undefined && { GOMODCACHE: moduleCache, GOFLAGS: "-modcacherw" }),
    },
    reject: false,
  });
  const results = JSON.parse(`[${stdout.replaceAll("}\n{", "},{")}]`) as (GoModule & { Error?: string })[];
  return new Map(
    components.map((component) => {
      const id = idOf(component);
      const module = results.find(({ Path, Version }) => `${Path}@${Version}` === id);
      if (module === undefined || module.Error !== undefined)
        throw new LicenseError(
          `Cannot download the Go module ${id}: ${module?.Error ?? stderr}\nCheck GOPROXY and the network.`,
        );
      if (component.checksum !== undefined && component.checksum !== module.Sum)
        throw new LicenseError(
          `The Go module ${id} differs from the one that was compiled. Check GOPROXY, and run: go clean -modcache`,
        );
      return [component, module];
    }),
  );
}
