# Findings that somebody answers for, until a day: docs/guides/policies.md. An entry that is malformed or expired fails the gate.
suppressions: []
