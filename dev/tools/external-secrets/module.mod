// This file takes the place of the go.mod of External Secrets, so that the go.mod beside it decides every version.
module github.com/external-secrets/external-secrets

go 1.24.2
