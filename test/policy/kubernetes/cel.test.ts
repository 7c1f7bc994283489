import { evaluateCelExpression } from "../../../policy/admission/cel";

const scope = { object: { version: "v1.6.3" } };

// Gateway API's own admission policy uses the global form.
it.each([
  ["object.version.matches('^v1')", true],
  ["matches(object.version, '^v1')", true],
  ["matches(object.version, '-rc')", false],
])("evaluates %s", (expression, value) => {
  expect(evaluateCelExpression(expression, scope)).toEqual({ value });
});

it.each(["matches(object.version, '[[:digit:]]')", "matches(object.version, '(')"])("leaves %s undecided", (text) => {
  expect(evaluateCelExpression(text, scope)).toEqual({ obstacle: expect.stringContaining("cannot be evaluated") });
});
