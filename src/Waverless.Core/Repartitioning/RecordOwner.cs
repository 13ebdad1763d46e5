using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Repartitioning;

/// <summary>Whether a record is owned. If it does not show this, the record that decides.</summary>
internal readonly record struct RecordClaim(bool IsOwned, byte[]? DecidedBy = null);

/// <summary>Recognizes the records of one app that belong to a tenant, or to the app's users.</summary>
/// <remarks>Alarms, chunks, calls and debounce slots follow their timers, blobs and events.</remarks>
/// <param name="tenant">The tenant in normal form. Null for all data and work of the app.</param>
/// <param name="rules">Assigns keys to tenants. Null in an app without tenants.</param>
internal sealed class RecordOwner(string? tenant, KeyPartitioner? rules)
{
    public static RecordOwner Decode(ReadOnlySpan<byte> encoded)
    {
        var end = encoded.IndexOf((byte)'/');
        return new(
            Encoding.UTF8.GetString(encoded[..end]),
            end + 1 < encoded.Length ? KeyPartitioner.DecodeRules(encoded[(end + 1)..]) : null
        );
    }

    /// <summary>Returns the part of a system key before its first slash.</summary>
    public static string KindOf(ReadOnlySpan<byte> key) =>
        Encoding.UTF8.GetString(key[..Math.Max(0, key.IndexOf((byte)'/'))]);

    public byte[] Encode() =>
        [.. Encoding.UTF8.GetBytes($"{tenant}/"), .. rules?.EncodedRules ?? []];

    public bool OwnsKey(ReadOnlySpan<byte> key) =>
        tenant is null || (rules is not null && Ascii.Equals(rules.ValueIn(key), tenant));

    /// <summary>Returns whether the tenant can have owned a record that is deleted or has expired.</summary>
    public bool MayHaveOwned(KeyArea area, ReadOnlySpan<byte> key) =>
        area == KeyArea.Data
            ? OwnsKey(key)
            // The expiry of other records has no effect, so it is harmless for other tenants.
            : KindOf(key) is not ("alarm" or "sweep")
                || Of(
                    new(
                        new(
                            key.StartsWith("alarm/"u8) ? TimerKeys.TimerOfAlarm(key) : key.ToArray()
                        ),
                        default,
                        0
                    )
                ).IsOwned;

    /// <summary>Decides a system record.</summary>
    public RecordClaim Of(KvEntry entry)
    {
        var key = entry.Key.Span;
        var kind = KindOf(key);
        var rest = entry.Key.Utf8[Math.Min(key.Length, kind.Length + 1)..];
        return kind switch
        {
            "blob" => new(BlobKeys.KindOf(key) == BlobRecord.Owner && OwnsKey(entry.Value.Span)),
            "workflow-set" => new(OwnsKey(SetRecords.DataKeyOf(entry.Key).Span)),
            "lock" => new(OwnsKey(LockRecord.LockedKeyOf(key))),
            "timer" => OfTimer(key, TimerRecord.Decode(entry.Value.Span)),
            "ended" or "workflow-started" => OfTimer(rest.Span, null),
            "job" => Is(JobJson.Read(new("", new("", 0)), entry.Value)?.Tenant),
            "idempotency" => OfIdempotency(key),
            "json" or "job-of" => OfIdempotency(rest.Span),
            "tenant" => Is(KindOf(rest.Span)),
            "sweep" => SweepRequest.Of(key, default)?.Owner is not { } name ? default
            : name.Split('/', 3) is ["workflow", _, var id] ? Is(WorkflowIds.TenantOf(id))
            : OfTimer(Encoding.UTF8.GetBytes(name), null),
            _ => OfWorkflow(entry),
        };
    }

    /// <summary>Decides an event of a function.</summary>
    public RecordClaim Of(string function, EventRecord record) =>
        TenantsIn(record).FirstOrDefault() is { } named ? Is(named)
        : record.Context.Baggage.Compartment is null && WorkflowInput.Of(record) is not null
            ? OfId(function, Encoding.UTF8.GetString(record.OrderingKey.Span))
        : Is(record.Context.Baggage.Compartment);

    /// <summary>Returns the tenants whose data or workflow an event addresses.</summary>
    public IEnumerable<string> TenantsIn(EventRecord record) =>
        new[]
        {
            rules is null ? null : record.PartitionKey,
            rules is not null
            && record.Kind.IsKeyChange()
            && rules.ValueIn(record.Key.Span) is { IsEmpty: false } value
                ? Encoding.UTF8.GetString(value)
                : null,
            WorkflowInput.Of(record) is null
                ? null
                : WorkflowIds.TenantOf(Encoding.UTF8.GetString(record.OrderingKey.Span)),
            WorkflowIds.TenantOf(JobTag.Of(record)?.Caller?.Id ?? ""),
        }.OfType<string>();

    private RecordClaim Is(string? found) => new(tenant is null || found == tenant);

    private RecordClaim Is(string? partitionKey, WorkContext? context) =>
        Is((rules is null ? null : partitionKey) ?? context?.Baggage.Compartment);

    private RecordClaim OfTimer(ReadOnlySpan<byte> key, TimerRecord? timer) =>
        !TimerKeys.IsTimer(key) || TimerKeys.IsDeclared(key) ? default
        : timer is not null
        || tenant is null
        || (rules is not null && TimerKeys.ScopeOf(key) is not null)
            ? Is(TimerKeys.ScopeOf(key), timer?.Context)
        : new(false, key.ToArray());

    private RecordClaim OfIdempotency(ReadOnlySpan<byte> key) =>
        tenant is null ? new(true)
        : rules is not null && IdempotencyScope.PartitionKeyOf(key) is { } own ? Is(own)
        : new(false, IdempotencyScope.MarkOf(tenant, key));

    private RecordClaim OfId(string function, string id) =>
        tenant is null || WorkflowIds.TenantOf(id) is not null
            ? Is(WorkflowIds.TenantOf(id))
            : new(false, WorkflowKeys.StatusOf(function, id));

    private RecordClaim OfWorkflow(KvEntry entry) =>
        entry.Key.ToString().Split('/') switch
        {
            ["workflow" or "workflow-pointer", var function, var id, ..]
                when WorkflowIds.TenantOf(id) is null
                    && WorkflowJson.Read(new("", function), id, entry.Value) is { } status => Is(
                status.Key,
                status.Context
            ),
            ["workflow-start", _, var id, not "end"]
                when WorkflowIds.TenantOf(id) is null
                    && EventRecord.Decode(entry.Value.Span) is { } start => Is(
                start.PartitionKey,
                start.Context
            ),
            [
                "workflow"
                or "workflow-pointer"
                or "workflow-history"
                or "workflow-start",
                var function,
                var id,
                ..,
            ] => OfId(function, id),
            ["attempt", _, var function, var id, ..] => OfId(function, id),
            _ => default,
        };
}
