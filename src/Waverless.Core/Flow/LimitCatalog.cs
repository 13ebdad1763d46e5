using System.Collections.Immutable;

namespace Waverless.Flow;

/// <summary>The named limits that the host and the deployed apps declare. Thread-safe.</summary>
internal sealed class LimitCatalog(ImmutableDictionary<string, LimitSettings> ofHost)
{
    /// <summary>Raised outside of locks after <see cref="All"/> has changed.</summary>
    public event Action? Changed;

    public ImmutableDictionary<string, LimitSettings> All { get; } = ofHost;

    public void Refresh() => Changed?.Invoke();
}
