// Loaded into a measured process: prints its processor time and peak memory at each SIGUSR2.

process.on("SIGUSR2", () => {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  console.log(`usage ${(userCPUTime + systemCPUTime) / 1e6} ${maxRSS / 1024}`);
});
