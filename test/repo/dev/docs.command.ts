import { stackConfigSchema } from "../../../config/schema/schema";
import { listDocumentedKeys } from "../../../dev/config-docs";
import { wrapMarkdownProse } from "../../../dev/wrap-prose";
import { runCliCommand } from "../../support/cli/command";

it("does not call every alternative of a map required", () => {
  const defaults = new Map(listDocumentedKeys(stackConfigSchema).map(({ path, fallback }) => [path, fallback]));
  expect([defaults.get("talos.image"), defaults.get("talos.image.id")]).toEqual(["required", "required in its form"]);
});

it("wraps list items with their indent, and leaves code spans, code blocks and tables whole", () => {
  const words = "word ".repeat(22).trim();
  const kept = `\n\n\`\`\`sh\n${words} ${words}\n\`\`\`\n\n| ${words} | ${words} |\n`;
  expect(wrapMarkdownProse(`- ${words} \`a code span\`\n  end\n- next${kept}`)).toBe(
    `- ${words}\n  \`a code span\` end\n- next${kept}`,
  );
});

it("npm run docs -- --check passes if every page is up to date", async () => {
  expect(await runCliCommand("docs", "--check")).toEqual({ code: 0, stdout: "", stderr: "" });
});
