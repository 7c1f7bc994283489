# Accepted policy findings: docs/guides/policies.md. An entry that is malformed or expired fails the gate.
suppressions: []
