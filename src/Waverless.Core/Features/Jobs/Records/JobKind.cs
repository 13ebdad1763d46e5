using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>The statuses of jobs, which move only with their events.</summary>
internal sealed class JobKind()
    : RecordKind(new(JobRecords.Prefix.ToArray()), RecordExport.Unordered, "A job")
{
    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
        owner.Is(JobJson.Read(new("", new("", 0)), record.Value)?.Tenant);

    // Reads search all partitions.
    public override bool FollowsOwner(RecordOwner owner, KvEntry record) => true;
}
