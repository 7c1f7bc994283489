/**
 * Defines the gRPC methods of the Talos machine service that Palisade calls, with the names and field numbers of Talos'
 * API (api/machine/machine.proto of Talos 1.14, which are the same in 1.13). Fields that aren't declared here are
 * skipped when a message is decoded.
 */
import { type Method, type Namespace, parse, type Type } from "protobufjs";

const PROTO = `
syntax = "proto3";
package machine;

service MachineService {
  rpc ApplyConfiguration(ApplyConfigurationRequest) returns (Nothing);
  rpc Bootstrap(BootstrapRequest) returns (Nothing);
  rpc Containers(ContainersRequest) returns (ContainersResponse);
  rpc Copy(CopyRequest) returns (stream Data);
  rpc EtcdForfeitLeadership(Nothing) returns (Nothing);
  rpc EtcdAlarmDisarm(Nothing) returns (Nothing);
  rpc EtcdDefragment(Nothing) returns (Nothing);
  rpc EtcdLeaveCluster(Nothing) returns (Nothing);
  rpc EtcdMemberList(EtcdMemberListRequest) returns (EtcdMemberListResponse);
  rpc EtcdRemoveMemberByID(EtcdRemoveMemberByIDRequest) returns (Nothing);
  rpc EtcdRecover(stream Data) returns (Nothing);
  rpc EtcdSnapshot(Nothing) returns (stream Data);
  rpc EtcdStatus(Nothing) returns (EtcdStatusResponse);
  rpc Mounts(Nothing) returns (MountsResponse);
  rpc Read(ReadRequest) returns (stream Data);
  rpc Restart(RestartRequest) returns (Nothing);
  rpc ServiceList(Nothing) returns (ServiceListResponse);
  rpc ServiceRestart(ServiceRestartRequest) returns (Nothing);
  rpc Version(Nothing) returns (VersionResponse);
  // Get and List belong to the service cosi.resource.State, which serves the resources of a node.
  rpc Get(GetRequest) returns (GetResponse);
  rpc List(ListRequest) returns (stream GetResponse);
}

message Nothing {}

message Data {
  bytes bytes = 2;
}

message ContainersRequest {
  string namespace = 1;
  int32 driver = 2;
}
message ContainersResponse {
  repeated Container messages = 1;
}
message Container {
  repeated ContainerInfo containers = 2;
}
message ContainerInfo {
  string pod_id = 6;
  string uid = 10;
}

message CopyRequest {
  string root_path = 1;
}

message BootstrapRequest {
  bool recover_etcd = 1;
}

message ReadRequest {
  string path = 1;
}

message RestartRequest {
  string namespace = 1;
  string id = 2;
}

message ServiceRestartRequest {
  string id = 1;
}

message VersionResponse {
  repeated Version messages = 1;
}
message Version {
  VersionInfo version = 2;
}
message VersionInfo {
  string tag = 1;
}

message GetRequest {
  string namespace = 1;
  string type = 2;
  string id = 3;
}
message ListRequest {
  string namespace = 1;
  string type = 2;
}
message GetResponse {
  Resource resource = 1;
}
message Resource {
  Spec spec = 2;
}
message Spec {
  string yaml_spec = 2;
}

message ApplyConfigurationRequest {
  bytes data = 1;
  int32 mode = 4;
}

message EtcdMemberListRequest {
  bool query_local = 1;
}
message EtcdMemberListResponse {
  repeated EtcdMembers messages = 1;
}
message EtcdMembers {
  repeated EtcdMember members = 3;
}
message EtcdMember {
  uint64 id = 2;
  string hostname = 3;
  repeated string peer_urls = 4;
  bool is_learner = 6;
}
message EtcdRemoveMemberByIDRequest {
  uint64 member_id = 1;
}

message EtcdStatusResponse {
  repeated EtcdStatus messages = 1;
}
message EtcdStatus {
  EtcdMemberStatus member_status = 2;
}
message EtcdMemberStatus {
  int64 db_size = 2;
  int64 db_size_in_use = 3;
  uint64 leader = 4;
  uint64 raft_applied_index = 7;
  repeated string errors = 8;
  bool is_learner = 9;
  uint64 member_id = 10;
}

message MountsResponse {
  repeated Mounts messages = 1;
}
message Mounts {
  repeated MountStat stats = 2;
}
message MountStat {
  uint64 size = 2;
  uint64 available = 3;
  string mounted_on = 4;
}

message ServiceListResponse {
  repeated ServiceList messages = 1;
}
message ServiceList {
  repeated ServiceInfo services = 2;
}
message ServiceInfo {
  string id = 1;
  string state = 2;
  ServiceHealth health = 4;
}
message ServiceHealth {
  bool unknown = 1;
  bool healthy = 2;
}
`;

export interface EtcdMember {
  /** The member's ID, an unsigned 64-bit integer. It is a decimal string, because a JavaScript number is too small. */
  readonly id: string;
  /** The hostname of the member's node, which is empty until the member has started. */
  readonly hostname: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}

/** The status that an etcd member reports about itself. */
export interface EtcdMemberStatus {
  readonly memberId: string;
  /** The ID of the etcd leader that this member knows, or "0" if it knows none. */
  readonly leader: string;
  /** The index of the last Raft entry that the member has applied to its data, as a decimal string. */
  readonly raftAppliedIndex: string;
  readonly isLearner: boolean;
  /** The size of the member's database file in bytes, as a decimal string. etcd's quota applies to this size. */
  readonly dbSize: string;
  /** The bytes of the database file that are in use, which is the size that a defragmentation would leave. */
  readonly dbSizeInUse?: string;
  readonly errors: readonly string[];
}

/**
 * Returns whether etcd has the NOSPACE alarm, which means that a member has reached its quota. etcd then rejects writes
 * until the alarm is disarmed.
 */
export function hasNoSpaceAlarm(etcd: EtcdMemberStatus | undefined): boolean {
  return etcd?.errors.some((error) => error.includes("NOSPACE")) === true;
}

/**
 * Returns whether an etcd member is a voting member (not a learner) and knows the current leader. If so, the member
 * takes part in a working etcd cluster, and its data can be taken as that cluster's data.
 */
export function isVoterWithLeader(etcd: EtcdMemberStatus | undefined): boolean {
  return etcd !== undefined && !etcd.isLearner && etcd.leader !== "0";
}

/** A mounted file system of a Talos node. */
export interface FileSystemMount {
  readonly mountedOn: string;
  /** The size of the file system in bytes, as a decimal string. */
  readonly size: string;
  readonly available: string;
}

/** The state of a Talos system service, such as etcd. */
export interface TalosServiceInfo {
  readonly id: string;
  /** The service's state, such as "Waiting", "Preparing", "Running" or "Finished". */
  readonly state: string;
  readonly health: { readonly unknown: boolean; readonly healthy: boolean } | null;
}

/**
 * Returns whether the etcd service of Talos 1.14 or older has stopped, and will stay stopped until the next Bootstrap
 * call or reboot. The service's state is then one of these:
 *
 * - "Finished": Talos stops etcd before it bootstraps it, and the Bootstrap call ended in between.
 * - "Failed": Talos gave up pulling etcd's image.
 *
 * etcd also stops while a node shuts down, which must not count here. A shutdown stops both etcd and the `cri` service
 * before it unmounts the volumes, so the result is true only if `cri` is still running.
 */
export function isEtcdStopped(services: readonly TalosServiceInfo[]): boolean {
  const getState = (name: string): string => services.find(({ id }) => id === name)?.state ?? "";
  return ["Finished", "Failed"].includes(getState("etcd")) && getState("cri") === "Running";
}

/** The request and response types of each Talos gRPC method, by method name. */
export interface TalosRequestAndResponseByMethod {
  readonly ApplyConfiguration: [{ readonly data: Uint8Array; readonly mode: number }, object];
  readonly Bootstrap: [{ readonly recoverEtcd: boolean }, object];
  readonly Containers: [
    { readonly namespace: string; readonly driver: number },
    {
      readonly messages: readonly {
        readonly containers: readonly { readonly podId: string; readonly uid: string }[];
      }[];
    },
  ];
  readonly Copy: [{ readonly rootPath: string }, { readonly bytes: Uint8Array }];
  readonly EtcdRecover: [{ readonly bytes: Uint8Array }, object];
  readonly EtcdSnapshot: [object, { readonly bytes: Uint8Array }];
  readonly Get: [
    { readonly namespace: string; readonly type: string; readonly id: string },
    { readonly resource: { readonly spec: { readonly yamlSpec: string } } },
  ];
  readonly Mounts: [object, { readonly messages: readonly { readonly stats: readonly FileSystemMount[] }[] }];
  readonly List: [{ readonly namespace: string; readonly type: string }, TalosRequestAndResponseByMethod["Get"][1]];
  readonly Read: [{ readonly path: string }, { readonly bytes: Uint8Array }];
  readonly Restart: [{ readonly namespace: string; readonly id: string }, object];
  readonly ServiceRestart: [{ readonly id: string }, object];
  readonly Version: [object, { readonly messages: readonly { readonly version: { readonly tag: string } }[] }];
  readonly EtcdForfeitLeadership: [object, object];
  readonly EtcdAlarmDisarm: [object, object];
  readonly EtcdDefragment: [object, object];
  readonly EtcdLeaveCluster: [object, object];
  readonly EtcdMemberList: [
    { readonly queryLocal: boolean },
    { readonly messages: readonly { readonly members: readonly EtcdMember[] }[] },
  ];
  readonly EtcdRemoveMemberByID: [{ readonly memberId: string }, object];
  readonly EtcdStatus: [object, { readonly messages: readonly { readonly memberStatus: EtcdMemberStatus | null }[] }];
  readonly ServiceList: [object, { readonly messages: readonly { readonly services: readonly TalosServiceInfo[] }[] }];
}

/** The path of a Talos gRPC method, with the functions that encode its request and decode its response. */
export interface TalosGrpcMethod<Request, Response> {
  readonly path: string;
  readonly serialize: (request: Request) => Buffer;
  readonly deserialize: (bytes: Buffer) => Response;
}

const machine = parse(PROTO).root.lookup("machine") as Namespace;
const { methods } = machine.lookupService("MachineService");

/** Returns the protobuf types of the request and the response of a Talos gRPC method. */
export function getProtobufMessageTypes(name: keyof TalosRequestAndResponseByMethod): {
  readonly request: Type;
  readonly response: Type;
} {
  const { requestType, responseType } = methods[name] as Method;
  return { request: machine.lookupType(requestType), response: machine.lookupType(responseType) };
}

/** Returns the path, encoder and decoder that a gRPC client needs to call a Talos method. */
export function getTalosGrpcMethod<Name extends keyof TalosRequestAndResponseByMethod>(
  name: Name,
): TalosGrpcMethod<TalosRequestAndResponseByMethod[Name][0], TalosRequestAndResponseByMethod[Name][1]> {
  const { request, response } = getProtobufMessageTypes(name);
  const service = name === "Get" || name === "List" ? "cosi.resource.State" : "machine.MachineService";
  return {
    path: `/${service}/${name}`,
    serialize: (value) => Buffer.from(request.encode(request.fromObject(value)).finish()),
    deserialize: (bytes) =>
      response.toObject(response.decode(bytes), {
        longs: String,
        defaults: true,
      }) as TalosRequestAndResponseByMethod[Name][1],
  };
}
