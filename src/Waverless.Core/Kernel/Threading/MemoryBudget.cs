namespace Waverless.Concurrency;

/// <summary>
/// Divides the memory of a node among the parts that keep waiting work in memory. Each share is for the
/// whole node, because limits per function or partition multiply. The rest belongs to the host and to
/// running functions.
/// </summary>
/// <param name="HeapBytes">Limit of the .NET heap, which is 75 % of a container's limit by default.</param>
internal sealed record MemoryBudget(long HeapBytes)
{
    /// <summary>The budget of a node that has no host. It is the same on every machine.</summary>
    public static MemoryBudget Default { get; } = new(8L << 30);

    public static MemoryBudget OfProcess => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>Returns unused memory of the process if memory is scarce. Null without a host.</summary>
    public Action? Trim { get; init; }

    /// <summary>
    /// The store's native buffers and cache: an eighth of a container's limit, which is half of the memory
    /// that .NET leaves outside its heap.
    /// </summary>
    public long StoreBytes => HeapBytes / 6;

    /// <summary>Native memory that the slots of the WebAssembly pool keep after their use.</summary>
    public long PoolBytes => HeapBytes / 12;

    /// <summary>Events that wait in lanes, for their turn or for a retry.</summary>
    public long EventBytes => HeapBytes / 6;

    /// <summary>Payloads of running events. Functions copy them, for example into strings.</summary>
    public long RunningBytes => HeapBytes / 32;

    /// <summary>Workflows that stay in memory while they wait.</summary>
    public long WorkflowBytes => HeapBytes / 16;

    /// <summary>Live output of jobs and workflows.</summary>
    public long OutputBytes => HeapBytes / 32;

    /// <summary>The summaries from which jobs are counted and filtered.</summary>
    public long JobSummaryBytes => HeapBytes / 32;

    /// <summary>The chunks that the writers of blobs collect for one object.</summary>
    public long BlobBytes => HeapBytes / 32;

    /// <summary>Values of other nodes.</summary>
    public long CachedBytes => HeapBytes / 16;

    /// <summary>Streamed payloads, unless the host sets their limit.</summary>
    public long BufferedBytes => HeapBytes / 8;
}
