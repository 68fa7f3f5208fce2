import { AdmissionError } from "@cluster-os/admission";
import { CodecError, RecordError, SealError } from "@cluster-os/identity";
import { ZodError } from "zod";

const VALIDATION_ERRORS = [RecordError, SealError, CodecError, AdmissionError, ZodError];

/** Whether an error comes from validating untrusted bytes. Any other error is a bug and must be rethrown. */
export function isValidationError(error: unknown): boolean {
  return VALIDATION_ERRORS.some((type) => error instanceof type);
}
