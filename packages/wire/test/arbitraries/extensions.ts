import fc from 'fast-check';

export const plainName = fc.stringMatching(/^[a-zA-Z0-9][\w./-]{0,20}$/);

const line = fc.string({ unit: 'grapheme-composite', minLength: 1, maxLength: 12 });
const labels = fc.dictionary(plainName, fc.oneof(line, fc.string({ minLength: 1 })), {
  maxKeys: 4,
  noNullPrototype: true,
});

export const description = fc.record(
  { labels, owner: line, state: fc.constantFrom('serving', 'draining', 'drained') },
  { requiredKeys: ['labels'] },
);

export const selector = fc.record({ required: labels, preferred: labels });

export const drainAction = fc.constantFrom('drain', 'resume');

export const drainOrder = fc.record(
  { action: drainAction, elementId: fc.nat({ max: 0xffff_ffff }), operator: line },
  { requiredKeys: ['action', 'elementId'] },
);
