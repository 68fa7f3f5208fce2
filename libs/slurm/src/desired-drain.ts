/** A node on which no new job is to begin, and why: the reason begins with its owner. */
export interface WishedDrain {
  readonly node: string;
  readonly reason: string;
}
