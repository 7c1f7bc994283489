/** What a run costs. The figures are those of docs/guides/getting-started.md. */
export const PRICE = `The environment costs about 0.25 USD an hour in eu-west-1 until destroy has
ended, without traffic, logs and requests. If the account has a trail already,
CloudTrail also bills the events of the second one. Two KMS keys (1 USD a month
each), the state bucket and the disk that rebuild keeps stay until you remove
them. Allow two hours, which is an estimate. Your credentials must last that
long, or destroy fails.`;
