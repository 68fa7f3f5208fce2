import { expect } from "chai";
import { renderConfig } from "../src/render.ts";
import { node } from "./fixtures.ts";
import { runBefore } from "./queue.ts";

describe("users' recurring jobs and sessions", () => {
  const result = runBefore("accounts.sh", { first: renderConfig("default", {}, [node("n-a")]).files });

  const table = [
    ["stops only the given users' recurring jobs", "queue", "ada once\nalan once\ngrace recurring"],
    [
      "keeps their entries as comments",
      "table",
      "#DISABLED: #SCRON --mem=10M --job-name=recurring\n#DISABLED: @yearly true",
    ],
    ["leaves an administrator's OOM score alone", "scores", "999\n1000"],
    ["gives a login room above the user's files, however large", "limits", "2048\n2176\n6128"],
    [
      "gives it room above the kernel's memory for many small files, with cgroup v2 and v1",
      "small-files",
      "2176\n2176",
    ],
    ["counts the files in memory from before a logout, once", "earlier-files", "196\n256\n128"],
    [
      "keeps /tmp and /dev/shm together to half of the memory over many logins, and restores their sizes",
      "many-logins",
      "64 64\n32 32\n64 64\nnosuid",
    ],
  ] as const;
  for (const [title, name, expected] of table)
    it(title, async () => expect(await result(name)).to.equal(expected));
});
