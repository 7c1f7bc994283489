/** AWS clients for the commands that set up an account. Their calls reject with AwsError. */
import { type Client, createClient, PATIENT, type Target } from "../../../operations/aws-client";
import { AwsError } from "../../../operations/aws-error";

/** These commands send many calls at once, which AWS may throttle. */
export function connect<T extends Client>(Service: new (settings: object) => T, target: Target): T {
  return createClient(Service, target, {
    ...PATIENT,
    attempts: 5,
    explain: (action, error) => new AwsError(action, error),
  });
}

/** The items of all pages. */
export async function collect<Page, Item>(
  pages: AsyncIterable<Page>,
  pick: (page: Page) => readonly Item[] | undefined,
): Promise<readonly Item[]> {
  const items: Item[] = [];
  for await (const page of pages) items.push(...(pick(page) ?? []));
  return items;
}
