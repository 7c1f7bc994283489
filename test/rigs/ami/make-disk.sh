#!/bin/sh
# Writes disk.raw.br and signing-cert.pem: a small disk in Talos' dual-boot layout, with a signed kernel image that
# has no kernel. Needs gdisk, dosfstools, mtools, xfsprogs, binutils and sbsigntool.
set -eu
out=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cd "$work"

printf 'NAME="Talos"\nID=talos\nVERSION_ID=v1.14.1\n' > osrel
printf 'talos.platform=aws console=ttyS0' > cmdline
# Zeros inside a file, which must be uploaded.
head -c 2M /dev/zero > initrd
printf 'no code' > text
objcopy -I binary -O elf64-x86-64 --rename-section .data=.text text text.o
ld -m i386pep --subsystem 10 --image-base 0 -e 0 -s -o empty.efi text.o
objcopy --add-section .osrel=osrel --change-section-vma .osrel=0x20000 \
  --add-section .cmdline=cmdline --change-section-vma .cmdline=0x30000 \
  --add-section .initrd=initrd --change-section-vma .initrd=0x40000 empty.efi uki.efi
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=example -days 36500 -keyout key.pem -out "$out/signing-cert.pem"
sbsign --key key.pem --cert "$out/signing-cert.pem" --output signed.efi uki.efi

truncate -s 34M efi
mkfs.vfat -F 32 -s 1 -n EFI efi
mmd -i efi ::EFI ::EFI/boot ::EFI/Linux
mcopy -i efi osrel ::EFI/boot/BOOTX64.efi
mcopy -i efi signed.efi ::EFI/Linux/Talos-v1.14.1.efi

# With these variables, as in XFS' own tests, mkfs.xfs creates a file system below 300 MB.
truncate -s 32M boot
printf 'none\n0 0\nd--755 0 0\ninitramfs.xz ---644 0 0 initrd\n$\n' > proto
TEST_DIR=1 TEST_DEV=1 QA_CHECK_FS=1 mkfs.xfs -q -L BOOT -p proto boot

truncate -s 80M disk
sgdisk -n 1:1M:+34M -t 1:ef00 -c 1:EFI -n 2:0:+1M -t 2:ef02 -c 2:BIOS -n 3:0:+32M -c 3:BOOT -n 4:0:+1M -c 4:META disk
dd if=efi of=disk bs=1M seek=1 conv=notrunc
dd if=boot of=disk bs=1M seek=36 conv=notrunc
node -e 'process.stdout.write(zlib.brotliCompressSync(fs.readFileSync("disk"), { params: { 1: 9 } }))' > "$out/disk.raw.br"
