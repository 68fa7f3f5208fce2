/** Describes a single-layer container image by its entries. */
export interface ImageDescription {
  /** Name of its tarball, without extension. */
  readonly name: string;
  /** The full references under which it is imported. All point to the same content. */
  readonly references: readonly string[];
  readonly entries: readonly ImageEntry[];
  /** Absent if every user of the image specifies the command. */
  readonly entrypoint?: readonly string[];
}

/** Destinations are paths inside the image without a leading slash. */
export type ImageEntry =
  | { readonly kind: "file"; readonly destination: string; readonly source: string; readonly mode: number }
  | { readonly kind: "text"; readonly destination: string; readonly text: string }
  | { readonly kind: "link"; readonly destination: string; readonly target: string }
  | { readonly kind: "directory"; readonly destination: string; readonly mode: number };
