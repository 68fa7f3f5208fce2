import { z } from "zod";

export const SupportReportRequest = z.object({ node: z.string().max(64).describe("The name of a member.") });
export type SupportReportRequest = z.infer<typeof SupportReportRequest>;

export const SupportReportResponse = z.object({
  report: z
    .string()
    .describe("The output of `cluster-os support-bundle --report` on that node, as gzip in base64."),
});
export type SupportReportResponse = z.infer<typeof SupportReportResponse>;
