using System.Text;
using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>Whether a record is owned. If it does not show this, the record that decides.</summary>
internal readonly record struct RecordClaim(bool IsOwned, byte[]? DecidedBy = null)
{
    /// <summary>Length of a prefix of <see cref="DecidedBy"/> that few partitions have, or 0.</summary>
    /// <remarks>One scan of that prefix can replace a read for each record.</remarks>
    public int RareBytes { get; init; }
}

/// <summary>Recognizes the records of one app that belong to a tenant, or to the app's users.</summary>
/// <param name="tenant">The tenant in normal form. Null for all data and work of the app.</param>
/// <param name="rules">Assigns keys to tenants. Null in an app without tenants.</param>
/// <param name="plugins">Declare the system records. Data keys need none.</param>
internal sealed class RecordOwner(string? tenant, KeyPartitioner? rules, Plugins plugins)
{
    public string? Tenant => tenant;

    /// <summary>Whether the partition keys of the app are its tenants.</summary>
    public bool IsKeyed => rules is not null;

    private IReceiverDirectory? Receivers => plugins.Find<IReceiverDirectory>();

    public static RecordOwner Decode(ReadOnlySpan<byte> encoded, Plugins plugins)
    {
        var end = encoded.IndexOf((byte)'/');
        return new(
            Encoding.UTF8.GetString(encoded[..end]),
            end + 1 < encoded.Length ? KeyPartitioner.DecodeRules(encoded[(end + 1)..]) : null,
            plugins
        );
    }

    public byte[] Encode() =>
        [.. Encoding.UTF8.GetBytes($"{tenant}/"), .. rules?.EncodedRules ?? []];

    public bool OwnsKey(ReadOnlySpan<byte> key) =>
        tenant is null || (rules is not null && Ascii.Equals(rules.ValueIn(key), tenant));

    /// <inheritdoc cref="RecordKind.CanEraseDeadline" path="/summary"/>
    public bool CanEraseDeadline(KeyArea area, ReadOnlySpan<byte> key) =>
        area == KeyArea.Data
            ? OwnsKey(key)
            : plugins.KindOf(key)?.CanEraseDeadline(this, key) == true;

    /// <summary>Decides a system record.</summary>
    public RecordClaim Of(KvEntry entry) =>
        plugins.KindOf(entry.Key.Span)?.ClaimOf(this, entry) ?? default;

    /// <summary>Decides an event of a function.</summary>
    public RecordClaim Of(string function, EventRecord record) =>
        (TenantsIn(record).FirstOrDefault() ?? record.Context.Baggage.Tenant) is { } named
            ? Is(named)
            : Receivers?.ClaimOf(this, function, record) ?? Is(null);

    /// <summary>Returns the tenants whose data or receiver an event addresses.</summary>
    public IEnumerable<string> TenantsIn(EventRecord record) =>
        new[]
        {
            rules is null ? null : record.PartitionKey,
            rules is not null
            && record.Kind.IsKeyChange()
            && rules.ValueIn(record.Key.Span) is { IsEmpty: false } value
                ? Encoding.UTF8.GetString(value)
                : null,
        }
            .Concat(Receivers?.TenantsIn(record) ?? [])
            .OfType<string>();

    /// <summary>Decides a record by its tenant, which is null if the record has none.</summary>
    public RecordClaim Is(string? found) => new(tenant is null || found == tenant);

    /// <summary>Decides work by its partition key, or else by its context.</summary>
    public RecordClaim Is(string? partitionKey, WorkContext? context) =>
        Is((rules is null ? null : partitionKey) ?? context?.Baggage.Tenant);
}
