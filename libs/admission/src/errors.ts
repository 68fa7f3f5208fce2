/** A record has a valid signature but invalid content. The message contains no secrets. */
export class AdmissionError extends Error {
  override readonly name = "AdmissionError";
}
