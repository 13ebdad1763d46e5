using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Hosting.Views;
using Waverless.Kv;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>A row of an entity table, or the deletion of a row.</summary>
/// <param name="Partition">Number of the partition in its app.</param>
/// <param name="StoredKey">The key with the prefix of its tenant.</param>
internal sealed record TableRow(int Partition, byte[] StoredKey)
{
    /// <summary>Revision of the entity. 0 for a deletion.</summary>
    public long Revision { get; init; }

    public string Tenant { get; init; } = "";

    public long DeadlineMs { get; init; }

    /// <summary>The JSON. Null if <see cref="Problem"/> prevents it.</summary>
    public string? Data { get; init; }

    /// <summary>Why the data is missing or altered. Null if it is exact. Never quotes a value.</summary>
    public string? Problem { get; init; }

    /// <summary>Hash of the tenant and the data, which new code can change without a new revision.</summary>
    public long Hash { get; init; }

    public string Key => Encoding.UTF8.GetString(TenantKeys.Local(StoredKey));

    public bool IsDeletion => Revision == 0;

    public int Bytes => StoredKey.Length + (Data?.Length ?? 0);
}

/// <summary>Converts stored values to the rows of a table.</summary>
/// <param name="table">The table.</param>
/// <param name="hidden">The names that any host has marked as sensitive. Null if there are none.</param>
/// <param name="rules">The partition rules of the app.</param>
internal sealed class RowConverter(
    EntityTable table,
    SensitiveFields? hidden,
    IReadOnlyList<PartitionRule> rules
)
{
    private readonly KeyPartitioner _tenants = new(
        1,
        table.Kind.Rule is { } own
            ? [PartitionRule.OfTenants, own]
            : [PartitionRule.OfTenants, .. rules]
    );

    public IReadOnlyList<PartitionRule> Rules => rules;

    /// <summary>Returns the row for a stored value with its header, which is null if deleted.</summary>
    public TableRow Convert(int partition, byte[] key, byte[]? stored)
    {
        if (stored is null)
        {
            return new(partition, key);
        }

        var entry = new KvEntry(
            new KvKey(TenantKeys.Local(key).ToArray()),
            stored.AsMemory(^StoredValue.Bytes(stored).Length..),
            StoredValue.Revision(stored),
            StoredValue.DeadlineMs(stored)
        );
        if (!table.Kind.IsEntity(entry))
        {
            return new(partition, key);
        }

        var (data, problem) = DataOf(entry);
        var tenant = TenantOf(key);
        return new(partition, key)
        {
            Revision = (long)entry.Number,
            Tenant = tenant,
            DeadlineMs = entry.DeadlineMs,
            Data = data,
            Problem = problem,
            Hash = BinaryPrimitives.ReadInt64LittleEndian(
                SHA256.HashData(Encoding.UTF8.GetBytes($"{tenant}\0{data}\0{problem}"))
            ),
        };
    }

    private string TenantOf(byte[] key)
    {
        var normal = Encoding.UTF8.GetString(_tenants.ValueIn(key));
        var shown = normal.Length == 0 ? "" : PartitionKeyText.Display(normal);
        return shown.Contains('\0', StringComparison.Ordinal) ? normal : shown;
    }

    private (string? Data, string? Problem) DataOf(KvEntry entry)
    {
        ReadOnlyMemory<byte> json;
        try
        {
            // The stored JSON can have members that the type has lost, together with their marks.
            json = table.ToJson(entry);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return (
                null,
                $"Reading the value as version {table.Kind.Version} of {table.Kind.Name} threw "
                    + $"{e.GetType().Name}."
            );
        }

        if (table.HasEnumNames && EnumNames.Apply(json, table.Kind.Contract) is { } named)
        {
            json = named;
        }

        json = hidden?.Apply(new(json), null, [], int.MaxValue).Bytes ?? json;
        if (json.IsEmpty)
        {
            return (null, "The sensitive members cannot be found in the value.");
        }

        var text = Encoding.UTF8.GetString(json.Span);
        var accepted = text.Contains(@"\u0000", StringComparison.Ordinal)
            ? WithoutZeros(text)
            : text;
        return (accepted, accepted == text ? null : "U+0000 was replaced by U+FFFD.");
    }

    // An escaped backslash can precede the letters of the escape sequence.
    private static string WithoutZeros(string json) =>
        string.Join(
            @"\\",
            json.Split(@"\\")
                .Select(part => part.Replace(@"\u0000", @"\uFFFD", StringComparison.Ordinal))
        );
}
