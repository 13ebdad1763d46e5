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
    /// Environment variable with the seed of the only run of <see cref="RepeatAsync"/>.
    /// </summary>
    public const string SeedVariable = "WAVERLESS_TEST_SEED";

    private const double ShareDefault = 0.2;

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
        }
    }

    /// <summary>
    /// Lets the next invocations of a function fail before its code runs. Events are retried.
    /// </summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="times">Number of invocations.</param>
    public void Fail(string function, int times = 1) =>
        Plan(function, InvocationFault.Failure, times);

    /// <summary>
    /// Lets the node crash after the code of a function has run, and before its writes are committed.
    /// The code of an event therefore runs again, and has its effects outside of the store twice.
    /// </summary>
    /// <inheritdoc cref="Fail"/>
    public void CrashBeforeCommit(string function, int times = 1) =>
        Plan(function, InvocationFault.CrashBeforeCommit, times);

    /// <summary>
    /// Lets the node crash after a function has committed. A caller gets an error, although the
    /// function took effect. Events of functions that commit each write immediately run again.
    /// </summary>
    /// <inheritdoc cref="Fail"/>
    public void CrashAfterCommit(string function, int times = 1) =>
        Plan(function, InvocationFault.CrashAfterCommit, times);

    /// <summary>
    /// Adds random failures and crashes to functions that are started by events. The same seed
    /// causes the same ones. Calls of the test itself are not affected.
    /// </summary>
    /// <param name="seed">Seed, for example from <see cref="RepeatAsync"/>.</param>
    /// <param name="share">Share of the invocations that are affected, from 0 to 1.</param>
    public void Randomize(int seed, double share = ShareDefault)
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

            if (_random is not var (seed, share) || !call.IsOfEvent)
            {
                return InvocationFault.None;
            }

            // Depends only on the function and the number of its runs, because the order of the
            // functions can differ.
            var run = _runs[call.Address] = _runs.GetValueOrDefault(call.Address) + 1;
            var random = new Random(HashOf($"{seed} {call.Address} {run}"));
            return random.NextDouble() >= share ? InvocationFault.None
                : random.Next(2) == 0 ? InvocationFault.Failure
                : InvocationFault.CrashBeforeCommit;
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
