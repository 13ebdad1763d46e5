using System.Globalization;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Storage;

namespace Waverless.Testing;

/// <summary>
/// Injects failures, so that a test can check how the application handles them. Thread-safe.
/// </summary>
public sealed class TestFaults
{
    /// <summary>
    /// Name of the environment variable that makes <see cref="RepeatAsync"/> run the test only once,
    /// with the seed that the variable contains.
    /// </summary>
    public const string SeedVariable = "WAVERLESS_TEST_SEED";

    private const double DefaultShare = 0.2;

    private readonly Lock _lock = new();
    private readonly List<(FunctionAddress Function, InvocationFault Fault)> _planned = [];
    private readonly Dictionary<FunctionAddress, int> _runs = [];
    private (int Seed, double Share)? _random;

    internal TestFaults() { }

    internal MemoryStorageEngine? Engine { get; set; }

    /// <summary>
    /// Whether the store rejects all writes, as on a full disk. Events then wait and run later.
    /// </summary>
    public bool IsDiskFull
    {
        get => Engine?.IsFull == true;
        set
        {
            if (Engine is { } engine)
            {
                engine.IsFull = value;
            }
            else if (value)
            {
                throw new NotSupportedException(
                    "IsDiskFull needs the in-memory engine. Remove the custom engine from this test."
                );
            }
        }
    }

    /// <summary>
    /// Makes the next invocations of a function fail before its code runs. Events are retried.
    /// </summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="times">Number of invocations.</param>
    public void Fail(string function, int times = 1) =>
        Plan(function, InvocationFault.Failure, times);

    /// <summary>
    /// Simulates a node crash after a function has run but before its writes are committed. A function
    /// that an event started runs again, so its side effects outside the store happen twice.
    /// </summary>
    /// <inheritdoc cref="Fail"/>
    public void CrashBeforeCommit(string function, int times = 1) =>
        Plan(function, InvocationFault.CrashBeforeCommit, times);

    /// <summary>
    /// Simulates a node crash after a function has committed. The caller gets an error although the
    /// writes took effect. If the function commits each write immediately, its event is processed
    /// again.
    /// </summary>
    /// <inheritdoc cref="Fail"/>
    public void CrashAfterCommit(string function, int times = 1) =>
        Plan(function, InvocationFault.CrashAfterCommit, times);

    /// <summary>
    /// Adds random failures and crashes to functions that are started by events. The same seed causes
    /// the same faults. Functions that the test calls directly are not affected.
    /// </summary>
    /// <param name="seed">Seed, for example from <see cref="RepeatAsync"/>.</param>
    /// <param name="share">Share of the invocations that are affected, from 0 to 1.</param>
    public void Randomize(int seed, double share = DefaultShare)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(share);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(share, 1);
        lock (_lock)
        {
            _random = (seed, share);
        }
    }

    /// <summary>
    /// Runs a test several times with different seeds. If a run fails, the exception contains its
    /// seed. Set <see cref="SeedVariable"/> to repeat only this run.
    /// </summary>
    /// <param name="runs">Number of runs.</param>
    /// <param name="test">The test. Pass its seed to <see cref="Randomize"/>.</param>
    /// <exception cref="FaultTestException">A run failed.</exception>
    public static async Task RepeatAsync(int runs, Func<int, Task> test)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(runs, 1);
        ArgumentNullException.ThrowIfNull(test);
        var only = Environment.GetEnvironmentVariable(SeedVariable);
        var seeds = string.IsNullOrEmpty(only)
            ? Enumerable.Range(1, runs)
            : [int.Parse(only, CultureInfo.InvariantCulture)];
        foreach (var seed in seeds)
        {
            try
            {
                await test(seed);
            }
            catch (Exception failure)
            {
                throw new FaultTestException(seed, failure);
            }
        }
    }

    internal InvocationFault FaultOf(Invocation call)
    {
        lock (_lock)
        {
            var planned = _planned.FindIndex(item => item.Function == call.Address);
            if (planned >= 0)
            {
                var fault = _planned[planned].Fault;
                _planned.RemoveAt(planned);
                return fault;
            }

            if (_random is not var (seed, share) || !call.IsEventTriggered)
            {
                return InvocationFault.None;
            }

            // The fault depends only on the seed, the function and its run count, because the order in
            // which functions run can vary.
            var run = _runs[call.Address] = _runs.GetValueOrDefault(call.Address) + 1;
            var random = new Random(HashOf($"{seed} {call.Address} {run}"));
            return random.NextDouble() >= share ? InvocationFault.None
                : random.Next(2) == 0 ? InvocationFault.Failure
                : InvocationFault.CrashBeforeCommit;
        }
    }

    /// <summary>Removes all planned and random faults.</summary>
    internal void Clear()
    {
        IsDiskFull = false;
        lock (_lock)
        {
            _planned.Clear();
            _runs.Clear();
            _random = null;
        }
    }

    private static int HashOf(string text) =>
        text.Aggregate(17, static (hash, letter) => unchecked((hash * 31) + letter));

    private void Plan(string function, InvocationFault fault, int times)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(times, 1);
        var address = FunctionAddress.Parse(function);
        lock (_lock)
        {
            _planned.AddRange(Enumerable.Repeat((address, fault), times));
        }
    }
}
