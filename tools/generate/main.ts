/** Writes the files that are generated from the zod schemas. tools/test/generated.test.ts fails if they are stale. */
import { join, resolve } from "node:path";
import { writeFileIfChanged } from "@cluster-os/std/drivers";
import { generatedFiles } from "./generated.ts";

const root = resolve(import.meta.dirname, "../..");
for (const [path, content] of generatedFiles()) {
  const isNew = await writeFileIfChanged(join(root, path), content, { mode: 0o644 });
  console.log(`${isNew ? "wrote    " : "unchanged"} ${path}`);
}
