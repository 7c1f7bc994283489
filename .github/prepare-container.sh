#!/usr/bin/env bash
# Prepares the Debian 12 container of a workflow for .ci/run and .ci/long. Its image has Go.
set -euo pipefail

apt-get update -qq
apt-get install -y --no-install-recommends \
  bzip2 default-jdk-headless e2fsprogs iproute2 jq libicu72 maven netbase openssl procps python3 python3-pip \
  python3-venv unzip xz-utils

# Git rejects a repository that belongs to another user, here the runner's.
chown -R root: "$GITHUB_WORKSPACE"
