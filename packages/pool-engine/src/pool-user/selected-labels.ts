import type { HandleResolutionResponse, LabelSelector } from '@rserpool/wire';

/**
 * Gives the preferred elements of a response those labels, so that the cache and callers can tell them from the others. Responses only
 * count them, which keeps them as small as those without labels.
 */
export function withPreferredLabels(
  response: HandleResolutionResponse,
  { preferred }: LabelSelector,
): HandleResolutionResponse {
  const { preferredCount = 0 } = response;
  if (preferredCount === 0 || Object.keys(preferred).length === 0) return response;
  const description = { labels: preferred };
  const elements = response.elements.map((element, index) => {
    if (index >= preferredCount || element.description !== undefined) return element;
    const { elementId, homeRegistrarId, registrationLifeMs, userTransport, policy } = element; // a spread is much slower
    return { elementId, homeRegistrarId, registrationLifeMs, userTransport, policy, description };
  });
  return { ...response, elements };
}

/** Registrars that know no labels skip the selector, and list any element. */
export function ignoresRequiredLabels(
  { preferredCount, elements }: HandleResolutionResponse,
  { required }: LabelSelector,
): boolean {
  return preferredCount === undefined && elements.length > 0 && Object.keys(required).length > 0;
}
