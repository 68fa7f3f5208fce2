/** Replaces the file at the given path. Tests run it in a private mount namespace. */
import { writeFileAtomic } from "../src/drivers/index.ts";

const [, , path] = process.argv;
if (path === undefined) throw new Error("a path is missing: write-one.ts PATH");
await writeFileAtomic(path, "new\n", { mode: 0o644 });
