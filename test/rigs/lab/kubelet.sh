#!/bin/busybox sh
# Runs in place of the kubelet, which sets kernel parameters for the whole machine. Here it gets files of its own instead.
set -e
mkdir -p /mnt/parameters
mount -t tmpfs tmpfs /mnt/parameters
for parameter in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  path=${parameter%=*}
  file=/mnt/parameters/$(echo "$path" | tr / _)
  echo "${parameter#*=}" >"$file"
  mount --bind "$file" "/proc/sys/$path"
done
exec /usr/local/libexec/kubelet "$@"
