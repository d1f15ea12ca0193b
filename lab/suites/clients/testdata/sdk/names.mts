// Prints the SDK's public names, one per line. A compatible change only adds lines.
import ts from "typescript";

const modules = { "dist/index.d.ts": "", "dist/testing.d.ts": "testing." };
const program = ts.createProgram(Object.keys(modules), { strict: true, target: ts.ScriptTarget.ES2022, types: [] });
const checker = program.getTypeChecker();
const lines = new Set<string>();

/** Excludes private members, and those that come from the standard library. */
function isPublic(member: ts.Symbol): boolean {
  const [declaration] = member.declarations ?? [];
  if (!declaration || /^(#|__)/.test(member.name)) return false;
  const hidden = ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier;
  return !hidden && !program.isSourceFileDefaultLibrary(declaration.getSourceFile());
}

function membersOf(type: ts.Type): [string, ts.Type][] {
  const members = type.getNonNullableType().getProperties().filter(isPublic);
  return members.map((member) => [member.name + (member.flags & ts.SymbolFlags.Optional ? "?" : ""), checker.getTypeOfSymbol(member)]);
}

function addSignatures(name: string, type: ts.Type): void {
  for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
    const { parameters } = signature.getDeclaration();
    lines.add(`${name} requires ${String(parameters.filter((parameter) => !parameter.questionToken).length)} arguments`);
    for (const [position, parameter] of signature.parameters.entries()) {
      const argument = `${name} argument ${String(position)}`;
      lines.add(argument);
      for (const [field] of membersOf(checker.getTypeOfSymbol(parameter))) lines.add(`${argument} has ${field}`);
    }
  }
}

function addExport(name: string, symbol: ts.Symbol): void {
  lines.add(name);
  if (symbol.flags & ts.SymbolFlags.Value) addSignatures(name, checker.getTypeOfSymbol(symbol));
  const declared = checker.getDeclaredTypeOfSymbol(symbol);
  for (const [member, type] of membersOf(declared)) {
    lines.add(`${name}.${member}`);
    addSignatures(`${name}.${member}`, type);
  }
  for (const word of declared.isUnion() ? declared.types : []) lines.add(`${name} has ${checker.typeToString(word)}`);
}

for (const [path, prefix] of Object.entries(modules)) {
  const file = program.getSourceFile(path);
  const module = file && checker.getSymbolAtLocation(file);
  if (!module) throw new Error(`${path} has not been built`);
  for (const symbol of checker.getExportsOfModule(module)) {
    addExport(prefix + symbol.name, symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol);
  }
}
console.log([...lines].sort().join("\n"));
