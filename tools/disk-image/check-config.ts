/** Validates the config file for a stick, and prints the file mode for images that contain it: `check-config.ts FILE`. */
import { readFile } from "node:fs/promises";
import { ConfigFileError, decodeConfigFile, parseConfigFile } from "@cluster-os/config";

const [path = ""] = process.argv.slice(2);
try {
  const bytes = await readFile(path).catch(({ code }: NodeJS.ErrnoException) => {
    throw new ConfigFileError(path, [{ message: `it cannot be read (${code}); check the path in CONFIG` }]);
  });
  const { joinKey, wifi } = parseConfigFile(decodeConfigFile(bytes), path);
  console.log(joinKey === undefined && wifi?.password === undefined ? "644" : "600");
} catch (error) {
  if (!(error instanceof ConfigFileError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
