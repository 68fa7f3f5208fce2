import { join } from "node:path";
import { expect } from "chai";
import { sh } from "./bench.ts";

const SCRIPT = join(import.meta.dirname, "../../../../infra/image/boot/fetch-medium.sh");

describe("the memory check of a network boot", () => {
  /** What a PC shows and does when the kernel leaves it `totalMib`, of which 200 MiB are in use. */
  function check(totalMib: number): string {
    const pc = `. "$1"; total_mib=$2
      memory_mib() { if [ "$1" = MemTotal ]; then echo "$total_mib"; else echo $((total_mib - 200)); fi; }
      show_message() { printf '%s\\n' "$@"; }; sleep() { :; }; poweroff() { echo off; exit; }
      check_memory 1900000000 && echo continues`;
    return sh("sh", ["-c", pc, "sh", SCRIPT, String(totalMib)]);
  }

  it("accepts a PC with 3 GiB", () => {
    expect(check(2900)).to.equal("continues");
  });

  it("reports what a PC with 2 GiB needs, and powers it off", () => {
    expect(check(1950)).to.match(/^Installation stopped: this PC has 1950 MiB .* needs 2651 MiB[^]*\noff$/);
  });
});
