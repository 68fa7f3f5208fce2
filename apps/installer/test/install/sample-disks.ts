import type { Contents, InspectedDisk } from "@cluster-os/disks";
import type { Choice } from "../../src/install/choice.ts";

const CONTENTS = {
  blank: { kind: "blank" },
  unfinished: { kind: "unfinished" },
  installed: { kind: "installed" },
  data: { kind: "data", summary: 'ntfs "Windows" 499 GB', ours: false },
  damaged: { kind: "data", summary: "a damaged installation", ours: true },
  unreadable: { kind: "unreadable", reason: "I/O error" },
  stick: { kind: "installer" },
} satisfies Record<string, Contents>;

export function disk(
  name: string,
  contents: keyof typeof CONTENTS,
  gb = 500,
  more: Partial<InspectedDisk> = {},
): InspectedDisk {
  return {
    path: `/dev/${name}`,
    bytes: gb * 1e9,
    sectorBytes: 512,
    model: "Model",
    serial: `SN-${name}`,
    ids: [`ata-Model_${name}`],
    nvme: name.startsWith("nvme"),
    removable: false,
    readOnly: false,
    contents: CONTENTS[contents],
    ...more,
  };
}

export function summary(choice: Choice): string {
  if (choice.action === "stop") return `stop: ${choice.problem}`;
  const disks = choice.action === "ask" ? choice.disks : [choice.disk];
  return `${choice.action} ${disks.map(({ path }) => path.slice(5)).join(" ")}`;
}
