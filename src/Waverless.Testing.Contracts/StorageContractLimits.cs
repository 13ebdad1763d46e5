using Waverless.Kv;

namespace Waverless.Testing.Contracts;

/// <summary>Limits that a test sets for an engine.</summary>
public sealed record StorageContractLimits
{
    /// <summary>Limits for keys, values, commits and pages.</summary>
    public KvLimits Kv { get; init; } = new();

    /// <summary>Number of commits that the change log of a partition must keep.</summary>
    public int ChangeLogCommitsMax { get; init; } = 65_536;

    /// <summary>Maximum number of waiting commits per partition. Custom engines can ignore it.</summary>
    public int PendingCommitsMax { get; init; } = 16_384;
}
