# Findings that somebody answers for, until a day: docs/guides/policies.md. An entry that is malformed, expired or finds nothing any more fails the gate.
suppressions: []
