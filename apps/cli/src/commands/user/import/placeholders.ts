/** Recognizes the rows of a gradebook that are not people. */
import type { Row, Sheet } from "./sheet.ts";

const LABEL =
  /^(points( possible)?|date|((class|group|overall) )?average|(grand |sub)?totals?|sum|count):?$/i;
/** The logins of Canvas's test student and Blackboard's preview user, in any language. */
const TEST_LOGIN = /^[0-9a-f]{40}$|_previewuser$/i;
/** Canvas's and Brightspace's. In a list that was written by hand, such an account is wanted. */
const TEST_NAME = /^(zz)?(test|demo) (zz)?student$|^(zz)?student,? (zz)?(test|demo)$/i;
const EXPORT_HEADING = /^(sis.?login.?id|end.?of.?line.?indicator)$/i;

export function isPerson({ cells, hasBadQuote }: Row, { header, columns }: Sheet): boolean {
  if (hasBadQuote) return true;
  const first = cells.find(Boolean) ?? "";
  const used = cells.filter((cell, at) => cell !== "" && columns[at] !== undefined);
  const isExport = (): boolean => header.cells.some((cell) => EXPORT_HEADING.test(cell));
  // Such as Canvas's row of posting policies. Elsewhere, an ignored column may hold a person's name.
  if (used.length === 0 && isExport()) return false;
  // Sum and Date are also surnames, so a label must be the only word.
  const [label = first, other] = used.filter((cell) => /\p{L}/u.test(cell));
  if (LABEL.test(label) && other === undefined && (label === first || used.length === 1)) return false;
  if (TEST_LOGIN.test(cells[columns.indexOf("userName")] ?? "")) return false;
  const name = cells.filter((_, at) => /^(full|first|last)Name$/.test(columns[at] ?? "")).join(" ");
  return !(TEST_NAME.test(name) && isExport());
}
