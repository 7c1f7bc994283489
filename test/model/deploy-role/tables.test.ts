/** Compares the tables of IAM actions with what the program looks up. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { AWS_DATA_SOURCE_TYPES } from "../../../model/deploy-role/policies";
import { IAM_ACTIONS_BY_RESOURCE_TYPE, RESOURCE_OPERATIONS } from "../../../model/deploy-role/type-actions";

/** "aws:ec2/getAmi:getAmi" of `ec2.getAmiOutput(...)`, where ec2 is a service of AWS. A lookup that is imported by its own name is refused. */
function lookups(source: string): readonly string[] {
  expect(source).not.toMatch(/import \{[^}]*\bget[^}]*\} from "@pulumi\/aws/);
  return [...source.matchAll(/import \* as (\w+) from "@pulumi\/aws\/(\w+)"/g)].flatMap(([, alias, service]) =>
    [...source.matchAll(new RegExp(`\\b${alias}\\.(get\\w+?)(?:Output)?\\(`, "g"))].map(
      ([, name]) => `aws:${service}/${name}:${name}`,
    ),
  );
}

describe("the tables", () => {
  it("have every data source that a component uses", () => {
    const folder = join(__dirname, "../../../components");
    const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".ts"));
    const found = files.flatMap((file) => lookups(readFileSync(join(folder, file), "utf8")));
    expect(new Set(found)).toEqual(new Set(AWS_DATA_SOURCE_TYPES));
  });

  it("repeat no action within an operation", () => {
    const repeated = Object.entries(IAM_ACTIONS_BY_RESOURCE_TYPE).flatMap(([type, actions]) =>
      RESOURCE_OPERATIONS.filter((operation) => new Set(actions[operation]).size < actions[operation].length).map(
        (one) => `${type} ${one}`,
      ),
    );
    expect(repeated).toEqual([]);
  });
});
