/** A signal that aborts when `outer` does or when a timeout expires. The timeout can be restarted. */
export class Deadline implements Disposable {
  readonly #controller = new AbortController();
  readonly #outer: AbortSignal | undefined;
  readonly #onOuter = (): void => this.#controller.abort();
  #timer: NodeJS.Timeout | undefined;
  #isOver = false;

  constructor(outer: AbortSignal | undefined, ms: number) {
    this.#outer = outer;
    if (outer?.aborted) this.#controller.abort();
    outer?.addEventListener("abort", this.#onOuter, { once: true });
    this.restart(ms);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Whether the timeout has expired. An abort of `outer` does not set this. */
  get hasExpired(): boolean {
    return this.#isOver;
  }

  /** Restarts the timer with a timeout of `ms` milliseconds. */
  restart(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#isOver = true;
      this.#controller.abort();
    }, ms);
  }

  /** Restarts the timer with the same timeout. It is cheap enough to call for every chunk of a stream. */
  refresh(): void {
    this.#timer?.refresh();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#outer?.removeEventListener("abort", this.#onOuter);
  }
}
