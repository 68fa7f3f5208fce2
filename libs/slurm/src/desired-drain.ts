/** A node on which no new job should start. The reason starts with a prefix that identifies its owner. */
export interface DesiredDrain {
  readonly node: string;
  readonly reason: string;
}
