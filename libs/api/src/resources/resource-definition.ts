import type { z } from "zod";

/** One column of `kubectl get`. */
export interface PrinterColumn {
  readonly name: string;
  readonly type: "string" | "integer" | "boolean" | "date";
  readonly jsonPath: string;
  readonly description: string;
  /** Shown by `kubectl get -o wide` only. */
  readonly isWide?: boolean;
}

/** A part of a reference page: a paragraph or heading in Markdown, a table, or shell commands. */
export type PageBlock =
  | string
  | { readonly head: readonly string[]; readonly rows: readonly (readonly string[])[] }
  | { readonly shell: string };

/** The text of a resource's reference page, around its generated tables. Links are relative to docs/reference. */
export interface ResourcePage {
  /** Follows the resource's description. */
  readonly introduction: readonly PageBlock[];
  /** Follows the table of columns, and has its own headings, such as "## Conditions". */
  readonly sections: readonly PageBlock[];
  /** Follows the table of status fields. */
  readonly statusNotes?: readonly PageBlock[];
}

/** A custom resource. Its CustomResourceDefinition and its reference page are generated from this. */
export interface ResourceDefinition {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly scope: "Cluster" | "Namespaced";
  readonly description: string;
  readonly spec: z.ZodObject;
  /** The default for an object without a spec. */
  readonly specDefault?: Readonly<Record<string, unknown>>;
  readonly status: z.ZodObject;
  /** CEL rules on the whole object. Of `metadata`, they can access only the name. */
  readonly rules?: readonly { readonly rule: string; readonly message: string }[];
  readonly columns: readonly PrinterColumn[];
  /** Without this, the reference page has only the description and the tables. */
  readonly page?: ResourcePage;
}

/** The apiVersion of a resource's objects, such as "cluster-os.dev/v1alpha1". */
export function apiVersionOf(resource: Pick<ResourceDefinition, "group" | "version">): string {
  return `${resource.group}/${resource.version}`;
}
