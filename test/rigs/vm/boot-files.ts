/** What a virtual machine boots from: Debian's kernel, a root file system with Talos' programs, and an empty disk. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { builtProgram, LAB_FOLDER, LabError, talosSources } from "../lab/programs";

/** Programs of this machine, with their Debian packages. */
const HOST_PACKAGES: Readonly<Record<string, string>> = {
  cpio: "cpio",
  depmod: "kmod",
  dnsmasq: "dnsmasq-base",
  ip: "iproute2",
  kill: "procps",
  mksquashfs: "squashfs-tools",
  objcopy: "binutils",
  openssl: "openssl",
  "qemu-system-x86_64": "qemu-system-x86",
  sgdisk: "gdisk",
  xz: "xz-utils",
};

export interface BootFiles {
  readonly kernel: string;
  readonly initrd: string;
  readonly root: string;
  readonly disk: string;
}

/** Throws one error that names everything this machine lacks. */
export function checkHost(): void {
  const folders = (process.env["PATH"] ?? "").split(":");
  const missing = Object.entries(HOST_PACKAGES)
    .filter(([program]) => !folders.some((folder) => existsSync(join(folder, program))))
    .map(([, name]) => name);
  const install = `apt-get update && apt-get install --no-install-recommends ${missing.join(" ")}`;
  const problems = [
    ...(process.getuid?.() === 0 && process.arch === "x64" ? [] : ["run it as root on Debian 12 for x86-64"]),
    ...(existsSync("/dev/net/tun") ? [] : ["/dev/net/tun is missing; run: modprobe tun"]),
    ...(missing.length === 0 ? [] : [`programs are missing; run: ${install}`]),
  ];
  if (problems.length > 0) throw new LabError(["the virtual machine cannot start:", ...problems].join("\n  "));
}

/** Writes to `folder`, except for the downloads, which later runs share. */
export function writeBootFiles(folder: string): BootFiles {
  const downloads = downloadPackages();
  const programs = ["machined", "containerd", "containerd-shim-runc-v2"].map(builtProgram);
  runScript("assemble.sh", [downloads, talosSources(), ...programs], folder);
  return {
    kernel: join(downloads, "vmlinuz"),
    initrd: join(folder, "initrd"),
    root: join(folder, "root.squashfs"),
    disk: join(folder, "disk"),
  };
}

function downloadPackages(): string {
  const script = readFileSync(join(__dirname, "download.sh"));
  const folder = join(LAB_FOLDER, "packages", `vm-${createHash("sha256").update(script).digest("hex").slice(0, 12)}`);
  if (existsSync(folder)) return folder;
  // An interrupted download is never used.
  const partial = `${folder}.partial`;
  rmSync(partial, { recursive: true, force: true });
  mkdirSync(partial, { recursive: true });
  runScript("download.sh", [], partial);
  renameSync(partial, folder);
  return folder;
}

function runScript(name: string, args: readonly string[], cwd: string): void {
  const { status, stderr } = spawnSync("bash", [join(__dirname, name), ...args], { cwd, encoding: "utf8" });
  if (status !== 0) throw new LabError(`test/rigs/vm/${name} failed:\n${stderr}`);
}
