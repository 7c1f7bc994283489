/** Stands in for the AWS provider. Control planes and one worker are real Talos nodes in the lab, and functions really run. */
import type { PropertyMap } from "../../sandbox/deployment";
import { templateOf } from "../../sandbox/scaling-group";
import type { Lab } from "../lab/lab";
import { Cloud } from "./cloud";
import { INSTANCE, NodeCloud, type Tags } from "./node-cloud";
import { keepConsole } from "./node-consoles";
import { NodeFunction } from "./node-function";
import type { Made, ProviderModel, ResourceAsked, ResourceKnown } from "./provider-model";

/** The environment variable that switches to real nodes, as JSON of `RealNodes`. */
export const REAL_NODES = "PALISADE_REHEARSAL_NODES";

export interface RealNodes {
  /** Name of a running lab. */
  readonly lab: string;
  /** The Auto Scaling group that gets a real node, and the node's address, which AWS would choose. */
  readonly worker: { readonly group: string; readonly address: string };
}

/** The part of the lab that the model uses. */
export type NodeLab = Pick<Lab, "folder" | "nodes" | "console" | "startNode" | "terminate" | "inside">;

const GROUP = "aws:autoscaling/group:Group";
const INTERFACE = "aws:ec2/networkInterface:NetworkInterface";
const SUBNET = "aws:ec2/subnet:Subnet";
const TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";
const INVOCATION = "aws:lambda/getInvocation:getInvocation";

export class NodeModel implements ProviderModel {
  readonly version: string;
  private readonly aws: ProviderModel;
  private readonly lab: NodeLab;
  private readonly folder: string;
  private readonly worker: RealNodes["worker"];
  private readonly functions: NodeFunction;

  /** `aws` keeps its resources in the cloud in `folder`. */
  constructor(aws: ProviderModel, folder: string, lab: NodeLab, worker: RealNodes["worker"]) {
    this.version = aws.version;
    this.aws = aws;
    this.lab = lab;
    this.folder = folder;
    this.worker = worker;
    this.functions = new NodeFunction(folder, lab, new NodeCloud(folder, lab));
  }

  async create(asked: ResourceAsked): Promise<Made> {
    const made = await this.aws.create(asked);
    await this.start(asked);
    return made;
  }

  async update(before: ResourceKnown, inputs: PropertyMap): Promise<PropertyMap> {
    const outputs = await this.aws.update(before, inputs);
    // This is what an instance refresh does.
    if (before.type === GROUP && templateOf(before.inputs).version !== templateOf(inputs).version) {
      await this.terminate(before);
      await this.start({ ...before, inputs });
    }
    return outputs;
  }

  async delete(known: ResourceKnown): Promise<void> {
    await this.aws.delete(known);
    await this.terminate(known);
  }

  async invoke(token: string, args: PropertyMap): Promise<PropertyMap> {
    return token === INVOCATION ? await this.functions.invoke(args) : await this.aws.invoke(token, args);
  }

  configure(settings: PropertyMap): void {
    this.aws.configure(settings);
  }

  difference(before: ResourceKnown, inputs: PropertyMap) {
    return this.aws.difference(before, inputs);
  }

  previewCreate(asked: ResourceAsked): PropertyMap {
    return this.aws.previewCreate(asked);
  }

  previewUpdate(before: ResourceKnown, inputs: PropertyMap): PropertyMap {
    return this.aws.previewUpdate(before, inputs);
  }

  read(known: ResourceKnown) {
    return this.aws.read(known);
  }

  private async start(asked: ResourceAsked): Promise<void> {
    const name = this.nodeOf(asked);
    if (name === undefined) return;
    const node = asked.type === INSTANCE ? this.controlPlane(asked.inputs) : this.workerNode(asked.inputs);
    await this.lab.startNode({ name, ...node });
  }

  /** The node's console output is kept with the cloud. */
  private async terminate(known: ResourceKnown): Promise<void> {
    const name = this.nodeOf(known);
    if (name === undefined || !(name in this.lab.nodes)) return;
    keepConsole(this.lab, name, this.folder);
    await this.lab.terminate(name);
  }

  /** Name of the resource's node; undefined if the resource isn't a real node. */
  private nodeOf({ type, inputs }: Pick<ResourceAsked, "type" | "inputs">): string | undefined {
    if (type === GROUP) return inputs["name"] === this.worker.group ? this.worker.group : undefined;
    const tags = inputs["tags"] as Tags | undefined;
    return type === INSTANCE && tags?.["palisade:role"] === "control-plane" ? tags["Name"] : undefined;
  }

  private controlPlane(inputs: PropertyMap) {
    const { networkInterfaceId } = inputs["primaryNetworkInterface"] as { readonly networkInterfaceId: string };
    const { privateIps, subnetId } = this.inputsOf(INTERFACE, networkInterfaceId);
    const { cidrBlock } = this.inputsOf(SUBNET, String(subnetId));
    const [address] = privateIps as readonly string[];
    return { address: `${address}/${String(cidrBlock).split("/")[1]}`, userData: String(inputs["userDataBase64"]) };
  }

  private workerNode(inputs: PropertyMap) {
    const { id } = templateOf(inputs);
    return { address: this.worker.address, userData: String(this.inputsOf(TEMPLATE, id)["userData"]) };
  }

  private inputsOf(type: string, id: string): PropertyMap {
    const found = new Cloud(this.folder).resources.find((resource) => resource.type === type && resource.id === id);
    if (found === undefined) throw new Error(`${type} ${id} does not exist`);
    return found.inputs;
  }
}
