export async function GET() {
  // Imported here, because `next build` evaluates what a route imports at its top.
  const { report } = await import('../../lib/reloaded.js');
  return Response.json(await report());
}
