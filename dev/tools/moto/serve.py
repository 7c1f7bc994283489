"""Runs moto on a free port of loopback, prints the port, and ends when standard input closes."""
import inspect
import json
import logging
import os
import sys
import threading

from moto import settings
from moto.autoscaling.models import FakeAutoScalingGroup
from moto.autoscaling.responses import AutoScalingResponse
from moto.awslambda.models import LambdaFunction
from moto.cloudtrail.models import CloudTrailBackend
from moto.cloudtrail.responses import CloudTrailResponse
from moto.core.responses import ActionResult
from moto.ec2.models.elastic_block_store import Volume
from moto.ec2.models.instances import Instance
from moto.ec2.models.security_groups import SecurityGroupRule
from moto.ec2.responses.instances import InstanceResponse
from moto.elbv2 import models as elbv2
from moto.elbv2.responses import ELBV2Response
from moto.moto_server.werkzeug_app import DomainDispatcherApplication
from moto.route53 import models as route53
from moto.server import ThreadedMotoServer

# AWS's IDs of hosted zones begin with Z, which Palisade's configuration checks.
create_zone_id = route53.create_route53_zone_id
route53.create_route53_zone_id = lambda **args: "Z" + create_zone_id(**args)[2:]

# moto issues a certificate after a minute, whether or not its DNS record exists.
settings.ACM_VALIDATION_WAIT = 0

# moto has no instance refreshes.
AutoScalingResponse.describe_instance_refreshes = lambda _: ActionResult({"InstanceRefreshes": []})

# moto takes an unsigned request for /.well-known/openid-configuration as one for Cognito. Here it is the one with
# which diagnose reads the token issuer's bucket.
DomainDispatcherApplication.get_service_from_unsigned_path = staticmethod(lambda _: (None, None))

describe_all_trails = CloudTrailResponse.describe_trails


def describe_named_trails(self):
    """moto ignores trailNameList, so the AWS provider would fail to read its trail in an account that has another."""
    trails = json.loads(describe_all_trails(self))["trailList"]
    if names := self._get_param("trailNameList"):
        trails = [trail for trail in trails if trail["Name"] in names or trail["TrailARN"] in names]
    return json.dumps({"trailList": trails})


CloudTrailResponse.describe_trails = describe_named_trails

# moto ignores the deletion of a trail by its ARN, which the AWS provider sends.
delete_named_trail = CloudTrailBackend.delete_trail
CloudTrailBackend.delete_trail = lambda self, name: delete_named_trail(self, name.split(":trail/")[-1])

create_any_load_balancer = ELBV2Response.create_load_balancer
make_application_arn = elbv2.make_arn_for_load_balancer


def create_typed_load_balancer(self):
    """moto gives every load balancer the ARN of an Application Load Balancer, and IAM policies tell them apart."""
    kind = "/net/" if self._get_param("Type") == "network" else "/app/"
    elbv2.make_arn_for_load_balancer = lambda **args: make_application_arn(**args).replace("/app/", kind)
    return create_any_load_balancer(self)


ELBV2Response.create_load_balancer = create_typed_load_balancer

update_group = FakeAutoScalingGroup.update


def update_group_and_keep_policy(self, **args):
    """moto drops a mixed instances policy that an update omits, so the next update would start an instance refresh."""
    policy = self.mixed_instances_policy
    update_group(self, **args)
    if not (args["mixed_instances_policy"] or args["launch_template"] or args["launch_config_name"]):
        self.mixed_instances_policy = policy


FakeAutoScalingGroup.update = update_group_and_keep_policy


def after(owner, *names):
    """Calls the decorated function after each named method, with the instance, the result and the arguments."""

    def wrap(method, then):
        def wrapped(self, *args, **keywords):
            result = method(self, *args, **keywords)
            then(self, result, *args, **keywords)
            return result

        return wrapped

    def decorate(then):
        for name in names:
            setattr(owner, name, wrap(getattr(owner, name), then))

    return decorate


# moto forgets the following settings, so the AWS provider would send them again in every run.
@after(AutoScalingResponse, "create_auto_scaling_group", "update_auto_scaling_group")
def keep_group_settings(self, _):
    group = self.autoscaling_backend.autoscaling_groups[self._get_param("AutoScalingGroupName")]
    group.service_linked_role_arn = self._get_param("ServiceLinkedRoleARN", group.service_linked_role_arn)
    if (warmup := self._get_param("DefaultInstanceWarmup")) is not None:
        group.default_instance_warmup = warmup


@after(ELBV2Response, "set_security_groups")
def keep_private_link_setting(self, _):
    balancer = self.elbv2_backend.load_balancers[self._get_param("LoadBalancerArn")]
    if setting := self._get_param("EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic"):
        balancer.enforce_security_group_inbound_rules_on_private_link_traffic = setting


@after(InstanceResponse, "run_instances")
def keep_termination_protection(self, response):
    for instance in response.result.instances:
        instance.disable_api_termination = self._get_param("DisableApiTermination", False)


@after(LambdaFunction, "__init__")
def keep_logging(self, _, account_id, spec, *args, **keywords):
    self.logging_config = spec.get("LoggingConfig")


@after(LambdaFunction, "get_configuration")
def report_logging(self, configuration, *args, **keywords):
    if self.logging_config:
        configuration["LoggingConfig"] = self.logging_config


@after(Volume, "__init__")
def set_baseline_throughput(self, *args, **keywords):
    if self.volume_type == "gp3":
        self.throughput = self.throughput or 125


rule_signature = inspect.signature(SecurityGroupRule)


@after(SecurityGroupRule, "__init__")
def keep_peer_description(self, _, *args, **keywords):
    """moto keeps a rule's description only if its peer is a CIDR block."""
    prefix_list = rule_signature.bind(*args, **keywords).arguments.get("prefix_list_id")
    self.peer_description = (prefix_list or self.source_group).get("Description")


SecurityGroupRule.description = property(lambda self: self.ip_range.get("Description", self.peer_description))


@after(Instance, "__init__")
def take_interface_groups(self, *args, **keywords):
    """moto reports no security groups for an instance that was launched with those of a network interface."""
    if not self.security_groups and 0 in self.nics:
        self.security_groups = list(self.nics[0].group_set)


# moto's backends are not thread-safe: parallel deletions fail with "dictionary changed size during iteration".
dispatch = DomainDispatcherApplication.__call__
lock = threading.Lock()


def dispatch_in_turn(*args):
    with lock:
        return dispatch(*args)


DomainDispatcherApplication.__call__ = dispatch_in_turn

logging.getLogger("werkzeug").setLevel(logging.ERROR)
server = ThreadedMotoServer(ip_address="127.0.0.1", port=0, verbose=False)
server.start()
print(server.get_host_and_port()[1], flush=True)
sys.stdin.read()
os._exit(0)
