/** A stack file that was copied from a sample would write backups that nobody can read, and the restore test would pass. */
import { SAMPLE_RECIPIENTS } from "../../config/schema/backups-schema";
import { spellDocs } from "../../policy/spelling";

/** AWS uses these in its documentation, and so do the samples. */
const SAMPLE_ACCOUNTS = ["111122223333", "444455556666"];

interface Subject {
  readonly account: { readonly id: string };
  readonly backups?: { readonly recipients: readonly string[] } | undefined;
}

/** Returns the problem, if a real account has a recipient of the samples. */
export function describeSampleRecipients({ account, backups }: Subject): string | undefined {
  if (backups === undefined || SAMPLE_ACCOUNTS.includes(account.id)) return undefined;
  const samples = Object.values(SAMPLE_RECIPIENTS).filter((sample) => backups.recipients.includes(sample));
  if (samples.length === 0) return undefined;
  return `palisade:backups: has recipients of the samples, whose identities nobody has, got ${samples.join(", ")}; make your own with age-keygen (${spellDocs("docs/guides/backups.md")})`;
}
