// A plugin for TypeDoc, whose search prefers any matching name to the text of a page. This ranks pages above API members.
import { IndexEvent, ReflectionKind } from 'typedoc';

/** Factors of a result's score. A function or class still comes first for its exact name, which TypeDoc's search prefers by itself. */
const boosts = { page: 100, functionOrClass: 25, other: 1 };
const headingWeight = 20;

/** @param {import('typedoc').Application} app */
export function load(app) {
  app.renderer.on(IndexEvent.PREPARE_INDEX, (event) => {
    event.searchFieldWeights['headings'] = headingWeight;
    for (const [index, result] of event.searchResults.entries()) {
      result.relevanceBoost = boostOf(result);
      if (result.isDocument()) event.searchFields[index]['headings'] = headingsOf(result);
    }
  });
}

/** @param {import('typedoc').Reflection} result */
function boostOf(result) {
  if (result.isDocument()) return boosts.page;
  return result.kindOf([ReflectionKind.Function, ReflectionKind.Class])
    ? boosts.functionOrClass
    : boosts.other;
}

/** @param {import('typedoc').DocumentReflection} page */
function headingsOf(page) {
  const markdown = page.content.map(({ text }) => text).join('');
  return markdown.match(/(?<=^##+ ).*/gm)?.join('\n') ?? '';
}
