using System.Runtime.CompilerServices;
using Waverless.Binary;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.History;

/// <summary>
/// Checks whether encoded records match a filter. The fastest checks come first, so that a search
/// through the whole history is fast. Use a new instance for each search.
/// </summary>
internal sealed class HistoryMatch(HistoryFilter filter)
{
    private readonly byte[]? _app = filter.AppUtf8;
    private readonly byte[]? _function = filter.FunctionUtf8;
    private readonly byte[]? _key = filter.KeyUtf8;
    private readonly byte[]? _tenant = filter.TenantUtf8;
    private readonly TextPattern? _text = filter.Text is { } text ? new TextPattern(text) : null;

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public bool Matches(ReadOnlySpan<byte> record)
    {
        var head = new HistoryRecordHeader(record);
        return head.IsSupported
            && Matches(head)
            && MatchesNames(record[HistoryRecordHeader.Bytes..])
            && _text?.IsIn(record[HistoryRecordHeader.Bytes..]) != false
            && (_tenant is null || HasTenant(record));
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool Matches(in HistoryRecordHeader head) =>
        head.DurationMicros >= filter.MicrosMin
        && head.StartedMicros < filter.UntilMicros
        && head.EndedMicros >= filter.SinceMicros
        && IsAfterCursor(head)
        && (filter.Node is not { } node || node == head.Id.Node)
        && (
            filter.Completed is not { } completed
            || completed == (head.Outcome == InvocationStatus.Completed)
        )
        && (filter.Outcome is not { } outcome || outcome == head.Outcome)
        && (filter.Trigger is not { } trigger || trigger == head.Trigger)
        && (filter.Trace is not { } trace || trace == (head.Trace.TraceHigh, head.Trace.TraceLow));

    // The search for the bytes avoids decoding most records of other tenants.
    private bool HasTenant(ReadOnlySpan<byte> record) =>
        record.IndexOf(_tenant) >= 0
        && HistoryCodec.Decode(record)?.TenantIn(filter.Tenants) == filter.Tenant;

    private bool IsAfterCursor(in HistoryRecordHeader head) =>
        head.EndedMicros < filter.After.EndedMicros
        || (
            head.EndedMicros == filter.After.EndedMicros
            && string.CompareOrdinal(head.Id.ToString(), filter.After.Id) < 0
        );

    private bool MatchesNames(ReadOnlySpan<byte> rest) =>
        (_app is null && _function is null && _key is null)
        || (
            Leb128.TryReadBytes(ref rest, out var app)
            && (_app is null || app.SequenceEqual(_app))
            && Leb128.TryReadBytes(ref rest, out var function)
            && (_function is null || function.SequenceEqual(_function))
            && Leb128.TryReadBytes(ref rest, out var key)
            && (
                _key is null
                || key.StartsWith(_key)
                || (filter.Tenants is not null && TenantKeys.Local(key).StartsWith(_key))
            )
        );
}
