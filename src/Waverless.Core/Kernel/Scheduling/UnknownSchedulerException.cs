using System.Collections.Immutable;

namespace Waverless.Scheduling;

/// <summary>
/// Thrown when the configuration or a manifest names a scheduler that is not registered.
/// </summary>
public sealed class UnknownSchedulerException : Exception
{
    internal UnknownSchedulerException(string name, ImmutableArray<string> known)
        : base(
            $"There is no scheduler '{name}'; expected one of: {string.Join(", ", known)}. "
                + "To add your own, register it as an IScheduler in the host's services."
        )
    {
        SchedulerName = name;
        Known = known;
    }

    /// <summary>The requested name.</summary>
    public string SchedulerName { get; }

    /// <summary>The available names in alphabetical order.</summary>
    public ImmutableArray<string> Known { get; }
}
