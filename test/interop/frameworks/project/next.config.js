// Nothing here concerns how the library is bundled. Next.js only must not ask for updates, or give up on a slow machine.
export default {
  agentRules: false,
  experimental: { agentUpgrade: false },
  staticPageGenerationTimeout: 3_600,
};
