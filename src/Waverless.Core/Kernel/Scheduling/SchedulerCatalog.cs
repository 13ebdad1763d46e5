using System.Collections.Immutable;

namespace Waverless.Scheduling;

/// <summary>
/// Finds schedulers by name. Contains the built-in schedulers and the custom schedulers that the host
/// has registered. If names collide, the last registered custom scheduler wins. Immutable.
/// </summary>
internal sealed class SchedulerCatalog
{
    private readonly Dictionary<string, IScheduler> _byName = new(StringComparer.Ordinal);

    /// <param name="own">The schedulers that the host has registered.</param>
    /// <param name="random">Provides seeds for schedulers that use random numbers.</param>
    /// <param name="time">The clock of the adaptive scheduler.</param>
    public SchedulerCatalog(IEnumerable<IScheduler> own, Random random, TimeProvider time)
    {
        foreach (var scheduler in BuiltIn(random, time).Concat(own))
        {
            _byName[scheduler.Name] = scheduler;
        }

        Names = [.. _byName.Keys.Order(StringComparer.Ordinal)];
    }

    /// <summary>All names in alphabetical order.</summary>
    public ImmutableArray<string> Names { get; }

    /// <summary>Returns the scheduler with a given name.</summary>
    /// <param name="name">The name. Null for the default, <c>adaptive</c>.</param>
    /// <exception cref="UnknownSchedulerException">
    /// There is no scheduler with this name.
    /// </exception>
    public IScheduler Find(string? name) =>
        _byName.TryGetValue(name ?? SchedulerNames.Adaptive, out var scheduler)
            ? scheduler
            : throw new UnknownSchedulerException(name ?? SchedulerNames.Adaptive, Names);

    private static IEnumerable<IScheduler> BuiltIn(Random random, TimeProvider time) =>
        [
            new RandomScheduler(Sequence(random)),
            new HashScheduler(),
            new Straw2Scheduler(),
            new LeastLoadedScheduler(Sequence(random)),
            new LocalityScheduler(),
            new AdaptiveScheduler(Sequence(random), time, AdaptiveSettings.Default),
        ];

    private static SeededSequence Sequence(Random random) => new((ulong)random.NextInt64());
}
