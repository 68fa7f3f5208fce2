/** The installer's interface to the user at the console. */
export interface Screen {
  /** Shows a line and logs it. */
  show(line: string): void;
  /** Logs a line without showing it. */
  log(line: string): void;
  /** Shows the prompt and waits for a line typed after it. Returns undefined when the time is up. */
  ask(prompt: string, timeoutMs?: number): Promise<string | undefined>;
}

/** Returns a function that reports a fraction from 0 to 1, as one line for each new multiple of 10%. */
export function progressLines(screen: Pick<Screen, "show">, activity: string): (fraction: number) => void {
  let shown = -1;
  return (fraction) => {
    const percent = Math.min(10, Math.max(0, Math.floor(fraction * 10))) * 10;
    if (percent <= shown) return;
    shown = percent;
    screen.show(`${activity}: ${percent}%`);
  };
}

/** Replaces control characters. Disk models and labels are foreign text and must not control the terminal. */
export function printable(line: string): string {
  return line.replace(/\p{Cc}/gu, " ");
}
