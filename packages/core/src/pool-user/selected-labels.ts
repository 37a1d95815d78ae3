import type { HandleResolutionResponse, LabelSelector } from '@rserpool/wire';

/**
 * Gives the elements of a response the labels that the registrar has selected them by, so that the cache can tell them apart too.
 * Responses do not carry them, which keeps them as small as those without labels.
 * @returns undefined if labels are required, and the registrar is one that ignores them
 */
export function withSelectedLabels(
  response: HandleResolutionResponse,
  { required, preferred }: LabelSelector,
): HandleResolutionResponse | undefined {
  const { preferredCount, causes } = response;
  if (preferredCount === undefined)
    return causes.length === 0 && Object.keys(required).length > 0 ? undefined : response;
  const first = { labels: { ...preferred, ...required } };
  const others = { labels: required };
  const elements = response.elements.map((element, index) => ({
    description: index < preferredCount ? first : others,
    ...element,
  }));
  return { ...response, elements };
}
