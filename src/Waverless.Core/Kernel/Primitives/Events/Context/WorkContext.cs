using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Everything that a call, event, timer or workflow inherits from the code that started it.
/// </summary>
internal readonly record struct WorkContext
{
    // The parts of the trace are inline, and rare parts share a field, to keep invocations and records small.
    private readonly ulong _traceHigh;
    private readonly ulong _traceLow;
    private readonly ulong _span;
    private readonly byte _traceFlags;
    private readonly TextRole _role;
    private readonly object? _keyOrRare;

    public TraceRef Trace
    {
        get => new(_traceHigh, _traceLow, _span, _traceFlags) { State = TraceState };
        init
        {
            (_traceHigh, _traceLow, _span, _traceFlags) = value;
            (_keyOrRare, _role) = Pack(FairnessKey, value.State, Baggage);
        }
    }

    /// <summary>The tenant, the caller, the culture and the headers.</summary>
    public Baggage Baggage
    {
        get =>
            _role == TextRole.Key
                ? (_keyOrRare as Rare)?.Baggage ?? default
                : new() { Tenant = _keyOrRare as string };
        init => (_keyOrRare, _role) = Pack(FairnessKey, TraceState, value);
    }

    /// <summary>Fairness key that was named or inherited. Null if there is none.</summary>
    public string? FairnessKey
    {
        get => _role == TextRole.Tenant ? null : _keyOrRare as string ?? (_keyOrRare as Rare)?.Key;
        init => ((_keyOrRare, _role), IsKeyImplied) = (Pack(value, TraceState, Baggage), false);
    }

    /// <summary>Whether the fairness key comes from a partition key. Setting a key resets this.</summary>
    public bool IsKeyImplied { get; init; }

    public bool HasNamedKey => FairnessKey is not null && !IsKeyImplied;

    /// <summary>Priority that was named or inherited, as in <see cref="EventPosition"/>.</summary>
    public byte Priority
    {
        get => (byte)(field ^ EventPosition.NormalPriority);
        init => field = (byte)(value ^ EventPosition.NormalPriority);
    }

    /// <summary>Whether an event has started the work, which exempts it from quotas. Not stored.</summary>
    public bool FollowsEvent { get; init; }

    /// <summary>The rights of a sender without a tenant. Not stored.</summary>
    public TenantAccess Access { get; init; }

    /// <summary>Whether there is a fairness key, or a priority other than normal.</summary>
    public bool HasFlow => FairnessKey is not null || Priority != EventPosition.NormalPriority;

    /// <summary>Whether there is nothing to pass on besides the trace.</summary>
    public bool IsEmpty => !HasFlow && !FollowsEvent && Baggage.IsEmpty && Access == default;

    /// <summary>The context of a timer or workflow, which outlives the trace of its creator.</summary>
    public WorkContext Lasting =>
        this with
        {
            Trace = default,
            FollowsEvent = false,
            Access = default,
        };

    public string? TraceState => (_keyOrRare as Rare)?.TraceState;

    /// <summary>Returns the context with a key that a sender has named. Null keeps the key.</summary>
    public WorkContext Named(string? fairnessKey) =>
        fairnessKey is null ? this : this with { FairnessKey = fairnessKey };

    /// <summary>Returns the context for a record, without a key that repeats the partition key.</summary>
    public WorkContext For(string? partitionKey) =>
        FairnessKey is { } key && key == FairnessKeys.Of(partitionKey)
            ? this with
            {
                FairnessKey = null,
            }
            : this;

    /// <summary>Sets the fairness key that a partition key implies, unless there is a key.</summary>
    public WorkContext OrImplied(string? partitionKey) =>
        FairnessKey is null && FairnessKeys.Of(partitionKey) is { } key
            ? this with
            {
                FairnessKey = key,
                IsKeyImplied = true,
            }
            : this;

    /// <summary>Sets the tenant, also as the fairness key unless one is named. Ignores null.</summary>
    public WorkContext InTenant(string? tenant) =>
        tenant is null
            ? this
            : (HasNamedKey ? this : this with { FairnessKey = null }).OrImplied(tenant) with
            {
                Baggage = Baggage.With(BaggageTag.Tenant, tenant),
            };

    /// <summary>Adds the text of a partition key if its normal form is truncated. Ignores null.</summary>
    public WorkContext WithLongKey(string? text) =>
        text is { Length: <= Baggage.LongKeyCharsMax }
        && PartitionKeyText.IsTruncated(PartitionKeyText.Encode(text))
        && !PartitionKeyText.IsTruncated(text)
            ? this with
            {
                Baggage = Baggage.With(BaggageTag.LongKey, text),
            }
            : this;

    // Headers and callers do not belong in logs.
    public override string ToString() => $"key '{FairnessKey}', priority {Priority}";

    private (object?, TextRole) Pack(string? key, string? state, Baggage baggage) =>
        state is null && baggage.IsEmpty ? (key, TextRole.Key)
        : state is null && !baggage.HasOthers && (key is null || key == baggage.Tenant)
            ? (baggage.Tenant, key is null ? TextRole.Tenant : TextRole.Both)
        : _keyOrRare is Rare same
        && (same.Key, same.TraceState, same.Baggage) == (key, state, baggage)
            ? (same, TextRole.Key)
        : (new Rare(key, state, baggage), TextRole.Key);

    /// <summary>The meaning of a string in the shared field.</summary>
    private enum TextRole : byte
    {
        Key,
        Tenant,
        Both,
    }

    private sealed record Rare(string? Key, string? TraceState, Baggage Baggage);
}

/// <summary>The rights of code without a tenant in a host that has tenants.</summary>
internal enum TenantAccess : byte
{
    /// <summary>An explicit partition key selects a tenant.</summary>
    Selects,

    /// <summary>The code runs for a request or a user, and cannot select a tenant by a key.</summary>
    Denied,

    /// <summary>The code has declared that it works on all tenants.</summary>
    Across,
}
