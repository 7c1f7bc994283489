# Accepted policy findings: node_modules/palisade/docs/guides/policies.md. An entry that is malformed or expired fails the gate.
suppressions: []
