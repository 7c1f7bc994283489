/** An error whose message is written for the user, and is printed as it is. */
export class ExpectedError extends Error {
  override readonly name = "ExpectedError";
}
