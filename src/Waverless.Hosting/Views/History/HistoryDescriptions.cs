using System.Buffers;
using System.Text.Unicode;
using Waverless.History;
using Waverless.Hosting.Api;
using Waverless.Invocations;
using Waverless.Tenancy;
using Waverless.Timers;

namespace Waverless.Hosting.Views;

/// <summary>Converts history entries to the records of the management API.</summary>
internal static class HistoryDescriptions
{
    public static T Describe<T>(HistoryEntry entry, TenantSettings? tenants, T response)
        where T : InvocationFields =>
        response with
        {
            Id = entry.Id.ToString(),
            Node = entry.Id.Node,
            Cursor = HistoryCursor.Of(entry).ToString(),
            Function = entry.Function.ToString(),
            Tenant = TenantRows.IdOf(entry.TenantIn(tenants)),
            Version = entry.Version,
            Trigger = HistoryNames.Of(entry.Trigger),
            Cause = Describe(entry.Cause, entry.Trigger == TriggerKind.Timer),
            Attempt = entry.Attempt,
            Started = TimeOf(entry.StartedMicros),
            DurationMs = entry.DurationMicros / 1e3,
            ColdStart = entry.IsCold,
            Placement = PlacementReasons.NameOf(entry.Placement),
            FetchedBytes = entry is { Placement: PlacementReason.Unknown, FetchedBytes: 0 }
                ? null
                : entry.FetchedBytes,
            Outcome = HistoryNames.Of(entry.Outcome),
            Error = entry.Error,
            Trace = entry.Trace.IsPresent ? TraceText.Of(entry.Trace) : null,
            Span = entry.Trace.IsPresent ? TraceText.OfSpan(entry.Span) : null,
            Parent = entry.Trace is { IsPresent: true, Span: not 0 }
                ? TraceText.OfSpan(entry.Trace.Span)
                : null,
            InputBytes = entry.Input.Length,
            OutputBytes = entry.Output.Length,
            LogLines = entry.Lines.Count,
        };

    public static InvocationDetail DetailOf(
        HistoryEntry entry,
        TenantSettings? tenants,
        NamedPayloads names
    )
    {
        var lines = entry.Lines.Select(line => new InvocationLineInfo(
            TimeOf(entry.StartedMicros + line.AfterMicros),
            line.Level.ToString(),
            line.Category,
            line.Text
        ));
        var detail = new InvocationDetail(
            entry.StackTrace,
            entry.IsRedacted,
            entry.IsRedacted ? null : Describe(entry.Input),
            entry.IsRedacted ? null : Describe(entry.Output),
            [.. lines]
        )
        {
            NamedInput = entry.IsRedacted ? null : names.OfInput(entry.Input.Bytes.ToArray()),
            NamedOutput = entry.IsRedacted ? null : names.OfResult(entry.Output.Bytes.ToArray()),
        };
        return Describe(entry, tenants, detail);
    }

    /// <summary>Describes a payload. Returns null if the payload is empty.</summary>
    public static PayloadInfo? Describe(in HistoryPayload payload)
    {
        var stored = payload.Bytes.ToArray();
        var bytes = payload.IsTruncated ? TrimPartialChar(stored) : stored;
        return payload.Length == 0
            ? null
            : new(
                UserData.TextOf(bytes),
                UserData.Base64Of(bytes),
                payload.IsTruncated,
                payload.ContentType
            );
    }

    private static CauseInfo Describe(in HistoryCause cause, bool isTimer) =>
        new(
            cause.Method,
            cause.Path,
            isTimer ? TimerFiring.Decode(cause.Key.Span)?.Name : null,
            isTimer || cause.Key.IsEmpty ? null : UserData.TextOf(cause.Key.Span),
            isTimer ? null : UserData.Base64Of(cause.Key.Span),
            cause.Event?.Revision,
            cause.Event?.ToString(),
            cause.Caller?.ToString(),
            cause.ReplayOf?.ToString()
        );

    /// <summary>
    /// Removes the incomplete character, if any, from the end of truncated UTF-8 text.
    /// </summary>
    private static ReadOnlySpan<byte> TrimPartialChar(ReadOnlySpan<byte> bytes)
    {
        const int LongestCharacter = 4;
        for (var cut = 0; cut < LongestCharacter && cut < bytes.Length; cut++)
        {
            if (Utf8.IsValid(bytes[..^cut]))
            {
                return bytes[..^cut];
            }
        }

        return bytes;
    }

    private static Timestamp TimeOf(long micros)
    {
        // The stored number may be outside the range of valid dates.
        var last = (DateTimeOffset.MaxValue - DateTimeOffset.UnixEpoch).Ticks;
        var ticks = Math.Clamp(micros, 0, last / TimeSpan.TicksPerMicrosecond);
        return Timestamp.Exact(
            DateTimeOffset.UnixEpoch.AddTicks(ticks * TimeSpan.TicksPerMicrosecond)
        );
    }
}
