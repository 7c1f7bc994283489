/** Settings for the teams that use the cluster: images, repositories, sign-on and pools of their own. */
import { type ConfigEdit, listMessagesAfterEdits } from "../support/config/sample";

const repository = { namespace: "shop", url: "https://git.example.com/shop" };
const signOn = { issuerUrl: "https://login.example.com", clientId: "palisade" };

const cases: readonly (readonly [name: string, edits: readonly ConfigEdit[], told: readonly string[]])[] = [
  [
    "a source without its slash",
    [["applications", { images: ["ghcr.io/example"] }]],
    [
      'palisade:applications.images[0]: must be a registry, and a path if you like, with a slash at the end, got "ghcr.io/example"; write for example "ghcr.io/example/", or "docker.io/library/" for official images of Docker Hub',
    ],
  ],
  [
    "a repository by ssh",
    [["gitOps", { repositories: [{ ...repository, url: "git@git.example.com:shop.git" }] }]],
    [
      'palisade:gitOps.repositories[0].url: must be an https or oci address without a user name or a tag, got "git@git.example.com:shop.git"; write for example "https://github.com/example/shop" or "oci://ghcr.io/example/shop"; credentials belong in `signIn`',
    ],
  ],
  [
    "a repository with a password",
    [["gitOps", { repositories: [{ ...repository, url: "https://me:word@git.example.com/shop" }] }]],
    [
      "palisade:gitOps.repositories[0].url: is a secret in plain text; remove it, and replace the secret: anyone who can read the stack file knows it",
    ],
  ],
  [
    "a namespace of the cluster",
    [["gitOps", { repositories: [{ ...repository, namespace: "kube-system" }] }]],
    [
      'palisade:gitOps.repositories[0].namespace: is a namespace of the cluster itself, got "kube-system"; use the name of the team or the application',
    ],
  ],
  [
    "a namespace twice",
    [["gitOps", { repositories: [repository, repository] }]],
    ['palisade:gitOps.repositories[1].namespace: repeats entry 0, got "shop"; list each value once'],
  ],
  [
    "a malformed wildcard in a namespace that isn't reachable",
    [["gitOps", { repositories: [{ ...repository, hostnames: ["pr-*.example.com"] }] }]],
    [
      'palisade:gitOps.repositories[0].hostnames: has no effect without reachable, got ["pr-*.example.com"]; set reachable to [internal] or [public], or remove hostnames',
      'palisade:gitOps.repositories[0].hostnames[0]: must be a lower-case host name or wildcard, got "pr-*.example.com"; write for example "www", "www.apps.example.com" or "*.preview.example.com"',
    ],
  ],
  [
    "a folder above the repository",
    [["gitOps", { repositories: [{ ...repository, path: "./../other" }] }]],
    [
      'palisade:gitOps.repositories[0].path: must be a folder of the repository, got "./../other"; begin with "./", for example "./deploy"',
    ],
  ],
  [
    "sign-on without TLS",
    [["access.singleSignOn", { ...signOn, issuerUrl: "http://login.example.com" }]],
    [
      'palisade:access.singleSignOn.issuerUrl: must be an https URL, got "http://login.example.com"; write it exactly as the identity provider\'s tokens have it in "iss"',
    ],
  ],
  [
    "sign-on on another port",
    [["access.singleSignOn", { ...signOn, issuerUrl: "https://login.example.com:5556/dex" }]],
    [
      'palisade:access.singleSignOn.issuerUrl: must use port 443, got "https://login.example.com:5556/dex"; serve the identity provider on that port, because the control plane reaches no other',
    ],
  ],
  [
    "another architecture without its image",
    [
      ["workers.0.architecture", "arm64"],
      ["workers.0.instanceType", "m7g.large"],
    ],
    [
      "palisade:workers[0].image: is missing, with architecture arm64; name the arm64 image of the same Talos release: talos.image is for amd64",
    ],
  ],
  [
    "a type that does not fit the pool's architecture",
    [
      ["workers.0.architecture", "arm64"],
      ["workers.0.image", { id: "ami-0f1e2d3c4b5a69788" }],
    ],
    [
      'palisade:workers[0].instanceType: is amd64, but the pool\'s architecture is arm64, got "m7i.xlarge"; use a Graviton type, for example "m7g.large", or set workers[0].architecture to amd64',
    ],
  ],
  [
    "an official image of another architecture",
    [
      ["workers.0.architecture", "arm64"],
      ["workers.0.instanceType", "m7g.large"],
      ["workers.0.image", { owner: "540036508848", name: "talos-v1.14.1-eu-central-1-amd64" }],
    ],
    [
      'palisade:workers[0].image.name: must contain the pool\'s architecture (arm64), got "talos-v1.14.1-eu-central-1-amd64"; use the image of that architecture',
    ],
  ],
];
test.each(cases)("%s", (_, edits, told) => {
  expect(listMessagesAfterEdits(...edits)).toEqual(told);
});

test("an isolated network needs the networks of Git and of the identity provider", () => {
  const told = listMessagesAfterEdits(
    ["network.mode", "isolated"],
    ["gitOps", { repositories: [repository] }],
    ["access.singleSignOn", signOn],
  );
  expect(told).toEqual(
    expect.arrayContaining([
      expect.stringMatching(/^palisade:gitOps\.cidrs: must name the repository's networks/),
      expect.stringMatching(/^palisade:access\.singleSignOn\.cidrs: must name the identity provider's networks/),
    ]),
  );
});

test("what teams write is valid", () => {
  expect(
    listMessagesAfterEdits(
      ["applications", { images: ["ghcr.io/example/", "registry.example.com:5000/"] }],
      ["gitOps", { repositories: [{ ...repository, branch: "release/1.2", path: "./deploy/prod", signIn: "git" }] }],
      ["access.singleSignOn", { ...signOn, groups: { sre: ["On call"] } }],
      ["workers.0.architecture", "arm64"],
      ["workers.0.instanceType", "m7g.large"],
      ["workers.0.image", { owner: "540036508848", name: "talos-v1.14.1-eu-central-1-arm64" }],
      ["workers.0.spot", 50],
    ),
  ).toEqual([]);
});
