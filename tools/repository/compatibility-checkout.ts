import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

/** A source tree of Cluster-OS. Its files differ from commit to commit, so code is found by name and not by path. */
export class Checkout {
  readonly root: string;

  constructor(root: string) {
    this.root = root;
  }

  /** Paths are relative to the root. */
  glob(pattern: string): readonly string[] {
    return globSync(pattern, { cwd: this.root }).toSorted();
  }

  read(file: string): string {
    return readFileSync(join(this.root, file), "utf8");
  }

  /** Loads what a source file of the project (such as "apps/cli") declares and exports under this name. */
  async load<T>(project: string, name: string): Promise<T> {
    const declaration = new RegExp(`^export (?:async )?(?:const|function|class) ${name}\\b`, "m");
    const file = this.glob(`${project}/src/**/*.ts`).find((one) => declaration.test(this.read(one)));
    if (file === undefined) {
      throw new Error(
        `${project} exports no ${name}; if it was renamed or moved, update tools/repository/compatibility-*.ts`,
      );
    }
    const module = (await import(pathToFileURL(join(this.root, file)).href)) as Record<string, unknown>;
    return module[name] as T;
  }
}
