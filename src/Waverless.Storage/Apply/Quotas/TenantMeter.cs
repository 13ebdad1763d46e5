using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>Tracks the storage usage of each tenant in a partition. Not thread-safe.</summary>
/// <remarks>
/// The counts are not stored. A blob counts while its owner record exists. The records of a blob can
/// arrive in any order when the blob moves. Shared keys count for the tenant "".
/// </remarks>
internal sealed class TenantMeter
{
    private readonly KeyPartitioner _rules;
    private readonly Dictionary<string, Usage> _tenants = new(StringComparer.Ordinal);
    private readonly Dictionary<Guid, Blob> _blobs = [];

    // Effects of the commit that is being decided.
    private readonly Dictionary<string, Usage> _changes = new(StringComparer.Ordinal);
    private readonly Dictionary<Guid, Blob> _blobsAfter = [];

    /// <summary>Counts the stored records.</summary>
    public TenantMeter(IKeyspaceView keyspace, PartitionKeys keys, KeyPartitioner rules)
    {
        _rules = rules;
        Count(keyspace, keys, KeyArea.Data);
        Count(keyspace, keys, KeyArea.System);
    }

    public ReadOnlySpan<byte> Rules => _rules.EncodedRules;

    public Usage Of(string tenant) => _tenants.GetValueOrDefault(tenant);

    /// <summary>Starts to measure a commit, with its changes to the owners of blobs.</summary>
    public void Begin(Commit commit)
    {
        Reset();
        for (var reader = commit.Read(); commit.SystemCount > 0 && reader.TryRead(out var o); )
        {
            if (o.Tag.IsMutation() && IsOwner(o.Area, o.Key))
            {
                SetOwner(o.Key, o.Tag.IsPut() ? TenantOf(o.Value) : null);
            }
        }
    }

    /// <summary>Adds the change of a value or of a blob's chunk.</summary>
    public void Add(KeyArea area, ReadOnlySpan<byte> key, Usage change)
    {
        if (area == KeyArea.Data)
        {
            Add(TenantOf(key), change);
            return;
        }

        var blob = FindBlob(key, out var id);
        _blobsAfter[id] = blob with { Bytes = blob.Bytes + change.Bytes };
        Add(blob.Tenant, change);
    }

    /// <summary>Returns the rejection of the measured commit, or null.</summary>
    public ApplyDecision? Check(Commit commit)
    {
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (
                o.Tag == CommitTag.TenantQuota
                && Encoding.UTF8.GetString(o.Key) is var tenant
                && Of(tenant).FindExcess(_changes.GetValueOrDefault(tenant), CommitCheck.QuotaOf(o))
                    is { } excess
            )
            {
                var owner = tenant is ""
                    ? "the shared data"
                    : $"the tenant '{PartitionKeyText.Display(tenant)}'";
                return ApplyDecision.Reject(
                    CommitRejection.QuotaExceeded,
                    $"commit: {owner} {excess}"
                );
            }
        }

        return null;
    }

    /// <summary>Adds the measured changes to the counts.</summary>
    public void Apply()
    {
        foreach (var (tenant, change) in _changes)
        {
            if ((_tenants[tenant] = Of(tenant) + change) == default)
            {
                _tenants.Remove(tenant);
            }
        }

        foreach (var (id, blob) in _blobsAfter)
        {
            if ((_blobs[id] = blob) == default)
            {
                _blobs.Remove(id);
            }
        }

        Reset();
    }

    private static bool IsOwner(KeyArea area, ReadOnlySpan<byte> key) =>
        area == KeyArea.System && BlobKeys.KindOf(key) == BlobRecord.Owner;

    private void Count(IKeyspaceView keyspace, PartitionKeys keys, KeyArea area)
    {
        using var cursor = KeyspaceScan.Open(
            keyspace,
            keys,
            area == KeyArea.Data ? KeySpace.Values : KeySpace.Records
        );

        // The records of jobs and workflows follow those of blobs, and need not be read.
        while (
            cursor.MoveNext()
            && cursor.Key[PartitionKeys.PrefixBytes..] is var key
            && (area == KeyArea.Data || key[0] <= BlobKeys.ChunkPrefix[0])
        )
        {
            var value = StoredValue.Bytes(cursor.Value);
            if (IsOwner(area, key))
            {
                SetOwner(key, TenantOf(value));
            }
            else if (StorageRules.CountsTowardQuota(area, key))
            {
                var bytes = key.Length + StoredValue.Length(cursor.Value, cursor.Value.Length);
                Add(area, key, new(area == KeyArea.Data ? 1 : 0, bytes));
            }

            Apply();
        }
    }

    private void Reset()
    {
        _changes.Clear();
        _blobsAfter.Clear();
    }

    private string TenantOf(ReadOnlySpan<byte> key) => Encoding.UTF8.GetString(_rules.ValueIn(key));

    private void Add(string? tenant, Usage change)
    {
        if (tenant is not null)
        {
            _changes[tenant] = _changes.GetValueOrDefault(tenant) + change;
        }
    }

    private void SetOwner(ReadOnlySpan<byte> record, string? tenant)
    {
        var blob = FindBlob(record, out var id);
        _blobsAfter[id] = blob with { Tenant = tenant };
        Add(blob.Tenant, new(0, -blob.Bytes));
        Add(tenant, new(0, blob.Bytes));
    }

    private Blob FindBlob(ReadOnlySpan<byte> record, out Guid id)
    {
        id = new(BlobKeys.IdOf(record).Span);
        return _blobsAfter.TryGetValue(id, out var blob) ? blob : _blobs.GetValueOrDefault(id);
    }

    private readonly record struct Blob(string? Tenant, long Bytes);
}
