#!/bin/busybox sh
# Takes the place of Talos' initramfs: drivers, pseudo file systems, then machined.
b=/bin/busybox
# Without this variable, machined would use the link-local metadata address.
[ -n "$AWS_EC2_METADATA_SERVICE_ENDPOINT" ] || $b poweroff -f
$b mount -t devtmpfs dev /dev
$b insmod /virtio_blk.ko
$b insmod /squashfs.ko
until $b mount -t squashfs -o ro /dev/vda /root; do $b sleep 1; done
$b mount --move /dev /root/dev
$b mount -t proc proc /root/proc
$b mount -t sysfs sys /root/sys
# Talos' kernel has most of these built in.
$b chroot /root /usr/bin/modprobe -a overlay configfs xfs dm_crypt xts aesni_intel loop nvme virtio_net button evdev \
  br_netfilter nf_tables nf_conntrack nft_ct nft_limit nft_compat
for pair in tmpfs:dev/shm devpts:dev/pts hugetlbfs:dev/hugepages bpf:sys/fs/bpf securityfs:sys/kernel/security \
  tracefs:sys/kernel/tracing configfs:sys/kernel/config debugfs:sys/kernel/debug; do
  $b mkdir -p "/root/${pair#*:}"
  $b mount -t "${pair%:*}" none "/root/${pair#*:}"
done
$b mount --make-rshared /root
export GRPC_ENFORCE_ALPN_ENABLED=false TCELL_MINIMIZE=1
exec $b switch_root /root /sbin/init
