/** The declaration of a command. Parsing, help, completion and the manual are all derived from it. */
import type { Context } from "../cluster/context.ts";
import type { Print } from "../output/printer.ts";

/** Help texts by spelling: "--yes", "-f, --file FILE", or "--group NAME..." for a flag that can be repeated. */
export type Flags = Readonly<Record<string, string | { help: string; choices: readonly string[] }>>;

type NameOf<K> = K extends `${string}--${infer N}` ? (N extends `${infer M} ${string}` ? M : N) : never;
type ValueOf<K> = K extends `${string}...`
  ? string[]
  : K extends `${string}--${string} ${string}`
    ? string
    : true;

/** The flags that were given, by their long names. */
export type Values<F extends Flags> = {
  readonly [K in keyof F as NameOf<K>]?: F[K] extends { choices: readonly (infer V)[] } ? V : ValueOf<K>;
};

type Word<S> = S extends `${string}...${string}` ? string[] : S extends `[${string}` ? [string?] : [string];
type Words<S> = S extends `${infer First} ${infer Others}` ? [...Word<First>, ...Word<Others>] : Word<S>;

/** A parsed command line. */
export interface Input<F = Readonly<Record<string, unknown>>, A = readonly string[]> {
  readonly flags: F;
  readonly args: A;
  /** The words after "--", if the command's arguments declare it. */
  readonly rest: readonly string[] | undefined;
  /** The whole line as it was typed. */
  readonly argv: readonly string[];
  readonly print: Print;
}

export interface Command<C extends Context = Context, I = Input> {
  /** One line for the list of commands. */
  readonly summary: string;
  /** Text that is wrapped again. An empty line ends a paragraph, and an indented line stays as it is. */
  readonly details?: readonly string[];
  /** For example "NAME [USER...]" or "N [-- COMMAND...]". */
  readonly args?: string;
  /** What completion offers as an argument. */
  readonly choices?: readonly string[];
  /** The error for an extra argument that may be a secret, and so must not be quoted. */
  readonly excessError?: string;
  /** Subcommands accept them too, on either side of their name, but list only their own. */
  readonly flags?: Flags;
  /** What follows the command's name in its example. */
  readonly example?: string;
  /** Treats flags as arguments. */
  readonly verbatim?: "all" | "except-help";
  /** Leaves it out of lists of commands. */
  readonly isHidden?: boolean;
  /** The heading under which the help lists it. */
  readonly group?: string;
  readonly commands?: Readonly<Record<string, Command<C>>>;
  /** Returns the exit code, which defaults to 0. Without it, a subcommand is required. */
  readonly run?: (input: I, context: C) => Promise<number | void> | void;
}

/** Infers the types of a command's input from its flags and arguments. */
export function command<const F extends Flags, A extends string, C extends Context = Context>(
  declaration: Command<C, NoInfer<Input<Values<F>, Words<A>>>> & { readonly flags?: F; readonly args?: A },
): Command<C> {
  return declaration as unknown as Command<C>;
}

export const OUTPUT = {
  "-o, --output FORMAT": { help: "the output format", choices: ["text", "json"] },
} as const;
export const NO_WAIT = { "--no-wait": "do not wait for the nodes that are up" };
