/** A problem that ends an attempt to install. The message describes the failure, and `advice` the remedy. */
export class InstallError extends Error {
  override readonly name = "InstallError";
  readonly advice: readonly string[];

  constructor(message: string, ...advice: readonly string[]) {
    super(message);
    this.advice = advice;
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
