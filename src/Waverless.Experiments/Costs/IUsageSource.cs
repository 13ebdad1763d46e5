namespace Waverless.Experiments.Costs;

/// <summary>Reads the processor time and the memory that nodes use.</summary>
internal interface IUsageSource
{
    /// <summary>Returns the current usage. Null if it is not available.</summary>
    ValueTask<Usage?> ReadAsync(CancellationToken ct);
}
