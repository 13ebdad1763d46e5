using Xunit.v3;

// These tests often wait for leases and timeouts, so more classes run at once than there are processors.
[assembly: Parallelization(MaxThreads = 4)]
