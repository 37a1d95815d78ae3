// The project's own lint rules, as an oxlint plugin. .oxlintrc.json says where each applies.

/** A rule that reports every node that matches one of the ESLint selectors. */
function forbid(selectors, message) {
  return {
    create: (context) =>
      Object.fromEntries(
        selectors.map((selector) => [selector, (node) => context.report({ node, message })]),
      ),
  };
}

export default {
  meta: { name: 'rserpool' },
  rules: {
    'no-function-source': forbid(
      ['MemberExpression[property.name="toString"][object.object.name="Function"]'],
      'Do not guess from the source text of a function. Take an explicit argument.',
    ),
    'no-child-process': forbid(
      [
        'ImportDeclaration[importKind!="type"][source.value=/^(node:)?child_process$/]',
        ':matches(ImportExpression, ExportNamedDeclaration, ExportAllDeclaration)[source.value=/^(node:)?child_process$/]',
        'CallExpression > Literal[value=/^(node:)?child_process$/]',
      ],
      'Start processes through @rserpool/runtime/child-process.',
    ),
    'no-add-abort-listener': forbid(
      ['Identifier[name="addAbortListener"]'],
      'Subscribe with `onAbort` of @rserpool/runtime.',
    ),
    'no-polling-loop': forbid(
      [':matches(WhileStatement, DoWhileStatement) CallExpression[callee.name=/^(setTimeout|sleep)$/]'],
      'Wait with `until` of @rserpool/testkit/until.',
    ),
    'no-real-duration': forbid(
      [
        'BinaryExpression[operator="-"] > CallExpression.left[callee.property.name="now"][callee.object.name=/^(Date|performance)$/]',
      ],
      'Measure virtual time, or move the test out of the gate (test/README.md).',
    ),
  },
};
