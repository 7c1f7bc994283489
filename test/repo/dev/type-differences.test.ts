import ts from "typescript";
import { listExportTypeDifferences } from "../../../dev/release/type-differences";

const CASES: [old: string, now: string, expected: string[]][] = [
  ["export interface A { a?: boolean }", "export interface A { a?: boolean | string }", ["A.a has another type"]],
  ["export interface A { a: 1 | 2 }", "export interface A { a: 1 }", ["A.a has another type"]],
  ["export interface A { a: 1 }", "export interface A { a: 1; b: 1 }", ["A.b is new and required"]],
  ["export interface A { a: 1 }", "export interface A { a: 1; b?: 1 }", []],
  ["export interface A { a: 1 }", "export interface A { a?: 1 }", ["A.a has become optional"]],
  ["export interface A { a: 1; b?: 1 }", "export interface A { a: 1 }", ["A.b is gone"]],
  ["export interface A { a: { b: 1 }[] }", "export interface A { a: { c?: 1 }[] }", ["A.a.b is gone"]],
  ["export class A { private p = 1; a = 1 }", "export class A { private p = 1; a = 1; b = 1 }", []],
  ["export class A { a = 1 }", "export class B { a = 1 }", ["A is gone"]],
  ["export function f(a: string) {}", "export function f(a: number) {}", ["f has another type"]],
];

const files = new Map<string, string>(
  CASES.flatMap(([old, now], index) => [[`/old${index}.ts`, old] as const, [`/now${index}.ts`, now] as const]),
);
const options = { strict: true, lib: ["lib.es5.d.ts"], types: [] };
const host = ts.createCompilerHost(options);
host.readFile = (path) => files.get(path) ?? ts.sys.readFile(path);
const program = ts.createProgram([...files.keys()], options, host);

test.each(CASES.map((row, index) => [...row, index] as const))("%s becomes %s: %j", (_, __, expected, index) => {
  expect(listExportTypeDifferences(program, `/old${index}.ts`, `/now${index}.ts`)).toEqual(expected);
});
