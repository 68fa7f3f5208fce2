/** An HTTP error whose message is shown to the user in the browser. */
export class Rejection extends Error {
  override readonly name = "Rejection";
  readonly status: number;
  readonly retryAfterS: number | undefined;

  constructor(status: number, message: string, retryAfterS?: number) {
    super(message);
    this.status = status;
    this.retryAfterS = retryAfterS;
  }
}

export function tooManyAttempts(waitMs: number): Rejection {
  const seconds = Math.ceil(waitMs / 1000);
  return new Rejection(429, `Too many attempts. Try again in ${seconds} s.`, seconds);
}
