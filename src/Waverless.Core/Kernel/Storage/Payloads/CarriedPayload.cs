using Waverless.Events;

namespace Waverless.Kv;

/// <summary>A payload that must be in a commit's partition before the commit is applied.</summary>
/// <param name="Reference">The reference that an event of the commit has.</param>
internal sealed record CarriedPayload(PayloadRef Reference)
{
    /// <summary>The bytes. Null if they are copied from <see cref="From"/>.</summary>
    public PayloadContent? Content { get; init; }

    /// <summary>A partition that has the payload.</summary>
    public PartitionId From { get; init; }

    /// <summary>Whether the payload continues work that was accepted, which no quota refuses.</summary>
    public bool IsAccepted { get; init; }

    /// <summary>Number of operations that the commit had before the payload was added.</summary>
    public int After { get; init; }
}
