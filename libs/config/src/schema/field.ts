import { z } from "zod";

/** A field's text for the reference and for error messages. */
export interface FieldMeta {
  readonly description: string;
  /** The valid values, as the end of a sentence that starts with "write". */
  readonly write: string;
}

/** An optional field with its description for the reference, and the valid values for error messages. */
export function field<Schema extends z.ZodType>(
  schema: Schema,
  description: string,
  write: string,
): z.ZodOptional<Schema> {
  return schema.optional().meta({ description, write });
}

/** A string for which `problemOf` finds nothing. A problem continues a sentence that starts with the field's name. */
export function checkedString(problemOf: (text: string) => string | undefined): z.ZodString {
  return z.string().superRefine((text, context) => {
    const message = problemOf(text);
    if (message !== undefined) context.addIssue({ code: "custom", message, params: { isExplained: true } });
  });
}

export function metaOf(schema: z.ZodType | undefined): FieldMeta {
  const { description = "", write = "something else" } = (schema?.meta() ?? {}) as Partial<FieldMeta>;
  return { description, write };
}

export function unwrap(schema: z.ZodType): z.ZodType {
  return schema instanceof z.ZodOptional ? (schema.unwrap() as z.ZodType) : schema;
}

/** The fields of a mapping, or of the mappings in a list. Other schemas have none. */
export function subfieldsOf(schema: z.ZodType | undefined): Readonly<Record<string, z.ZodType>> {
  const inner = schema && unwrap(schema);
  if (inner instanceof z.ZodArray) return subfieldsOf(inner.element as z.ZodType);
  return inner instanceof z.ZodObject ? inner.shape : {};
}

/** The name of the subfield that `written` means, in upper or lower case. */
export function subfieldNamed(schema: z.ZodType | undefined, written: string): string | undefined {
  return Object.keys(subfieldsOf(schema)).find((name) => name.toLowerCase() === written.toLowerCase());
}
