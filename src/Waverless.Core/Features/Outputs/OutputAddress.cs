using System.Text;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Workflows;

namespace Waverless.Outputs;

/// <summary>Names the records of one output. Part of the disk format.</summary>
/// <remarks>A key alone decides its partition and its tenant, wherever the work runs.</remarks>
/// <param name="Tenant">Null if the work has no tenant.</param>
/// <param name="Function">Stored name of a workflow's function. Empty for a job.</param>
/// <param name="Id">Key of the job, or stored id of the workflow.</param>
/// <param name="CreatedMs">Separates the runs of a workflow's id. 0 for a job.</param>
internal sealed record OutputAddress(string? Tenant, string Function, string Id, long CreatedMs)
{
    public const string Prefix = RelocationMarks.PlacedPrefix + "output/";
    public const string LeasePrefix = "output-lease/";

    public KvRange All => KvRange.Prefix(Prefix + Name);

    /// <summary>The number and the total size of the items.</summary>
    public byte[] Head => KeyOf("head");

    /// <summary>An empty record whose expiry checks whether the work still exists.</summary>
    public byte[] Lease => Encoding.UTF8.GetBytes(LeasePrefix + Name);

    private string Name => $"{Tenant}/{Function}/{Id}/{CreatedMs:x}/";

    public static OutputAddress Of(Job job) => new(job.Tenant, "", job.Id[..JobId.KeyChars], 0);

    public static OutputAddress Of(Workflow run, string storedFunction) =>
        new(
            WorkflowIds.TenantOf(run.StoredId) ?? run.Context.Baggage.Tenant,
            storedFunction,
            run.StoredId,
            run.CreatedAt.ToUnixTimeMilliseconds()
        );

    /// <exception cref="FormatException">The key is damaged.</exception>
    public static OutputAddress Parse(KvKey key) =>
        Encoding.UTF8.GetString(key.Span).Split('/')
            is [_, var tenant, var function, var id, { Length: > 0 and <= 16 } created, _]
            ? new(tenant is "" ? null : tenant, function, id, Convert.ToInt64(created, 16))
            : throw new FormatException($"'{key}' is not the key of an output.");

    public PartitionId HomeIn(KeyPartitioner layout) => layout.IdOfValue(Tenant ?? Id);

    /// <summary>The attempt that may append for a step, and the number of its last chunk.</summary>
    public byte[] WriterOf(long step) => KeyOf($"w{step:x}");

    public byte[] ChunkOf(uint lastPosition) => KeyOf($"c{lastPosition:x8}");

    /// <summary>Returns the chunks from the one that contains a position.</summary>
    public KvRange ChunksFrom(uint position, int limit) =>
        new(new(ChunkOf(position)), new(KeyOf("d")), limit);

    private byte[] KeyOf(string record) => Encoding.UTF8.GetBytes(Prefix + Name + record);
}
