/**
 * An EC2 instance in QEMU, with software emulation. Talos' machined is its PID 1, on the AWS platform. Every process runs
 * in a lab's namespaces, so it has no egress and ends with the lab.
 */
import { randomBytes, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab, LabNode } from "../lab/lab";
import { readState, writeState } from "../lab/lab-state";
import { readableByAll } from "../lab/node-files";
import { LabError } from "../lab/programs";
import { until } from "../lab/until";
import { type BootFiles, writeBootFiles } from "./boot-files";
import { MIRROR_HOST, type MirrorKeys, writeMirror } from "./mirror";
import type { MockSettings } from "./vpc-mocks";

/** The lab's resolver (dev/tools/lab/vpc), and the time server of every machine configuration. */
const RESOLVER = "169.254.169.253";
const TIME_SERVER = "169.254.169.123";
const MAC = "02:00:00:00:00:10";

const KERNEL_ARGUMENTS = [
  "talos.platform=aws console=tty1 console=ttyS0 net.ifnames=0 nvme_core.io_timeout=4294967295 slab_nomerge pti=on",
  "consoleblank=0 printk.devkmsg=on",
  // Built into Talos' kernel, and required by the kubelet.
  "oops=panic",
  // For emulation. Talos requires pti=on and reads the first value, but the kernel takes the last.
  "tsc=reliable no_timer_check pti=off mitigations=off init_on_alloc=0 selinux=0 talos.dashboard.disabled=1",
];

export class Instance {
  readonly id = `i-0${randomBytes(8).toString("hex")}`;
  readonly launched = new Date();
  readonly address: string;
  readonly hostname: string;
  readonly files: BootFiles;
  /** The keys of the encrypted volumes derive from it. */
  readonly #uuid = `ec2${randomUUID().slice(3)}`;
  readonly #lab: Lab;
  readonly #folder: string;
  /** Also the address of the metadata service and the mirror. */
  readonly #router: string;

  private constructor(lab: Lab, { address }: LabNode) {
    this.#lab = lab;
    this.#folder = join(lab.folder, "vm");
    this.address = address.replace(/\/.*/, "");
    this.hostname = `ip-${this.address.replaceAll(".", "-")}.${readState(lab.folder).domain}`;
    this.#router = this.address.replace(/\d+$/, "1");
    mkdirSync(this.#folder);
    writeFileSync(this.#getPath("console"), "");
    this.files = writeBootFiles(this.#folder);
  }

  /** Creates the lab's only instance, with an empty disk and without power. */
  static async create(lab: Lab, node: LabNode, zone: string, keys: MirrorKeys): Promise<Instance> {
    const instance = new Instance(lab, node);
    await instance.#connect(node);
    await instance.#startMocks(node, zone, keys);
    return instance;
  }

  /** Everything on the serial port since the launch. */
  get console(): string {
    return this.#read("console");
  }

  get mirrorLog(): string {
    return readFileSync(join(this.#lab.folder, "vpc-mocks.log"), "utf8");
  }

  async powerOn(): Promise<void> {
    const { kernel, initrd, root, disk } = this.files;
    const metadata = `AWS_EC2_METADATA_SERVICE_ENDPOINT=http://${this.#router}`;
    const escapePath = (path: string): string => path.replaceAll(",", ",,");
    await this.#run("qemu-system-x86_64", [
      // A second emulated processor is slower on a busy machine.
      ...["-accel", "tcg,tb-size=1024", "-machine", "q35", "-cpu", "max,la57=off", "-smp", "1", "-m", "4096"],
      ...["-nodefaults", "-display", "none", "-daemonize", "-pidfile", this.#getPath("pid")],
      ...["-uuid", this.#uuid, "-smbios", "type=1,manufacturer=Amazon EC2", "-device", "virtio-rng-pci"],
      ...["-kernel", kernel, "-initrd", initrd, "-append", [...KERNEL_ARGUMENTS, metadata].join(" ")],
      ...["-drive", `file=${escapePath(root)},format=raw,if=virtio,readonly=on`],
      ...["-drive", `file=${escapePath(disk)},format=raw,if=none,id=root,cache=unsafe,discard=unmap`],
      ...["-device", "nvme,drive=root,serial=vol0123456789abcdef0"],
      ...["-netdev", "tap,id=vpc,ifname=tap0,script=no,downscript=no"],
      ...["-device", `virtio-net-pci,netdev=vpc,mac=${MAC},romfile=`],
      ...["-chardev", `file,id=console,path=${escapePath(this.#getPath("console"))},append=on`],
      ...["-serial", "chardev:console"],
    ]);
  }

  /** What the kernel has not written to the disk is lost. */
  async cutPower(): Promise<void> {
    await this.#run("kill", ["-KILL", this.#read("pid").trim()]);
    if (!(await until(async () => !(await this.hasPower()), 60))) throw new LabError("QEMU did not end");
    rmSync(this.#getPath("pid"));
  }

  async hasPower(): Promise<boolean> {
    if (!existsSync(this.#getPath("pid"))) return false;
    return (await this.#lab.run("kill", ["-0", this.#read("pid").trim()])).code !== 1;
  }

  /** Clients in the lab reach the instance from the address of the reconcile function. */
  async #connect(node: LabNode): Promise<void> {
    const state = readState(this.#lab.folder);
    const names = { ...state.names, [this.hostname]: this.address, [MIRROR_HOST]: this.#router };
    writeState(this.#lab.folder, { ...state, names });
    for (const command of [
      "tuntap add tap0 mode tap",
      `address add ${node.address.replace(this.address, this.#router)} dev tap0`,
      "link set tap0 up mtu 9001",
      `address add ${TIME_SERVER}/32 dev lo`,
      `route add ${this.address}/32 dev tap0 src ${state.management}`,
    ]) {
      await this.#run("ip", command.split(" "));
    }
    await this.#run("dnsmasq", [
      ...["--conf-file=/dev/null", "--port=0", "--pid-file=", "--user=root", "--leasefile-ro"],
      `--log-facility=${this.#getPath("dhcp.log")}`,
      ...["--dhcp-authoritative", `--dhcp-range=${this.address},static`, `--domain=${state.domain}`],
      `--dhcp-host=${MAC},${this.address},${this.hostname.split(".")[0]}`,
      ...[`--dhcp-option=option:dns-server,${RESOLVER}`, "--dhcp-option=option:mtu,9001"],
    ]);
  }

  async #startMocks({ userData = "" }: LabNode, zone: string, keys: MirrorKeys): Promise<void> {
    const blobs = this.#getPath("blobs");
    const cards = "network/interfaces/macs/";
    const settings: MockSettings = {
      address: this.#router,
      timeServer: TIME_SERVER,
      metadata: {
        hostname: this.hostname,
        "local-hostname": this.hostname,
        "instance-id": this.id,
        "instance-type": "m7i.large",
        "instance-life-cycle": "on-demand",
        "placement/region": zone.slice(0, -1),
        "placement/availability-zone": zone,
        [cards]: `${MAC}/`,
        [`${cards}${MAC}/device-number`]: "0",
        [`${cards}${MAC}/local-ipv4s`]: this.address,
      },
      userData,
      tls: keys.server,
      blobs,
      tags: readableByAll(() => writeMirror(blobs, keys)),
    };
    writeFileSync(this.#getPath("mocks.json"), JSON.stringify(settings));
    const program = ["--require", join(__dirname, "../../../cli/loader.cjs"), join(__dirname, "vpc-mocks.ts")];
    this.#lab.startService("vpc-mocks", process.execPath, [...program, this.#getPath("mocks.json")]);
    if (!(await until(() => this.mirrorLog.startsWith("ready"), 120)))
      throw new LabError(`the mocks of the VPC did not start:\n${this.mirrorLog}`);
  }

  async #run(program: string, args: readonly string[]): Promise<void> {
    const { code, stderr } = await this.#lab.run(program, args, { timeout: 120_000 });
    if (code !== 0) throw new LabError(`${program} failed: ${stderr}`);
  }

  #getPath(name: string): string {
    return join(this.#folder, name);
  }

  #read(name: string): string {
    return readFileSync(this.#getPath(name), "utf8");
  }
}
