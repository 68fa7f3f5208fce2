/** Submits 80 jobs as fast as possible to the directory in the first argument, and exits. */
import { submit } from "./slurm-writer.ts";

const directory = process.argv[2] ?? "";
for (let job = 1; job <= 80; job += 1) submit(directory, job, 1);
