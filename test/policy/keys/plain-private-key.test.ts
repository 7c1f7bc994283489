import { OIDC_ISSUER_FILE_PATHS } from "../../../model/iam/bucket-policies";
import { KUBERNETES_CA_S3_KEY } from "../../../model/sso-tunnel";
import { noPrivateKeyInInputsPolicy, noPrivateKeyInOutputsPolicy } from "../../../policy/keys/plain-secrets";
import {
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  TALOS_MINOR_VERSIONS,
  toMachineConfigYaml,
} from "../../support/policy/machine-config-fixture";
import {
  ED25519_PRIVATE_KEY_PEM,
  encodeTextAsBase64,
  gzipToBase64,
  PRIVATE_KEYS_BY_FORMAT,
  PUBLIC_KEYS_BY_FORMAT,
} from "../../support/policy/private-keys";

const INSTANCE = "aws:ec2/instance:Instance";
const TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";
const SECRET_VERSION = "aws:secretsmanager/secretVersion:SecretVersion";
const COMPONENT = "palisade:aws:Pki";
/** A secret as the recorder and `pulumi stack export` write it, without its value. */
const SECRET = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", ciphertext: "AAAA" };

const getInputsReport = (type: string, inputs: FixtureProperties) =>
  getPolicyReport(noPrivateKeyInInputsPolicy, createResource(type, "made", inputs));
const getOutputsReport = (type: string, outputs: FixtureProperties, inputs: FixtureProperties = {}) =>
  getPolicyReport(noPrivateKeyInOutputsPolicy, createResource(type, "made", inputs, { outputs }));

describe("plain-private-key in inputs", () => {
  test.each<[string, string, FixtureProperties, string]>([
    ["user data in clear", INSTANCE, { userData: `#cloud-config\n${ED25519_PRIVATE_KEY_PEM}` }, "userData"],
    ["user data in base64", TEMPLATE, { userData: encodeTextAsBase64(ED25519_PRIVATE_KEY_PEM) }, "userData"],
    [
      "packed user data",
      INSTANCE,
      { userDataBase64: gzipToBase64(`key: ${encodeTextAsBase64(ED25519_PRIVATE_KEY_PEM)}`) },
      "userDataBase64",
    ],
    [
      "an environment",
      "aws:lambda/function:Function",
      { environment: { variables: { CA: encodeTextAsBase64(ED25519_PRIVATE_KEY_PEM) } } },
      "environment.variables.CA",
    ],
    ["a parameter", "aws:ssm/parameter:Parameter", { type: "String", value: ED25519_PRIVATE_KEY_PEM }, "value"],
    ["an object", "aws:s3/bucketObjectv2:BucketObjectv2", { content: ED25519_PRIVATE_KEY_PEM }, "content"],
    ["a ConfigMap", "kubernetes:core/v1:ConfigMap", { data: { "ca.key": ED25519_PRIVATE_KEY_PEM } }, "data.ca.key"],
    [
      "a document",
      "aws:ssm/document:Document",
      { content: JSON.stringify({ run: [ED25519_PRIVATE_KEY_PEM] }) },
      "content",
    ],
    ["a tag", "aws:ec2/vpc:Vpc", { tags: { note: encodeTextAsBase64(ED25519_PRIVATE_KEY_PEM) } }, "tags.note"],
    [
      "a list",
      "aws:cloudwatch/eventTarget:EventTarget",
      { input: "{}", runCommandTargets: [{ values: ["a", ED25519_PRIVATE_KEY_PEM] }] },
      "runCommandTargets.0.values.1",
    ],
    [
      "a secret's description",
      "aws:secretsmanager/secret:Secret",
      { description: ED25519_PRIVATE_KEY_PEM },
      "description",
    ],
    [
      "a secret version's other properties",
      SECRET_VERSION,
      { secretString: ED25519_PRIVATE_KEY_PEM, versionStages: [ED25519_PRIVATE_KEY_PEM] },
      "versionStages.0",
    ],
    ["a component", COMPONENT, { ca: { key: ED25519_PRIVATE_KEY_PEM } }, "ca.key"],
  ])("fails for %s", (_, type, inputs, path) => {
    expect(getInputsReport(type, inputs)).toEqual(toFailedReport(`made: ${path} holds a private key`));
  });

  test("reports every place, and doesn't quote names that contain a key", () => {
    expect(
      getInputsReport(COMPONENT, {
        b: ED25519_PRIVATE_KEY_PEM,
        a: [ED25519_PRIVATE_KEY_PEM],
        nested: { [ED25519_PRIVATE_KEY_PEM]: { deeper: ED25519_PRIVATE_KEY_PEM } },
      }),
    ).toEqual(
      toFailedReport(
        "made: b holds a private key",
        "made: a.0 holds a private key",
        "made: a name in nested holds a private key",
        "made: nested.….deeper holds a private key",
      ),
    );
  });

  test("never quotes a key", () => {
    const said = JSON.stringify(
      getInputsReport(COMPONENT, {
        key: ED25519_PRIVATE_KEY_PEM,
        packed: gzipToBase64(ED25519_PRIVATE_KEY_PEM),
        named: { [ED25519_PRIVATE_KEY_PEM]: "" },
      }),
    );
    expect(said).not.toContain("BEGIN");
    for (const line of ED25519_PRIVATE_KEY_PEM.split("\n").filter((text) => text !== ""))
      expect(said).not.toContain(line);
  });

  test.each<[string, string, FixtureProperties]>([
    [
      "public keys and certificates",
      TEMPLATE,
      { userData: encodeTextAsBase64(Object.values(PUBLIC_KEYS_BY_FORMAT).join("\n")) },
    ],
    [
      "Secrets Manager",
      SECRET_VERSION,
      { secretString: ED25519_PRIVATE_KEY_PEM, secretBinary: encodeTextAsBase64(ED25519_PRIVATE_KEY_PEM) },
    ],
    [
      "Secrets Manager's write-only argument",
      SECRET_VERSION,
      { secretStringWo: ED25519_PRIVATE_KEY_PEM, secretStringWoVersion: 1 },
    ],
    ["nothing at all", INSTANCE, {}],
    ["values that are no text", INSTANCE, { count: 1, on: true, none: null, list: [], map: {} }],
  ])("passes for %s", (_, type, inputs) => {
    expect(getInputsReport(type, inputs)).toEqual(PASSED_REPORT);
  });

  test.each(["tls:index/privateKey:PrivateKey", "random:index/randomBytes:RandomBytes", "pulumi:providers:kubernetes"])(
    "ignores %s",
    (type) => {
      expect(getInputsReport(type, { privateKeyPem: ED25519_PRIVATE_KEY_PEM })).toEqual(NOT_APPLICABLE_REPORT);
      expect(getOutputsReport(type, { privateKeyPem: ED25519_PRIVATE_KEY_PEM })).toEqual(NOT_APPLICABLE_REPORT);
    },
  );

  describe.each<[string, unknown, string]>([
    ["not known", UNKNOWN_STRING, "not known yet"],
    ["a secret", SECRET, "an encrypted Pulumi secret"],
  ])("if a value is %s", (_, value, what) => {
    const finding = (path: string) =>
      toUndecidedReport(`made: ${path} is ${what}, so it was not searched for a private key`);

    test.each<[string, FixtureProperties, string]>([
      ["aws:ecs/taskDefinition:TaskDefinition", { containerDefinitions: value }, "containerDefinitions"],
      ["aws:ssm/parameter:Parameter", { name: "/shop/ca-key", value }, "value"],
      ["aws:s3/bucketObject:BucketObject", { content: value }, "content"],
      ["kubernetes:core/v1:ConfigMap", { data: { "ca.key": value }, binaryData: {} }, "data.ca.key"],
    ])("cannot evaluate %s with %j", (type, inputs, path) => {
      expect(getInputsReport(type, inputs)).toEqual(finding(path));
    });

    test("skips properties that AWS doesn't show", () => {
      expect(
        getInputsReport("aws:sns/topicSubscription:TopicSubscription", { endpoint: value, nested: [value] }),
      ).toEqual(PASSED_REPORT);
      expect(getInputsReport(SECRET_VERSION, { secretString: value })).toEqual(PASSED_REPORT);
    });
  });

  test("evaluates a function's unknown variables during the update, but not hidden secrets", () => {
    const withVariable = (value: unknown) =>
      getInputsReport("aws:lambda/function:Function", { environment: { variables: { CA: value } } });
    expect(withVariable(UNKNOWN_STRING)).toEqual(PASSED_REPORT);
    expect(withVariable(ED25519_PRIVATE_KEY_PEM)).toEqual(
      toFailedReport("made: environment.variables.CA holds a private key"),
    );
    expect(withVariable(SECRET)).toMatchObject({ outcome: "inconclusive" });
  });

  test("evaluates a parameter's unknown value again during the update", () => {
    const withValue = (value: unknown) => getInputsReport("aws:ssm/parameter:Parameter", { name: "/shop/arn", value });
    expect(withValue(UNKNOWN_STRING)).toEqual(PASSED_REPORT);
    expect(withValue(ED25519_PRIVATE_KEY_PEM)).toEqual(toFailedReport("made: value holds a private key"));
    expect(withValue(SECRET)).toMatchObject({ outcome: "inconclusive" });
  });

  test("evaluates a container's unknown variable again during the update", () => {
    const withVariable = (value: unknown) =>
      getInputsReport("kubernetes:core/v1:Pod", { spec: { containers: [{ env: [{ name: "HOST", value }] }] } });
    expect(withVariable(UNKNOWN_STRING)).toEqual(PASSED_REPORT);
    expect(withVariable(ED25519_PRIVATE_KEY_PEM)).toEqual(
      toFailedReport("made: spec.containers.0.env.0.value holds a private key"),
    );
    expect(withVariable(SECRET)).toMatchObject({ outcome: "inconclusive" });
  });

  test.each(["userData", "userDataBase64"])("evaluates unknown %s again during the update", (property) => {
    expect(getInputsReport(INSTANCE, { [property]: UNKNOWN_STRING })).toEqual(PASSED_REPORT);
    expect(
      getInputsReport("aws:ec2/spotFleetRequest:SpotFleetRequest", {
        launchSpecifications: [{ [property]: UNKNOWN_STRING }],
      }),
    ).toEqual(PASSED_REPORT);
    expect(getInputsReport(INSTANCE, { [property]: encodeTextAsBase64(ED25519_PRIVATE_KEY_PEM) })).toEqual(
      toFailedReport(`made: ${property} holds a private key`),
    );
    expect(getInputsReport(INSTANCE, { [property]: SECRET })).toEqual(
      toUndecidedReport(`made: ${property} is an encrypted Pulumi secret, so it was not searched for a private key`),
    );
  });

  describe("of a machine configuration", () => {
    const nodes = TALOS_MINOR_VERSIONS.map((contract) => {
      const documents = createHardenedDocuments(contract);
      return [
        contract,
        applyDocumentChanges(documents, [
          "",
          "machine/ca/key",
          encodeTextAsBase64(PRIVATE_KEYS_BY_FORMAT["Talos' own kind"] ?? ""),
        ]),
      ] as const;
    });

    test.each(nodes)("fails for user data with the CA's key, not for Secrets Manager (%s)", (_, documents) => {
      const text = toMachineConfigYaml(documents);
      expect(getInputsReport(INSTANCE, { userDataBase64: gzipToBase64(text) })).toEqual(
        toFailedReport("made: userDataBase64 holds a private key"),
      );
      expect(getInputsReport(TEMPLATE, { userData: encodeTextAsBase64(text) })).toEqual(
        toFailedReport("made: userData holds a private key"),
      );
      expect(getInputsReport("palisade:talos:MachineConfigs", { documents: { node: text } })).toEqual(
        toFailedReport("made: documents.node holds a private key"),
      );
      expect(getInputsReport(SECRET_VERSION, { secretString: text })).toEqual(PASSED_REPORT);
    });

    test.each(TALOS_MINOR_VERSIONS)("fails for a separate document with one in plain text (%s)", (contract) => {
      const documents = applyDocumentChanges(createHardenedDocuments(contract), [
        "KubeAPIServerCAConfig",
        "issuingCA/key",
        ED25519_PRIVATE_KEY_PEM,
      ]);
      expect(getInputsReport(INSTANCE, { userDataBase64: gzipToBase64(toMachineConfigYaml(documents)) })).toEqual(
        toFailedReport("made: userDataBase64 holds a private key"),
      );
    });

    test.each(TALOS_MINOR_VERSIONS)("passes for a worker, which has no key (%s)", (contract) => {
      expect(
        getInputsReport(TEMPLATE, {
          userData: gzipToBase64(toMachineConfigYaml(createHardenedDocuments(contract, "worker"))),
        }),
      ).toEqual(PASSED_REPORT);
    });
  });

  test("cannot evaluate data that unpacks to too much, or a file", () => {
    expect(getInputsReport(INSTANCE, { userDataBase64: gzipToBase64("\0".repeat(20 * 1024 * 1024)) })).toEqual(
      toUndecidedReport(
        "made: userDataBase64 was not searched for a private key: its compressed data is too large or damaged",
      ),
    );
    const file = { "4dabf18193072939515e22adb298388d": "c44067f5952c0a294b673a41bacd8c17", path: "secrets.yaml" };
    for (const type of ["aws:s3/bucketObject:BucketObject", "aws:s3/bucketObjectv2:BucketObjectv2"]) {
      expect(getInputsReport(type, { source: file })).toEqual(
        toUndecidedReport("made: source is a file, which is not searched for a private key"),
      );
    }
    expect(getInputsReport("aws:lambda/function:Function", { code: file })).toEqual(PASSED_REPORT);
  });
});

describe("plain-private-key in outputs", () => {
  test("fails for outputs of components, stacks and resources", () => {
    expect(getOutputsReport(COMPONENT, { caKey: encodeTextAsBase64(ED25519_PRIVATE_KEY_PEM) })).toEqual(
      toFailedReport("made: caKey holds a private key"),
    );
    expect(getOutputsReport("pulumi:pulumi:Stack", { kubeconfig: { key: ED25519_PRIVATE_KEY_PEM } })).toEqual(
      toFailedReport("made: kubeconfig.key holds a private key"),
    );
    expect(getOutputsReport(INSTANCE, { userData: ED25519_PRIVATE_KEY_PEM })).toEqual(
      toFailedReport("made: userData holds a private key"),
    );
  });

  test("passes for secrets, which the state encrypts, and for unknown outputs", () => {
    expect(
      getOutputsReport(COMPONENT, { caKey: SECRET, caCertificate: PUBLIC_KEYS_BY_FORMAT["a certificate"] }),
    ).toEqual(PASSED_REPORT);
    expect(getOutputsReport(INSTANCE, { userData: UNKNOWN_STRING, publicIp: UNKNOWN_STRING })).toEqual(PASSED_REPORT);
  });

  test("leaves a ConfigMap's unknown data to the update, unless it comes from a key", () => {
    const from = (type: string) => {
      const source = createResource(type, "source");
      const refersTo = { data: [source] };
      const made = createResource(
        "kubernetes:core/v1:ConfigMap",
        "made",
        { data: { setting: UNKNOWN_STRING } },
        { refersTo },
      );
      return getPolicyReport(noPrivateKeyInOutputsPolicy, source, made).outcome;
    };
    expect(from("aws:rds/instance:Instance")).toBe("pass");
    expect(from("tls:index/privateKey:PrivateKey")).toBe("inconclusive");
  });

  test.each([
    ["aws:rds/instance:Instance", "pass"],
    ["tls:index/privateKey:PrivateKey", "inconclusive"],
  ])("evaluates a parameter's unknown value from %s", (type, outcome) => {
    const source = createResource(type, "source");
    const refersTo = { value: [source] };
    const made = createResource("aws:ssm/parameter:Parameter", "made", { value: UNKNOWN_STRING }, { refersTo });
    expect(getPolicyReport(noPrivateKeyInOutputsPolicy, source, made).outcome).toBe(outcome);
  });

  test.each([OIDC_ISSUER_FILE_PATHS.keys, KUBERNETES_CA_S3_KEY])("searches the file %s once it is known", (key) => {
    const evaluate = (inputs: FixtureProperties) =>
      getInputsReport("aws:s3/bucketObjectv2:BucketObjectv2", inputs).outcome;
    expect(evaluate({ key, content: UNKNOWN_STRING })).toBe("pass");
    expect(evaluate({ key, content: ED25519_PRIVATE_KEY_PEM })).toBe("fail");
    expect(evaluate({ key: "other.pem", content: UNKNOWN_STRING })).toBe("inconclusive");
  });

  test("cannot evaluate unknown inputs", () => {
    expect(getOutputsReport("aws:ssm/parameter:Parameter", {}, { name: "/ca.pem", value: UNKNOWN_STRING })).toEqual(
      toUndecidedReport("made: value is not known yet, so it was not searched for a private key"),
    );
    expect(getOutputsReport(INSTANCE, {}, { userData: SECRET })).toEqual(
      toUndecidedReport("made: userData is an encrypted Pulumi secret, so it was not searched for a private key"),
    );
  });

  test("evaluates unknown user data during the update", () => {
    expect(getOutputsReport(INSTANCE, {}, { userData: UNKNOWN_STRING, userDataBase64: UNKNOWN_STRING })).toEqual(
      PASSED_REPORT,
    );
  });
});
