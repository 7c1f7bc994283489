#!/bin/bash
# assemble.sh DOWNLOADS TALOS MACHINED PROGRAM...
# Writes `root.squashfs`, `initrd` and `disk` to the current folder. DOWNLOADS is the result of download.sh, and TALOS has
# Talos' sources.
set -euo pipefail
umask 022
here=$(dirname "$(realpath "$0")")
downloads=$1 talos=$2 machined=$3
shift 3
debian=$downloads/userland/usr

mkdir -p root/usr/{bin,lib} && cd root
cp -a "$debian"/bin/* usr/bin/
cp -a --remove-destination "$debian"/sbin/* usr/bin/
cp -a "$debian"/lib/{x86_64-linux-gnu,udev} "$downloads/modules/lib/modules" usr/lib/
ln -s x86_64-linux-gnu/ld-linux-x86-64.so.2 usr/lib/
# Talos looks for modules under the name of its own kernel.
kernel=$(sed -n 's/.*DefaultKernelVersion = "\(.*\)"/\1/p' "${talos%@*}/pkg/machinery@${talos##*@}/constants/constants.go")
ln -s "$(ls usr/lib/modules)" "usr/lib/modules/$kernel"

# The layout of Talos' image.
for link in bin:usr/bin sbin:usr/bin lib:usr/lib lib64:usr/lib usr/sbin:bin usr/lib64:lib; do ln -s "${link#*:}" "${link%:*}"; done
mkdir -p boot/EFI proc sys dev run system tmp var mnt root .extra opt/{cni/bin,containerd/{bin,lib}} \
  usr/{etc,libexec/kubernetes,share/{zoneinfo/Etc,spdx},lib/{firmware,systemd/network},local/lib/kubelet/credentialproviders} \
  etc/{containerd,cri/conf.d/hosts,kubernetes/manifests,cni,ssl/certs,lvm,selinux/targeted/contexts/files}
find usr/lib/udev/rules.d -type f \( -name '*dmi*' -o ! \( -name '*dm*' -o -name '*block*' -o -name '*storage.rules' -o -name '*net-setup*' \) \) -delete
for file in containerd.toml:etc/containerd/config.toml cri-containerd.toml:etc/cri/containerd.toml \
  cri-plugin.part:etc/cri/conf.d/00-base.part lvm.conf:etc/lvm/ nfsmount.conf:etc/ zoneinfo/Etc/UTC:usr/share/zoneinfo/Etc/ \
  udevd/99-default.link:usr/lib/systemd/network/ udevd/99-talos.rules:usr/lib/udev/rules.d/; do
  install -m 644 "$talos/hack/${file%:*}" "${file#*:}"
done
touch usr/lib/udev/hwdb.bin etc/extensions.yaml etc/selinux/targeted/contexts/files/file_contexts
printf 'NAME="Talos"\nID=talos\nVERSION_ID=%s\n' "${talos##*@}" >etc/os-release
ln -s /usr/share/zoneinfo/Etc/UTC etc/localtime
ln -s ca-certificates.crt etc/ssl/certs/ca-certificates
for link in etc/pki etc/ca-certificates usr/share/ca-certificates; do ln -s /etc/ssl "$link"; done
install "$machined" usr/bin/init
install "$@" usr/bin/
for name in poweroff shutdown reboot dashboard sandboxd; do ln -sf init "usr/bin/$name"; done
ln -sf kmod usr/bin/modprobe
ln -sf xtables-nft-multi usr/bin/iptables

# Where Debian's programs differ from those of Talos. There is no hardware database to update, and an event for every
# device would exceed Talos' limit of 55 seconds under emulation:
mv usr/bin/udevadm usr/lib/udev/ && ln -sf ../lib/udev/udevadm usr/bin/systemd-udevd
install /dev/stdin usr/bin/udevadm <<'END'
#!/bin/busybox sh
case $1 in hwdb) exit ;; trigger) set -- "$@" --subsystem-match=block --subsystem-match=net ;; esac
exec /usr/lib/udev/udevadm "$@"
END
# Talos formats with the defaults of xfsprogs 6.18, which add two features to those of 6.12:
mkdir -p usr/share/xfsprogs/mkfs
sed -E 's/^(exchange|parent)=0/\1=1/' "$debian/share/xfsprogs/mkfs/lts_6.12.conf" >usr/share/xfsprogs/mkfs/lts_6.18.conf
# Talos kills cryptsetup after 20 seconds, and never recovers if the volume was open by then. Emulated, Argon2 at its
# usual cost takes longer, and so can the wait for udev to create the link:
mv usr/bin/cryptsetup usr/lib/
install /dev/stdin usr/bin/cryptsetup <<'END'
#!/bin/busybox sh
/bin/busybox renice -20 -p $$ >/dev/null 2>&1
case $1 in luksFormat | luksAddKey) set -- "$@" --pbkdf-memory 1024 --pbkdf-force-iterations 4 ;; esac
[ "$1" = luksOpen ] || exec /usr/lib/cryptsetup "$@"
DM_DISABLE_UDEV=1 /usr/lib/cryptsetup "$@" || exit
for device in /sys/block/dm-*; do
  read -r name <"$device/dm/name"
  [ "$name" != "$3" ] || /bin/busybox ln -sf "../${device##*/}" "/dev/mapper/$3"
done
END
cd ..
# Not compressed, to spare the emulated processor.
mksquashfs root root.squashfs -noappend -quiet -no-progress -all-root -noI -noD -noF -noX

mkdir -p initramfs/{bin,dev,root}
cp "$debian/bin/busybox" initramfs/bin/
install "$here/init.sh" initramfs/init
find "$downloads/modules" \( -name virtio_blk.ko -o -name squashfs.ko \) -exec cp {} initramfs/ \;
(cd initramfs && find . | cpio --quiet -o -H newc) >initrd
rm -r root initramfs

# The partitions of Talos' cloud image, on a larger volume. Talos adds STATE and EPHEMERAL when it has a configuration.
truncate -s 8G disk
sgdisk -n 1:0:+2101M -t 1:ef00 -c 1:EFI -n 2:0:+1M -t 2:ef02 -c 2:BIOS -n 3:0:+2000M -c 3:BOOT -n 4:0:+1M -c 4:META disk >/dev/null
truncate -s 20G disk
