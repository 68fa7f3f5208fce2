import { z } from "zod";

/**
 * A validation rule that a schema cannot express: CEL for the API server, a function for zod, and one message
 * for both.
 */
export interface Rule<Value> {
  readonly cel: string;
  readonly holds: (value: Value) => boolean;
  readonly message: string;
  /** The path below the schema at which zod reports it. The API server reports it on the schema itself. */
  readonly path?: readonly string[];
}

/** A CEL-only rule. It needs something that zod cannot see, such as the previous object. */
export interface TransitionRule {
  readonly cel: string;
  readonly message: string;
}

/** Adds rules to a schema, so that zod and the API server apply the same checks with the same messages. */
export function withRules<Schema extends z.ZodType>(
  schema: Schema,
  rules: readonly (Rule<z.output<Schema>> | TransitionRule)[],
): Schema {
  let refined = schema;
  for (const rule of rules) {
    if (!("holds" in rule)) continue;
    const { holds, message, path } = rule;
    refined = refined.refine(holds, { message, ...(path && { path: [...path] }) });
  }
  return refined.meta({
    "x-kubernetes-validations": rules.map(({ cel, message }) => ({ rule: cel, message })),
  });
}

/** A rule that a string matches `pattern`. */
export function matching(pattern: RegExp, message: string): Rule<string> {
  return { cel: `self.matches(r"${pattern.source}")`, holds: (text) => pattern.test(text), message };
}

/**
 * A string that must match `pattern`. Both zod and the API server report `message` instead of the regular
 * expression.
 */
export function patternString(pattern: RegExp, maxLength: number, message: string) {
  return withRules(z.string().min(1).max(maxLength), [matching(pattern, message)]);
}
