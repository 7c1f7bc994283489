import { type ConfigEdit, listMessagesAfterEdits } from "../support/config/sample";

/** PEM that holds an ASN.1 sequence, and nothing more. */
const block = (label: string, first = 0x30) =>
  `-----BEGIN ${label}-----\n${Buffer.from([first, 0x03, 0x02, 0x01, 0x01]).toString("base64")}\n-----END ${label}-----\n`;
const CERTIFICATE = block("CERTIFICATE");
const root = (certificates: unknown, name = "mirror") => [
  ["talos.trustedRoots", [{ name, certificates }]] as ConfigEdit,
];
const rules = (...list: readonly object[]): readonly ConfigEdit[] => [["talos.imageVerification", list]];
const ALL = { image: "*", verify: "skip" };
const PEM_FIX = "paste the certificates with their BEGIN and END lines, one after the other, and nothing else";

test.each<readonly [name: string, edits: readonly ConfigEdit[], told: readonly (string | RegExp)[]]>([
  ["a root", root(CERTIFICATE), []],
  ["two roots in one text", root(CERTIFICATE + CERTIFICATE), []],
  ["a root without its newline", root(CERTIFICATE.trimEnd()), []],
  [
    "a root that is none",
    root("LS0t"),
    [`palisade:talos.trustedRoots[0].certificates: must be certificates in PEM, got "LS0t"; ${PEM_FIX}`],
  ],
  [
    "text beside a root",
    root(`${CERTIFICATE}x`),
    [/^palisade:talos\.trustedRoots\[0\]\.certificates: must be certificates in PEM, got "/],
  ],
  [
    "a root that holds something else",
    root(block("CERTIFICATE", 0x04)),
    [/^palisade:talos\.trustedRoots\[0\]\.certificates: has a certificate that cannot be read, got "/],
  ],
  [
    "a private key for a root",
    root(block(`EC ${"PRIVATE"} KEY`)),
    [
      "palisade:talos.trustedRoots[0].certificates: is a secret in plain text; remove it, and replace the secret: anyone who can read the stack file knows it",
    ],
  ],
  [
    "a root with a long chain",
    root(CERTIFICATE.repeat(200)),
    [
      /^palisade:talos\.trustedRoots\[0\]\.certificates: is longer than 8192 characters, got .*; use only the root: nodes need no chain$/,
    ],
  ],
  [
    "two roots of one name",
    [["talos.trustedRoots", [0, 1].map(() => ({ name: "mirror", certificates: CERTIFICATE }))]],
    ['palisade:talos.trustedRoots[1].name: repeats entry 0, got "mirror"; list each value once'],
  ],
  [
    "a root with a name that no document can have",
    root(CERTIFICATE, "My CA"),
    [
      'palisade:talos.trustedRoots[0].name: must be a DNS label, got "My CA"; use lower-case letters and digits, with dashes between them',
    ],
  ],
  ["a rule for everything", rules(ALL), []],
  [
    "a rule by public key",
    rules({ image: "registry.example.com:5000/team/*", verify: "public-key", publicKey: block("PUBLIC KEY") }, ALL),
    [],
  ],
  [
    "rules that leave the rest open",
    rules({ image: "ghcr.io/siderolabs/*", verify: "deny" }),
    [
      /^palisade:talos\.imageVerification: must end with a rule for "\*", got .*; add image "\*" with verify "deny" or "skip": Talos does not verify images that no rule matches$/,
    ],
  ],
  [
    "a rule behind the one for everything",
    rules(ALL, { image: "ghcr.io/siderolabs/*", verify: "deny" }),
    [/^palisade:talos\.imageVerification: must end with a rule for "\*"/],
  ],
  [
    "a pattern that matches no image, since names are in full",
    rules({ image: "library/nginx*", verify: "deny" }, ALL),
    [
      /^palisade:talos\.imageVerification\[0\]\.image: must be a pattern of registry and repository, got "library\/nginx\*"/,
    ],
  ],
  [
    "a pattern with a tag, which Talos does not compare",
    rules({ image: "ghcr.io/siderolabs/kubelet:v1.36.2", verify: "deny" }, ALL),
    [/^palisade:talos\.imageVerification\[0\]\.image: must be a pattern/],
  ],
  [
    "a signer with neither name nor expression",
    rules({ image: "ghcr.io/x/*", verify: "keyless", issuer: "https://accounts.example.com" }, ALL),
    [/^palisade:talos\.imageVerification\[0\]: must name subject or subjectRegex, got .*; give one of the two$/],
  ],
  [
    "a signer with both",
    rules(
      {
        image: "ghcr.io/x/*",
        verify: "keyless",
        issuer: "https://accounts.example.com",
        subject: "a",
        subjectRegex: "b",
      },
      ALL,
    ),
    [/^palisade:talos\.imageVerification\[0\]: must name subject or subjectRegex/],
  ],
  [
    "a key that is none",
    rules({ image: "ghcr.io/x/*", verify: "public-key", publicKey: "ssh-ed25519 AAAA" }, ALL),
    [/^palisade:talos\.imageVerification\[0\]\.publicKey: must be a certificate or public key in PEM/],
  ],
  [
    "an unknown way to verify",
    rules({ image: "ghcr.io/x/*", verify: "cosign" }, ALL),
    [/^palisade:talos\.imageVerification\[0\]\.verify: /],
  ],
  [
    "a field of another way",
    rules({ image: "ghcr.io/x/*", verify: "deny", issuer: "https://accounts.example.com" }, ALL),
    [/^palisade:talos\.imageVerification\[0\]\.issuer: is not a known key/],
  ],
])("%s", (_, edits, told) => {
  const messages = listMessagesAfterEdits(...edits);
  expect(messages).toHaveLength(told.length);
  told.forEach((expected, index) => {
    if (typeof expected === "string") expect(messages[index]).toBe(expected);
    else expect(messages[index]).toMatch(expected);
  });
});

describe("cluster discovery", () => {
  const isolated: readonly ConfigEdit[] = [
    ["network.mode", "isolated"],
    [
      "registryMirrors",
      ["docker.io", "ghcr.io", "registry.k8s.io", "factory.talos.dev", "quay.io"].map((registry) => ({
        registry,
        endpoint: "https://mirror.example.com",
        cidrs: ["10.20.112.0/28"],
      })),
    ],
  ];

  test("is rejected if no node reaches the service", () => {
    expect(listMessagesAfterEdits(...isolated)).toEqual([]);
    expect(listMessagesAfterEdits(...isolated, ["talos.discovery", "off"])).toEqual([]);
    expect(listMessagesAfterEdits(...isolated, ["talos.discovery", "service"])).toEqual([
      'palisade:talos.discovery: cannot be reached when network.mode is isolated, got "service"; use "off": the service is on the internet',
    ]);
  });

  test("is what KubeSpan learns keys from", () => {
    const fix =
      "use encryption.wireGuard, or turn talos.discovery on, which an isolated network cannot: nodes exchange their keys through it";
    const told = [`palisade:encryption.kubeSpan: needs cluster discovery, got true; ${fix}`];
    expect(listMessagesAfterEdits(["encryption", { kubeSpan: true }])).toEqual([]);
    expect(listMessagesAfterEdits(["encryption", { kubeSpan: true }], ["talos.discovery", "off"])).toEqual(told);
    expect(listMessagesAfterEdits(...isolated, ["encryption", { kubeSpan: true }])).toEqual(told);
  });
});

describe("the boundary of the environment's roles", () => {
  const BOUNDARY = "arn:aws:iam::111122223333:policy/platform/palisade-staging-boundary";

  test("is a managed policy of the account", () => {
    expect(listMessagesAfterEdits(["account.permissionsBoundaryArn", BOUNDARY])).toEqual([]);
    expect(
      listMessagesAfterEdits(["account.permissionsBoundaryArn", BOUNDARY.replace("111122223333", "999988887777")]),
    ).toEqual([
      expect.stringMatching(/^palisade:account\.permissionsBoundaryArn: must belong to account 111122223333, got /),
    ]);
    expect(
      listMessagesAfterEdits(["account.permissionsBoundaryArn", BOUNDARY.replace(":aws:", ":aws-us-gov:")]),
    ).toEqual([
      expect.stringMatching(
        /^palisade:account\.permissionsBoundaryArn: is not in the AWS partition of eu-central-1, got /,
      ),
    ]);
    expect(
      listMessagesAfterEdits(["account.permissionsBoundaryArn", "arn:aws:iam::aws:policy/PowerUserAccess"]),
    ).toEqual([
      'palisade:account.permissionsBoundaryArn: must be the ARN of a managed IAM policy of the account, or none, got "arn:aws:iam::aws:policy/PowerUserAccess"; copy the ARN from the console, or remove the key for the boundary that bootstrap creates',
    ]);
  });
});

describe("roles that run Pulumi", () => {
  const ROLE = "arn:aws:iam::111122223333:role/aws-reserved/sso.amazonaws.com/AWSReservedSSO_Deploy_0123456789abcdef";

  test("belong to the account, and are listed once", () => {
    expect(listMessagesAfterEdits(["account.deployRoleArns", [ROLE]])).toEqual([]);
    expect(listMessagesAfterEdits(["account.deployRoleArns", [ROLE, ROLE]])).toEqual([
      `palisade:account.deployRoleArns[1]: repeats entry 0, got ${JSON.stringify(`${ROLE.slice(0, 79)}`)}; list each value once`.replace(
        /got ".*";/,
        `got ${JSON.stringify(ROLE).slice(0, 80)}...;`,
      ),
    ]);
    expect(listMessagesAfterEdits(["account.deployRoleArns", [ROLE.replace("111122223333", "999988887777")]])).toEqual([
      expect.stringMatching(/^palisade:account\.deployRoleArns\[0\]: must belong to account 111122223333, got /),
    ]);
    expect(listMessagesAfterEdits(["account.deployRoleArns", []])).toEqual([
      "palisade:account.deployRoleArns: must name 1 to 5 roles, got []; name the roles that run Pulumi, or remove the key",
    ]);
    expect(listMessagesAfterEdits(["account.deployRoleArns", ["arn:aws:iam::111122223333:user/alice"]])).toEqual([
      'palisade:account.deployRoleArns[0]: must be the ARN of an IAM role, got "arn:aws:iam::111122223333:user/alice"; copy it from the console or from the stack that created it',
    ]);
  });
});
