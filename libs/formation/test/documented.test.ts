import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import type { z } from "zod";
import { JoinResponse, JoinRequest } from "../src/admission/join-messages.ts";
import { Beacon } from "../src/discovery/beacon.ts";
import { RingRequest } from "../src/keyring/ring-message.ts";

const page = readFileSync(join(import.meta.dirname, "../../../docs/reference/records.md"), "utf8");

describe("the records reference page", () => {
  const records: readonly (readonly [string, z.ZodObject])[] = [
    ["beacon 1", Beacon],
    ["applicant 1", JoinRequest],
    ["answer 1", JoinResponse],
    ["ring-request 1", RingRequest],
  ];
  for (const [name, { shape }] of records)
    it(`lists every field of ${name}`, () => {
      const row = page.split("\n").find((line) => line.startsWith(`| ${name} |`)) ?? "";
      const documented = [...row.matchAll(/`([A-Za-z]+)`/g)].map(([, field]) => field);
      expect(documented).to.include.members(Object.keys(shape));
    });
});
