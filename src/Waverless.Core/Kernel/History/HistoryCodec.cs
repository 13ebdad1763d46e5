using System.Buffers;
using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.History;

/// <summary>Encodes and decodes history records.</summary>
/// <remarks>
/// A record has four parts:
/// 1. A <see cref="HistoryRecordHeader"/>.
/// 2. Length-prefixed (LEB128) values: app, function, key, version, method, path, caller, replayed
/// invocation, error and the event's app.
/// 3. The event's partition, revision and ordinal, unless the event's app is empty.
/// 4. The input, the output, the log lines, and if the header has their flags, the partition key, the
/// context and the used keys.
/// The error is an <see cref="AnnotatedText"/> with the stack trace, and a log line is one with its
/// category.
/// </remarks>
internal static class HistoryCodec
{
    private const string ErasedError = "The details were removed, because a key was erased.";

    [ThreadStatic]
    private static HistoryWriter? t_writer;

    public static byte[] Encode(HistoryEntry entry)
    {
        var to = t_writer ??= new HistoryWriter();
        to.Clear();
        HistoryRecordHeader.Write(to, entry);
        var cause = entry.Cause;
        to.WriteText(entry.Function.App);
        to.WriteText(entry.Function.Function);
        to.WriteBytes(cause.Key.Span);
        to.WriteText(entry.Version);
        to.WriteText(cause.Method);
        to.WriteText(cause.Path);
        to.WriteText(cause.Caller?.ToString());
        to.WriteText(cause.ReplayOf?.ToString());
        to.WriteText(entry.Error, entry.StackTrace);
        to.WriteText(cause.Event?.Source.App);
        if (cause.Event is { } source)
        {
            to.WriteNumber((ulong)source.Source.Number);
            to.WriteNumber(source.Revision);
            to.WriteNumber((ulong)source.Ordinal);
        }

        to.WritePayload(entry.Input);
        to.WritePayload(entry.Output);
        to.WriteNumber((ulong)entry.Lines.Count);
        foreach (var line in entry.Lines)
        {
            to.WriteNumber((ulong)line.AfterMicros);
            to.WriteByte((byte)line.Level);
            to.WriteText(line.Text, line.Category);
        }

        if (entry.PartitionKey is { } partitionKey)
        {
            to.WriteText(partitionKey);
        }

        if (!entry.Context.IsEmpty)
        {
            to.WriteBytes(ContextCodec.Encode(entry.Context));
        }

        if (entry.Keys is { } keys)
        {
            to.WriteFixed(keys.Low);
            to.WriteFixed(keys.High);
        }

        return to.ToArray();
    }

    /// <summary>Returns a record without the texts that can quote a value. It is never longer.</summary>
    /// <remarks>Of a record that cannot be decoded, only the header stays.</remarks>
    public static byte[] Erase(ReadOnlySpan<byte> record) =>
        Decode(record) is { } entry
            ? Encode(
                entry with
                {
                    Cause = entry.Cause with { Path = null },
                    Error = null,
                    StackTrace = null,
                    Input = entry.Input.Redacted(),
                    Output = entry.Output.Redacted(),
                    Lines = [],
                    Keys = null,
                    Context = RecordedCaller.OnlyTenant(entry.Context.Baggage.Tenant),
                    LacksCaller = entry.LacksCaller || !entry.Context.Baggage.IsEmpty,
                    IsRedacted = true,
                    IsErased = true,
                }
            )
            : record[..HistoryRecordHeader.Bytes].ToArray();

    /// <summary>
    /// Decodes a record and copies its data. Returns null if the record is not valid.
    /// </summary>
    public static HistoryEntry? Decode(ReadOnlySpan<byte> record)
    {
        var head = new HistoryRecordHeader(record);
        if (!head.IsSupported)
        {
            return null;
        }

        var rest = record[HistoryRecordHeader.Bytes..];
        string? partitionKey = null;
        if (
            !TryReadText(ref rest, out var app)
            || !TryReadText(ref rest, out var function)
            || app is null
            || function is null
            || !Leb128.TryReadBytes(ref rest, out var key)
            || !TryReadText(ref rest, out var version)
            || !TryReadCause(ref rest, key, out var cause, out var error, out var stackTrace)
            || !TryReadPayload(ref rest, out var input)
            || !TryReadPayload(ref rest, out var output)
            || !TryReadLines(ref rest, out var lines)
            || (head.HasKey && !TryReadText(ref rest, out partitionKey))
            || (head.HasContext ? ContextCodec.Take(ref rest) : default(WorkContext))
                is not { } context
            || (!head.IsErased && rest.Length != (head.Keys is null ? 0 : UsedKeys.Bytes))
        )
        {
            return null;
        }

        return new HistoryEntry
        {
            Id = head.Id,
            Function = new FunctionAddress(app, function),
            Version = version ?? "",
            Trigger = head.Trigger,
            Cause = cause,
            Partition = head.Partition,
            PartitionKey = partitionKey,
            Attempt = head.Attempt,
            StartedMicros = head.StartedMicros,
            DurationMicros = head.DurationMicros,
            IsCold = head.IsCold,
            Placement = head.Placement,
            FetchedBytes = head.FetchedBytes,
            IsRedacted = head.IsRedacted,
            IsMasked = head.IsMasked,
            LacksCaller = head.LacksCaller,
            Outcome = head.Outcome,
            Keys = head.Keys,
            Context = context,
            IsErased = head.IsErased,
            Error =
                head is { IsErased: true, Outcome: not InvocationStatus.Completed } ? ErasedError
                : error.Length == 0 ? null
                : error,
            StackTrace = stackTrace,
            Trace = head.Trace,
            Span = head.Span,
            Input = input,
            Output = output,
            Lines = lines,
        };
    }

    private static bool TryReadCause(
        scoped ref ReadOnlySpan<byte> rest,
        ReadOnlySpan<byte> key,
        out HistoryCause cause,
        out string error,
        out string? stackTrace
    )
    {
        cause = default;
        (error, stackTrace) = ("", null);
        if (
            !TryReadText(ref rest, out var method)
            || !TryReadText(ref rest, out var path)
            || !TryReadText(ref rest, out var caller)
            || !TryReadText(ref rest, out var replayOf)
            || !AnnotatedText.TryRead(ref rest, out error, out stackTrace)
            || !TryReadText(ref rest, out var eventApp)
            || !EventRecordCodec.TryReadSource(ref rest, eventApp, out var source)
        )
        {
            return false;
        }

        cause = new HistoryCause
        {
            Method = method,
            Path = path,
            Key = key.ToArray(),
            Event = source,
            Caller = FunctionAddress.TryParse(caller, out var by) ? by : null,
            ReplayOf = HistoryId.TryParse(replayOf, out var replayed) ? replayed : null,
        };
        return true;
    }

    private static bool TryReadPayload(
        scoped ref ReadOnlySpan<byte> rest,
        out HistoryPayload payload
    )
    {
        payload = default;
        if (
            !Leb128.TryRead(ref rest, out var length)
            || length > long.MaxValue
            || !TryReadText(ref rest, out var contentType)
            || !Leb128.TryReadBytes(ref rest, out var bytes)
        )
        {
            return false;
        }

        payload = new HistoryPayload(
            new ReadOnlySequence<byte>(bytes.ToArray()),
            (long)length,
            contentType
        );
        return true;
    }

    private static bool TryReadLines(
        scoped ref ReadOnlySpan<byte> rest,
        out List<HistoryLine> lines
    )
    {
        lines = [];
        if (!Leb128.TryRead(ref rest, out var count) || count > HistoryLimits.LinesMax)
        {
            return false;
        }

        for (var left = count; left > 0; left--)
        {
            if (!Leb128.TryRead(ref rest, out var after) || rest.IsEmpty)
            {
                return false;
            }

            var level = (LogLevel)rest[0];
            rest = rest[1..];
            if (!AnnotatedText.TryRead(ref rest, out var text, out var category))
            {
                return false;
            }

            lines.Add(new HistoryLine((long)after, level, text, category));
        }

        return true;
    }

    private static bool TryReadText(scoped ref ReadOnlySpan<byte> rest, out string? text)
    {
        var isThere = Leb128.TryReadBytes(ref rest, out var bytes);
        text = bytes.IsEmpty ? null : Encoding.UTF8.GetString(bytes);
        return isThere;
    }
}
