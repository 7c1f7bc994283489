// Re-exports the `BackupReplica` class, because programs written for Palisade 0.1.0 (commit 27aa7bf) import it from
// this path.
export * from "./storage/backup-replica";
