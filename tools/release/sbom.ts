import { randomUUID } from "node:crypto";
import type { Component } from "../licenses/components.ts";

/** A file of the release. */
export interface Artifact {
  readonly name: string;
  readonly sha256: string;
  /** The third-party software in it. */
  readonly components: readonly Component[];
  /** The names of the other artifacts that are installed in it. */
  readonly includes: readonly string[];
}

/** A CycloneDX 1.6 document. Its dependency graph shows which artifact contains which component. */
export function renderSbom(version: string, artifacts: readonly Artifact[], now: Date): object {
  const libraries = new Map(artifacts.flatMap(({ components }) => components).map((one) => [one.purl, one]));
  return {
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    serialNumber: `urn:uuid:${randomUUID()}`,
    version: 1,
    metadata: {
      timestamp: now.toISOString(),
      component: {
        "bom-ref": "cluster-os",
        type: "operating-system",
        name: "cluster-os",
        version,
        licenses: [{ expression: "Apache-2.0" }],
      },
    },
    components: [
      ...artifacts.map(({ name, sha256 }) => ({
        "bom-ref": name,
        type: "file",
        name,
        version,
        hashes: [{ alg: "SHA-256", content: sha256 }],
      })),
      ...[...libraries.values()]
        .sort((left, right) => (left.purl < right.purl ? -1 : 1))
        .map(({ name, version, purl, license }) => ({
          "bom-ref": purl,
          type: "library",
          name,
          version,
          purl,
          ...(license !== undefined && { licenses: [{ expression: license }] }),
        })),
    ],
    dependencies: [
      { ref: "cluster-os", dependsOn: artifacts.map(({ name }) => name) },
      ...artifacts.map(({ name, components, includes }) => ({
        ref: name,
        dependsOn: [...new Set([...includes, ...components.map(({ purl }) => purl)])].sort(),
      })),
    ],
  };
}
