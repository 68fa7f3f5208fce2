/** Formats a table for docs/reference/measurements.md. Columns whose header ends with a unit in parentheses are right-aligned. */
export function markdownTable(headers: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |\n`;
  return (
    line(headers) +
    line(headers.map((header) => (header.endsWith(")") ? "---:" : "---"))) +
    rows.map(line).join("")
  );
}
