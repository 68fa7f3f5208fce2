/** A condition without its type and times. */
export interface ConditionResult {
  readonly status: "True" | "False" | "Unknown";
  readonly reason: string;
  readonly message: string;
}
